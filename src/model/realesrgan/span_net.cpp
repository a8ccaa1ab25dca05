#include <ATen/ATen.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "model/realesrgan/frame_network.h"
#include "nn/conv/picture_conv.h"
#include "nn/conv/spread_pixels.h"

namespace oasis::realesrgan {
namespace {

/// A convolution's parameters in float64, used while several convolutions are folded into one.
struct FoldedConv {
  at::Tensor weight;  ///< `[O, C, k, k]`
  at::Tensor bias;

  static FoldedConv stored(const checkpoint::StateDict& weights, const std::string& name) {
    return {weights.at(name + ".weight").to(at::kDouble),
            weights.at(name + ".bias").to(at::kDouble)};
  }

  /// Returns the single convolution that equals this one followed by the 1x1 `pointwise`.
  FoldedConv then(const FoldedConv& pointwise) const {
    const at::Tensor matrix = pointwise.weight.flatten(1);
    return {matrix.mm(weight.flatten(1)).unflatten(1, weight.sizes().slice(1)),
            matrix.mv(bias) + pointwise.bias};
  }
};

/// SPAN trains each convolution as a chain of 1x1, 3x3 and 1x1 in parallel with a 1x1 skip. This
/// folds them into one 3x3. The stored fused form `eval_conv` may be stale, so it is used only if
/// the file lacks the branches.
FoldedConv fold_branches(const checkpoint::StateDict& weights, const std::string& name) {
  const auto part = [&](const char* suffix) { return FoldedConv::stored(weights, name + suffix); };
  if (!weights.contains(name + ".sk.weight")) return part(".eval_conv");
  const FoldedConv first = part(".conv.0"), middle = part(".conv.1"), skip = part(".sk");
  const FoldedConv both{at::einsum("omyx,mc->ocyx", {middle.weight, first.weight.flatten(1)}),
                        middle.weight.sum({2, 3}).mv(first.bias) + middle.bias};
  const FoldedConv chain = both.then(part(".conv.2"));
  return {chain.weight + at::constant_pad_nd(skip.weight, {1, 1, 1, 1}), chain.bias + skip.bias};
}

/// Wan et al. 2024, "Swift Parameter-free Attention Network for Efficient Super-Resolution", with
/// the names and the arithmetic of spandrel's SPAN.
///
/// Activations and gates are fused into the convolutions. The final 1x1 convolution over four
/// concatenated feature maps is accumulated as each map is produced, so none has to be concatenated
/// or kept.
class SpanNet final : public FrameNetwork {
 public:
  SpanNet(const model::ModelCard& card, const Architecture& architecture,
          const checkpoint::StateDict& weights, const model::LoadOptions& options);

  double flops_per_pixel() const override { return flops_; }

 private:
  void enlarge(const at::Tensor& image, const at::Tensor& result) const override;
  std::int64_t frame_bytes(std::int64_t height, std::int64_t width) const override;
  std::int64_t fused_frame_bytes(std::int64_t height, std::int64_t width) const override;

