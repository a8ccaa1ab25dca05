#include <ATen/ATen.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "model/realesrgan/frame_network.h"
#include "nn/conv/picture_conv.h"
#include "nn/conv/spread_pixels.h"

namespace oasis::realesrgan {
namespace {

/// A chain of convolutions at the size of the picture whose last makes s x s pixels of each, added
/// to the repeated pixel. Names of xinntao/Real-ESRGAN's SRVGGNetCompact.
class CompactNet final : public FrameNetwork {
 public:
  CompactNet(const model::ModelCard& card, const Architecture& architecture,
             const checkpoint::StateDict& weights, const model::LoadOptions& options);

  double flops_per_pixel() const override { return flops_; }

 private:
  void enlarge(const at::Tensor& picture, const at::Tensor& result) const override;
  std::int64_t frame_bytes(std::int64_t height, std::int64_t width) const override;
  std::int64_t fused_frame_bytes(std::int64_t height, std::int64_t width) const override;

  std::int64_t channels_ = 0;  ///< of the trunk, padded; as the next
  std::int64_t details_ = 0;   ///< of the last convolution
  double flops_ = 0;
  std::vector<nn::PictureConv> convs_;
};

CompactNet::CompactNet(const model::ModelCard& card, const Architecture& architecture,
                       const checkpoint::StateDict& weights, const model::LoadOptions& options)
    : FrameNetwork(card, architecture, options) {
  const nn::ConvMethod method = nn::fastest_conv(options.precision, options.device);
  channels_ = nn::whole_channels(architecture.channels, options.precision, method);
  details_ = nn::whole_channels(3 * architecture.scale * architecture.scale, at::kFloat, method);
  for (std::int64_t i = 0; i < architecture.depth; ++i) {
    const bool last = i + 1 == architecture.depth;
    const std::int64_t out = last ? details_ : channels_;
    const at::Tensor& weight = weights.at(fmt::format("body.{}.weight", 2 * i));
    const at::Tensor slope =
        last ? at::Tensor()
             : zero_padded(weights.at(fmt::format("body.{}.weight", 2 * i + 1)), {out});
    convs_.emplace_back(zero_padded(weight, {out, i == 0 ? 3 : channels_, 3, 3}),
                        zero_padded(weights.at(fmt::format("body.{}.bias", 2 * i)), {out}), slope,
                        options.precision, options.device, method);
    flops_ += 2 * static_cast<double>(weight.numel());
  }
}

void CompactNet::enlarge(const at::Tensor& picture, const at::Tensor& result) const {
  const std::int64_t height = picture.size(0), width = picture.size(1);
  at::Tensor x = convs_.front()(picture), next = at::empty_like(x);
  for (std::size_t i = 1; i + 1 < convs_.size(); ++i) {
    convs_[i](x, next);
    std::swap(x, next);
  }
  next.reset();
  const at::Tensor out = at::empty({height, width, details_}, picture.options().dtype(at::kFloat));
  convs_.back()(x, out);
  nn::spread_pixels(out, picture, result, kSignedGain, kSignedOffset);
}

std::int64_t CompactNet::frame_bytes(std::int64_t height, std::int64_t width) const {
  // Two pictures of the chain, then the result in three orders.
  const auto element = static_cast<std::int64_t>(c10::elementSize(precision()));
  return height * width * (2 * channels_ * element + 3 * details_ * 4);
}

std::int64_t CompactNet::fused_frame_bytes(std::int64_t height, std::int64_t width) const {
  // Beside the input and one image of features: the next with its sums, or the details with theirs.
  const auto element = static_cast<std::int64_t>(c10::elementSize(precision()));
  const std::int64_t features = channels_ * element;
  return height * width *
         (3 * element + features + std::max(2 * features, details_ * (element + 4)));
}

}  // namespace

std::unique_ptr<FrameNetwork> make_compact_net(const model::ModelCard& card,
                                               const Architecture& architecture,
                                               const checkpoint::StateDict& weights,
                                               const model::LoadOptions& options) {
  return std::make_unique<CompactNet>(card, architecture, weights, options);
}

}  // namespace oasis::realesrgan
