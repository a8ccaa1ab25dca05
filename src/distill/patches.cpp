#include "distill/patches.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <optional>
#include <random>
#include <utility>

#include "media/scene_cut.h"

namespace oasis::distill {
namespace {

/// Weighted sampling without replacement (Efraimidis and Spirakis, 2006): keeps the patches with
/// the largest keys. The best patch of each scene has priority over all others.
class Draw {
 public:
  explicit Draw(std::size_t most) : most_(most) {}

  void add(double key, Patch patch) {
    Candidate candidate{key, std::move(patch)};
    if (!best_ || key > best_->first) {
      if (best_) keep(false, std::move(*best_));
      best_ = std::move(candidate);
    } else {
      keep(false, std::move(candidate));
    }
  }

  void end_scene() {
    if (best_) keep(true, std::move(*best_));
    best_.reset();
  }

  std::vector<Patch> patches() {
    end_scene();
    std::vector<Patch> all;
    for (auto& item : kept_) all.push_back(std::move(item.second));
    return all;
  }

 private:
  using Candidate = std::pair<double, Patch>;

  void keep(bool of_scene, Candidate candidate) {
    kept_.emplace(std::pair(of_scene, candidate.first), std::move(candidate.second));
    if (kept_.size() > most_) kept_.erase(kept_.begin());
  }

  std::size_t most_;
  std::optional<Candidate> best_;  ///< The best candidate of the current scene so far.
  std::multimap<std::pair<bool, double>, Patch> kept_;
};

/// Crops each frame to the given rectangle, and returns `[3, T, h, w]`, uint8.
at::Tensor cut_clip(const std::deque<media::Frame>& frames, std::int64_t top, std::int64_t bottom,
                    std::int64_t left, std::int64_t right) {
  std::vector<at::Tensor> parts;
  for (const media::Frame& frame : frames) {
    const at::Tensor rgb =
        at::from_blob(const_cast<float*>(frame.rgb.data()), {3, frame.height, frame.width});
    parts.push_back(rgb.slice(1, top, bottom).slice(2, left, right));
  }
  return (at::stack(parts, 1).clamp_(0, 1) * 255).round_().to(at::kByte);
}

/// Returns the mean absolute difference of neighbouring pixels in the first frame of `clip`
/// (`[3, T, h, w]`), in 8-bit code values.
double detail_of(const at::Tensor& clip) {
  const at::Tensor luma = clip.select(1, 0).to(at::kFloat).mean(0);
  return (luma.diff(1, 0).abs().mean() + luma.diff(1, 1).abs().mean()).item<double>();
}

}  // namespace

std::vector<Patch> choose_patches(const infer::FrameSource& video, std::int64_t frames,
                                  const PatchOptions& options) {
  const auto wanted = 4 * static_cast<std::int64_t>(options.count);  // candidate patches
  const std::int64_t looks = wanted / std::max<std::int64_t>(frames, 1) + 1;
  Draw draw(options.count);
  std::mt19937_64 random(0);
  const auto below = [&random](std::int64_t end) {
    return static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(end));
  };
  std::deque<media::Frame> clip;
  const auto look_at = [&](media::Frame frame, bool starts_scene) {
    if (starts_scene) {
      draw.end_scene();
      clip.clear();
    }
    clip.push_back(std::move(frame));
    if (clip.size() > options.frames) clip.pop_front();
    for (std::int64_t i = 0; i < looks && clip.size() == options.frames; ++i) {
      const std::int64_t height = clip.back().height, width = clip.back().width;
      const std::int64_t y = below(height - options.side + 1), x = below(width - options.side + 1);
      const std::int64_t top = std::max<std::int64_t>(0, y - options.margin);
      const std::int64_t left = std::max<std::int64_t>(0, x - options.margin);
      const at::Tensor part = cut_clip(clip, top, y + options.side + options.margin, left,
                                       x + options.side + options.margin);
      const double chance = static_cast<double>(1 + below(1 << 30)) / (1 << 30);
      draw.add(std::log(chance) / (detail_of(part) + 0.01), {part, y - top, x - left});
    }
  };
  // The detector knows whether a frame starts a scene only after it has seen the next frame.
  media::SceneCutDetector detector;
  media::Frame last;
  for (media::Frame frame; video(frame);) {
    if (const auto cut = detector.push(frame)) look_at(std::move(last), *cut);
    last = std::move(frame);
  }
  if (const auto cut = detector.finish()) look_at(std::move(last), *cut);
  return draw.patches();
}

}  // namespace oasis::distill
