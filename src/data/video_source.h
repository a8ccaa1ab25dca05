#pragma once

#include "data/clip_index.h"
#include "data/media/open_videos.h"
#include "data/sample_source.h"
#include "degrade/pipeline.h"
#include "oasis/data/video_source.h"
