#pragma once

#include "oasis/metrics/dists.h"
