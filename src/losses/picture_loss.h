#pragma once

#include "oasis/losses/picture_loss.h"
