#pragma once

#include "oasis/flow/warp.h"
