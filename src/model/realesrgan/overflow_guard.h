#pragma once

#include <functional>
#include <memory>

#include "oasis/model/clip_model.h"

namespace oasis::realesrgan {

/// Runs an fp16 network until its activations overflow, then warns and switches to the network that
/// `open_fp32` returns.
///
/// An overflow reaches the output as infinity or NaN. The first clip, and on the CPU every clip, is
/// checked immediately and recomputed in fp32 if it overflowed. Later clips on a GPU are checked
/// asynchronously: their non-finite pixels are replaced by the input's, and the switch happens once
/// the GPU has reported the overflow.
std::unique_ptr<model::ClipModel> with_overflow_guard(
    std::unique_ptr<model::ClipModel> fp16,
    std::function<std::unique_ptr<model::ClipModel>()> open_fp32);

}  // namespace oasis::realesrgan
