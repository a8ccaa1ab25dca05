#pragma once

#include <c10/core/ScalarType.h>

#include <cstdint>

#include "model/flashvsr/settings.h"
#include "model/streaming_model.h"

namespace oasis::flashvsr {

/// Keys and values of all layers between chunks, for results of height x width.
std::int64_t cache_bytes(const Settings& settings, at::ScalarType precision, std::int64_t height,
                         std::int64_t width);

/// What a stream in these tiles needs, counted from the shapes of its tensors.
model::StreamBytes stream_bytes(const Settings& settings, const model::LoadOptions& loaded,
                                const model::TilePlan& tiles, bool caches_on_host);

}  // namespace oasis::flashvsr
