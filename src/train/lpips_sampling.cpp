#include "train/lpips_sampling.h"

#include <ATen/Functions.h>

#include <algorithm>

namespace oasis::train {

std::array<std::int64_t, 3> lpips_extent(const LossConfig& config,
                                         std::array<std::int64_t, 3> sample) {
  const auto limited = [](std::int64_t size, std::int64_t most) {
    return most > 0 ? std::min(size, most) : size;
  };
  return {limited(sample[0], config.lpips_frames), limited(sample[1], config.lpips_crop),
          limited(sample[2], config.lpips_crop)};
}

at::Tensor sample_for_lpips(const LossConfig& config, const at::Tensor& video,
                            const std::vector<PhiloxCounter>& draws) {
  const std::array whole = {video.size(2), video.size(3), video.size(4)};
  const auto extent = lpips_extent(config, whole);
  if (extent == whole) return video;
  const auto [count, height, width] = extent;
  std::vector<at::Tensor> samples = video.unbind();
  for (std::size_t i = 0; i < samples.size(); ++i) {
    const PhiloxCounter& words = draws.at(i);
    const std::vector<at::Tensor> frames =
        samples[i]
            .narrow(2, words[1] % (whole[1] - height + 1), height)
            .narrow(3, words[2] % (whole[2] - width + 1), width)
            .unbind(1);
    std::vector<at::Tensor> chosen(static_cast<std::size_t>(count));
    for (std::size_t k = 0; k < chosen.size(); ++k) {
      chosen[k] = frames[(words[0] + k * frames.size() / chosen.size()) % frames.size()];
    }
    samples[i] = at::stack(chosen, 1);
  }
  return at::stack(samples);
}

}  // namespace oasis::train
