#pragma once

#include <filesystem>
#include <string>

#include "bench/measure.h"
#include "oasis/media/frame_range.h"

namespace oasis::bench {

/// As the options of the same names of `oasis-infer`.
struct FilmOptions {
  std::filesystem::path input;
  media::FrameRange range;
  std::string model;
  std::string device;
  std::string precision;
  int threads = 0;
};

/// Makes a video larger as `oasis-infer` does, and throws the result away: what each part of the
/// work takes of the processors, and how much of them nobody used. "overhead_percent" is the CPU
/// time outside network and codecs; the times per thread leave out the codecs. Throws
/// `oasis::Error`.
Json measure_film(const FilmOptions& options);

}  // namespace oasis::bench
