#pragma once

#include "oasis/flow/dis_flow.h"
