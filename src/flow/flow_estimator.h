#pragma once

#include "oasis/flow/flow_estimator.h"
