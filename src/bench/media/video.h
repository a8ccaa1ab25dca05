#pragma once

#include <filesystem>
#include <string>

#include "bench/measure.h"
#include "oasis/media/frame_range.h"

namespace oasis::bench {

/// Each field has the meaning of the `oasis-infer` option of the same name.
struct FilmOptions {
  std::filesystem::path input;
  media::FrameRange range;
  std::string model;
  std::string device;
  std::string precision;
  int threads = 0;
};

/// Upscales a video as `oasis-infer` does, and discards the output. Returns the CPU time of each
/// part of the pipeline, and how much of the cores' time was idle. "overhead_percent" is the CPU
/// time outside the network and the codecs; the per-thread times exclude the codecs. Throws
/// `oasis::Error`.
Json measure_film(const FilmOptions& options);

}  // namespace oasis::bench
