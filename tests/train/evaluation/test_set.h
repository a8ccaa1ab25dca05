#pragma once

#include <fmt/format.h>

#include <filesystem>
#include <string>

#include "support/files.h"
#include "support/programs.h"
#include "train/run/training_log.h"

namespace oasis::train::testing {

/// Writes a test set in DOVE's layout, with the clips "a" and "b" of 6 frames.
inline void make_test_set(const std::filesystem::path& folder) {
  std::filesystem::create_directories(folder / "GT");
  std::filesystem::create_directories(folder / "LQ");
  const char* const format = "-frames:v 6 -c:v ffv1 -pix_fmt bgr0";
  test::make_clip("GT/a.mkv",
                  fmt::format("-f lavfi -i testsrc2=size=64x64 -f lavfi -i testsrc=size=64x64 "
                              "-map 1 {0} GT/b.mkv -map 0 -s 16x16 {0} LQ/a.mkv "
                              "-map 1 -s 16x16 {0} LQ/b.mkv -map 0 {0}",
                              format),
                  folder);
}

/// The steps at which the run in `output` has logged "evaluation/" + `name`.
inline std::vector<std::int64_t> scored_steps(const std::filesystem::path& output,
                                              const std::string& name) {
  auto curves = read_curves(output);
  std::vector<std::int64_t> steps;
  for (const auto& point : curves["evaluation/" + name]) steps.push_back(point.first);
  return steps;
}

}  // namespace oasis::train::testing
