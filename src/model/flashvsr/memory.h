#pragma once

#include <c10/core/ScalarType.h>

#include <cstdint>

#include "model/flashvsr/settings.h"
#include "model/streaming_model.h"

namespace oasis::flashvsr {

/// Returns the bytes of all layers' KV caches between chunks, for an output of `height` x `width`.
std::int64_t cache_bytes(const Settings& settings, at::ScalarType precision, std::int64_t height,
                         std::int64_t width);

/// Returns the memory needed to stream a scene with these tiles, computed from the tensor shapes.
model::StreamBytes stream_bytes(const Settings& settings, const model::LoadOptions& loaded,
                                const model::TilePlan& tiles, bool caches_on_host);

}  // namespace oasis::flashvsr
