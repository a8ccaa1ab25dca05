#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "oasis/infer/upscaler.h"

namespace oasis {

/// Options of `oasis-infer`, under the same names and with the same defaults.
struct UpscaleOptions {
  /// A model name or path, as for `--model`. Empty selects the model set with
  /// `oasis-models default` or, if none is set, an OASIS model.
  std::string model = {};
  std::string device = {};           ///< "cpu" or "cuda:N"; empty: a GPU if there is one
  std::string precision = {};        ///< "fp32", "bf16" or "fp16"; empty: the device's fastest
  std::optional<double> scale = {};  ///< scale factor of the output; unset: the model's own
  std::string codec = {};            ///< empty: chosen from the output's file extension
  bool overwrite = false;
  bool resume = false;
};

/// Upscales a video, a photo or a folder as `oasis-infer` does, keeping audio, subtitles and
/// metadata. Downloads the model if necessary, and sets LibTorch's thread count. On failure it
/// throws `oasis::Error`, whose `code()` is the exit code that `oasis-infer` would return. A
/// damaged input also throws, but only after its decodable part has been written.
infer::UpscaleReport upscale(const std::filesystem::path& input,
                             const std::filesystem::path& output,
                             const UpscaleOptions& options = {});

}  // namespace oasis
