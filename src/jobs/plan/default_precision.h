#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <optional>
#include <string>

namespace oasis::jobs {

/// The precision of a video job without `--precision`: the device's default, except that per-frame
/// networks, which are guarded against overflow, take fp16 on a GPU without bf16. `model` and
/// `denoise` are as for `find_models`.
c10::ScalarType default_precision(const std::string& model, std::optional<double> denoise,
                                  c10::Device device);

}  // namespace oasis::jobs
