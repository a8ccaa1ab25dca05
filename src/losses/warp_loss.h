#pragma once

#include "oasis/losses/warp_loss.h"
