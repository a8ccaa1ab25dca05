#pragma once

#include "model/wan/wan_dit_block.h"
#include "model/wan/wan_dit_conditioning.h"
#include "model/wan/wan_dit_config.h"
#include "nn/attention/routed_attention.h"
#include "nn/rope.h"
#include "oasis/model/wan_dit.h"
