#include "jobs/model_choice/typical_frame.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "jobs/model_choice/model_choice.h"
#include "media/decode/spread_frames.h"

namespace oasis::jobs {

media::Frame typical_frame(const std::filesystem::path& video, const media::Frame& first,
                           const media::ReaderOptions& reading) {
  constexpr int positions = 9;
  std::vector<std::pair<double, media::Frame>> frames;
  for (media::Frame& frame : media::spread_frames(video, positions, reading)) {
    const double noise = noise_level(frame);
    frames.emplace_back(noise, std::move(frame));
  }
  if (frames.empty()) return first;
  const auto middle = frames.begin() + static_cast<std::ptrdiff_t>(frames.size() / 2);
  std::nth_element(frames.begin(), middle, frames.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  return std::move(middle->second);
}

}  // namespace oasis::jobs
