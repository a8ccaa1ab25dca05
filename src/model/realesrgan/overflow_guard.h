#pragma once

#include <functional>
#include <memory>

#include "oasis/model/clip_model.h"

namespace oasis::realesrgan {

/// Runs an fp16 network until its activations overflow, and from then on, with a warning, the
/// network that `open_fp32` returns.
///
/// An overflow reaches the output as infinity or NaN. The first clip, and on the CPU every clip, is
/// checked at once and computed again. Later clips on a GPU are not waited for: their damaged
/// pixels are replaced by the input's, and the switch follows when the GPU has reported it.
std::unique_ptr<model::ClipModel> with_overflow_guard(
    std::unique_ptr<model::ClipModel> fp16,
    std::function<std::unique_ptr<model::ClipModel>()> open_fp32);

}  // namespace oasis::realesrgan
