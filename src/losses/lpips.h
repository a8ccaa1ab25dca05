#pragma once

#include "checkpoint/state_dict.h"
#include "nn/parameter_store.h"
#include "oasis/losses/lpips.h"
