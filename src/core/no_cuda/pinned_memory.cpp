#include "core/pinned_memory.h"

namespace oasis {

void allow_pageable_fallback() {}

}  // namespace oasis