  std::int64_t channels_ = 0;  ///< The trunk's channels, padded for the convolution method.
  std::int64_t details_ = 0;   ///< The last convolution's output channels, padded likewise.
  double flops_ = 0;
  /// The RGB mean `[3]` that is subtracted from the input. Undefined if the network does not
  /// normalise its input.
  at::Tensor mean_;
  /// The convolutions in execution order: the first, three for each block, and two after the
  /// blocks.
  std::vector<nn::PictureConv> convs_;
  /// The slices `[C, O]` of the `conv_cat` weight that apply to the first convolution's output, the
  /// first block's output, and the first activation of the last block.
  std::array<at::Tensor, 3> mixers_;
};

SpanNet::SpanNet(const model::ModelCard& card, const Architecture& architecture,
                 const checkpoint::StateDict& weights, const model::LoadOptions& options)
    : FrameNetwork(card, architecture, options) {
  const nn::ConvMethod method = nn::fastest_conv(options.precision, options.device);
  channels_ = nn::whole_channels(architecture.channels, options.precision, method);
  details_ = nn::whole_channels(3 * architecture.scale * architecture.scale, at::kFloat, method);
  const auto add = [&](const FoldedConv& conv, std::int64_t out,
                       nn::ConvActivation activation = nn::ConvActivation::prelu) {
    const std::int64_t in = convs_.empty() ? 3 : channels_;
    convs_.emplace_back(zero_padded(conv.weight.to(at::kFloat), {out, in, 3, 3}),
                        zero_padded(conv.bias.to(at::kFloat), {out}), at::Tensor(),
                        options.precision, options.device, method, nn::ConvInput::picture,
                        activation);
    flops_ += 2 * static_cast<double>(conv.weight.numel());
  };

  FoldedConv first = fold_branches(weights, "conv_1");
  if (!weights.contains("no_norm")) {
    mean_ = at::tensor({0.4488, 0.4371, 0.4040}, at::kDouble).to(options.device, options.precision);
    first.weight = first.weight * 255;
  }
  add(first, channels_);
  for (int block = 1; block <= kSpanBlocks; ++block) {
    for (int conv = 1; conv <= 3; ++conv) {
      add(fold_branches(weights, fmt::format("block_{}.c{}_r", block, conv)), channels_,
          conv < 3 ? nn::ConvActivation::silu : nn::ConvActivation::gate);
    }
  }
  const FoldedConv mix = FoldedConv::stored(weights, "conv_cat");
  const std::vector<at::Tensor> parts = mix.weight.chunk(4, 1);
  add(fold_branches(weights, "conv_2").then({parts[1], mix.bias}), channels_);
  add(FoldedConv::stored(weights, "upsampler.0"), details_);
  const auto mixer = [&](const at::Tensor& part) {
    flops_ += 2 * static_cast<double>(part.numel());
    return zero_padded(part.flatten(1).t(), {channels_, channels_})
        .to(options.device, options.precision)
        .contiguous();
  };
  mixers_ = {mixer(parts[0]), mixer(parts[2]), mixer(parts[3])};
}

void SpanNet::enlarge(const at::Tensor& image, const at::Tensor& result) const {
  const auto rows = [&](const at::Tensor& features) { return features.view({-1, channels_}); };
  auto conv = convs_.begin();
  at::Tensor x = (*conv++)(mean_.defined() ? image - mean_ : image);
  const at::Tensor mixed = rows(x).mm(mixers_[0]).view(x.sizes());
  {
    const at::Tensor first = at::empty_like(x), second = at::empty_like(x);
    for (int block = 1; block <= kSpanBlocks; ++block) {
      (*conv++)(x, first);
      (*conv++)(first, second);
      (*conv++)(second, x, x);
      if (block == 1) rows(mixed).addmm_(rows(x), mixers_[1]);
    }
    // The reference implementation applies SiLU in place, so `conv_cat` gets the activated tensor.
    rows(mixed).addmm_(rows(first), mixers_[2]);
  }
  (*conv++)(x, mixed, mixed);
  x.reset();
  const at::Tensor out =
      at::empty({image.size(0), image.size(1), details_}, image.options().dtype(at::kFloat));
  (*conv)(mixed, out);
  nn::spread_pixels(out, {}, result, kSignedGain, kSignedOffset);
}

std::int64_t SpanNet::frame_bytes(std::int64_t height, std::int64_t width) const {
  // The peak is the larger of two cases: four feature maps plus, on a GPU, two temporaries of a
  // convolution; or one feature map plus the output before and after the pixel shuffle.
  const std::int64_t features =
      channels_ * static_cast<std::int64_t>(c10::elementSize(precision()));
  return height * width * std::max(6 * features, features + 2 * details_ * 4);
}

std::int64_t SpanNet::fused_frame_bytes(std::int64_t height, std::int64_t width) const {
  // The input and one feature map are always held. On top come either three more feature maps and a
  // convolution's sums, or the last convolution's output and its sums.
  const auto element = static_cast<std::int64_t>(c10::elementSize(precision()));
  const std::int64_t features = channels_ * element;
  return height * width *
         (3 * element + features + std::max(4 * features, details_ * (element + 4)));
}

}  // namespace

std::unique_ptr<FrameNetwork> make_span_net(const model::ModelCard& card,
                                            const Architecture& architecture,
                                            const checkpoint::StateDict& weights,
                                            const model::LoadOptions& options) {
  return std::make_unique<SpanNet>(card, architecture, weights, options);
}

}  // namespace oasis::realesrgan
