#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "oasis/infer/upscaler.h"

namespace oasis {

/// Options of `oasis-infer`, under the same names and with the same defaults.
struct UpscaleOptions {
  std::string model = {};            ///< a name, folder or weight file; empty: chosen for the input
  std::string device = {};           ///< "cpu" or "cuda:N"; empty: a GPU if there is one
  std::string precision = {};        ///< "fp32", "bf16" or "fp16"; empty: the device's fastest
  std::optional<double> scale = {};  ///< of the output; none: the model's
  std::string codec = {};            ///< empty: by the output's extension
  bool overwrite = false;
  bool resume = false;
};

/// Upscales a video, a photo or a folder as `oasis-infer` does, with audio, subtitles and metadata.
/// Downloads the model if need be, and sets LibTorch's number of threads. Throws `oasis::Error`
/// with the program's exit code, also if the input was damaged and its decodable part was written.
infer::UpscaleReport upscale(const std::filesystem::path& input,
                             const std::filesystem::path& output,
                             const UpscaleOptions& options = {});

}  // namespace oasis
