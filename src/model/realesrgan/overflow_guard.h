#pragma once

#include <functional>
#include <memory>

#include "oasis/model/clip_model.h"

namespace oasis::realesrgan {

/// Runs an fp16 network until its activations overflow, then warns and switches to the network that
/// `open_fp32` returns.
///
/// An overflow reaches the output as infinity or NaN. Each clip is checked before it is returned,
/// which waits for the GPU, and is computed again in fp32 if it overflowed.
std::unique_ptr<model::ClipModel> with_overflow_guard(
    std::unique_ptr<model::ClipModel> fp16,
    std::function<std::unique_ptr<model::ClipModel>()> open_fp32);

}  // namespace oasis::realesrgan
