#include "train/framewise_step.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

namespace oasis::train {
namespace {

constexpr std::int64_t kTokenSide = 4;  // the width and height of a DiT token, in LQ pixels

}  // namespace

at::Tensor shifted_crop(const at::Tensor& video, const std::vector<PhiloxCounter>& draws) {
  std::vector<at::Tensor> samples = video.unbind();
  for (std::size_t i = 0; i < samples.size(); ++i) {
    const std::int64_t offset = 1 + draws.at(i)[1] % (kTokenSide * kTokenSide - 1);
    samples[i] = samples[i]
                     .narrow(2, offset / kTokenSide, video.size(3) - kTokenSide)
                     .narrow(3, offset % kTokenSide, video.size(4) - kTokenSide);
  }
  return at::stack(samples);
}

std::int64_t first_chosen_frame(std::int64_t frames, std::int64_t count,
                                const PhiloxCounter& draw) {
  return count == 0 || count >= frames ? 0 : draw[0] % (frames - count + 1);
}

at::Tensor choose_frames(const at::Tensor& video, std::int64_t count,
                         const std::vector<PhiloxCounter>& draws) {
  if (count == 0 || count >= video.size(2)) return video;
  std::vector<at::Tensor> samples = video.unbind();
  for (std::size_t i = 0; i < samples.size(); ++i) {
    samples[i] = samples[i].narrow(1, first_chosen_frame(video.size(2), count, draws.at(i)), count);
  }
  return at::stack(samples);
}

at::Tensor equivariance_loss(const FrameRestorer& restore, const at::Tensor& lq,
                             const at::Tensor& restored, const std::vector<PhiloxCounter>& draws) {
  // Leave the border out of the loss. The crop's outermost pixels lack neighbours that they have in
  // the whole sample, so the two outputs may rightly differ there.
  constexpr std::int64_t border = 2;
  const at::Tensor difference = restore(shifted_crop(lq, draws)) - shifted_crop(restored, draws);
  return difference.slice(3, border, -border).slice(4, border, -border).abs().mean();
}

}  // namespace oasis::train
