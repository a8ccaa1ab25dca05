#include <ATen/ATen.h>
#include <ATen/ceil_div.h>

#include <algorithm>
#include <array>

#include "core/work_stage.h"
#include "model/realesrgan/frame_network.h"
#include "model/reflection_pad.h"
#include "nn/conv/picture_conv.h"

namespace oasis::realesrgan {
namespace {

constexpr double kSlope = 0.2;        // of the activations below 0
constexpr double kBlockWeight = 0.2;  // factor of what a block adds

// Behind the blocks pictures are large: they are made in parts.
constexpr std::int64_t kRowsAtOnce = 32;
constexpr std::int64_t kRowsSeen = 2;  // on each side, by the convolutions behind the blocks

/// The generator of ESRGAN and Real-ESRGAN: dense blocks inside residual blocks at the size of the
/// picture, then nearest-neighbour x2 stages (Wang et al. 2018, "ESRGAN: Enhanced Super-Resolution
/// Generative Adversarial Networks", section 3.1). Names of XPixelGroup/BasicSR's RRDBNet. Scales
/// below 4 have fewer stages, or an input whose squares of pixels are unshuffled into channels.
class RrdbNet final : public FrameNetwork {
 public:
  RrdbNet(const model::ModelCard& card, const Architecture& architecture,
          const checkpoint::StateDict& weights, const model::LoadOptions& options);

  double flops_per_pixel() const override;

 private:
  void enlarge(const at::Tensor& picture, const at::Tensor& result) const override;
  std::int64_t frame_bytes(std::int64_t height, std::int64_t width) const override;
  std::int64_t fused_frame_bytes(std::int64_t height, std::int64_t width) const override;
  /// picture `[h, w, C]` as the first convolution takes it -> `[factor h, factor w, 3]`, float32.
  at::Tensor run(const at::Tensor& picture) const;
  /// What stands behind the blocks, for `count` rows of their result from `row` on.
  void enlarge_rows(const at::Tensor& features, std::int64_t row, std::int64_t count,
                    const at::Tensor& out) const;
  const nn::PictureConv& behind_blocks(std::size_t index) const {
    return convs_[convs_.size() - tail_ + index];
  }

  std::int64_t channels_ = 0;
  std::int64_t growth_ = 0;
  std::int64_t factor_ = 1;  ///< of all upsampling stages
  std::size_t tail_ = 0;     ///< convolutions behind the blocks
  /// In order of use: the first, 15 for each block, and those behind them.
  std::vector<nn::PictureConv> convs_;
};

RrdbNet::RrdbNet(const model::ModelCard& card, const Architecture& architecture,
                 const checkpoint::StateDict& weights, const model::LoadOptions& options)
    : FrameNetwork(card, architecture, options) {
  channels_ = architecture.channels;
  growth_ = architecture.growth;
  factor_ = architecture.scale * architecture.unshuffle;
  tail_ = static_cast<std::size_t>(architecture.doublings) + 3;
  const nn::NamedTensors expected = rrdb_shapes(architecture);

  const nn::ConvMethod method = nn::fastest_conv(options.precision, options.device);
  for (std::size_t i = 0; i < expected.size(); i += 2) {
    const std::string name = expected[i].first.substr(0, expected[i].first.rfind('.'));
    at::Tensor weight = weights.at(name + ".weight").to(at::kFloat);
    at::Tensor bias = weights.at(name + ".bias").to(at::kFloat);
    const bool adds = name.ends_with("conv5");
    // The block's own weight comes on top of the last dense block's.
    const double share = name.ends_with("rdb3.conv5") ? kBlockWeight * kBlockWeight : kBlockWeight;
    const bool linear = adds || name == "conv_first" || name == "conv_body" || name == "conv_last";
    if (adds) {
      weight = weight * share;
      bias = bias * share;
    }
    convs_.emplace_back(
        weight, bias, at::full_like(bias, linear ? 1 : kSlope), options.precision, options.device,
        method, name.starts_with("conv_up") ? nn::ConvInput::doubled : nn::ConvInput::picture);
  }
}

void RrdbNet::enlarge(const at::Tensor& picture, const at::Tensor& result) const {
  at::Tensor input = picture;
  if (layout().unshuffle > 1) {
    const auto missing = [&](std::int64_t side) {
      return at::round_up(side, rules().size_step) - side;
    };
    const at::Tensor planes = model::reflection_padded(
        picture.permute({2, 0, 1}), missing(picture.size(1)), missing(picture.size(0)));
    input = at::pixel_unshuffle(planes, layout().unshuffle).permute({1, 2, 0}).contiguous();
  }
  const at::Tensor out = run(input).narrow(0, 0, result.size(1)).narrow(1, 0, result.size(2));
  at::Tensor planes = result;
  at::add_out(planes, at::scalar_tensor(kSignedOffset), out.permute({2, 0, 1}), kSignedGain);
}

at::Tensor RrdbNet::run(const at::Tensor& picture) const {
  const std::int64_t channels = channels_, growth = growth_;
  const std::int64_t height = picture.size(0), width = picture.size(1);
  // What a dense block starts from and behind it what its convolutions add. Its last convolution
  // writes where the next block starts, for which two take turns.
  std::array<at::Tensor, 2> features;
  for (at::Tensor& buffer : features) {
    buffer = at::empty({height, width, channels + (kDenseConvs - 1) * growth}, picture.options());
  }
  std::size_t turn = 0;
  const auto start = [&](std::size_t of) { return features[of].narrow(2, 0, channels); };
  // Blocks add little to much: their sums stay in float32.
  const at::Tensor first =
      at::empty({height, width, channels}, picture.options().dtype(at::kFloat));
  auto conv = convs_.begin();
  (*conv++)(picture, first, {}, start(turn));
  const at::Tensor block = first.clone(), x = at::empty_like(first);
  WorkStage stage("block", layout().depth);
  for (std::int64_t done = 0; done < layout().depth; ++done) {
    stage.next();
    for (int dense = 0; dense < 3; ++dense, turn = 1 - turn) {
      for (int i = 0; i + 1 < kDenseConvs; ++i) {
        const std::int64_t seen = channels + i * growth;
        (*conv++)(features[turn].narrow(2, 0, seen), features[turn].narrow(2, seen, growth));
      }
      // The third adds to the sum of its start, already weighted, and the block's.
      if (dense == 2) block.add_(x, kBlockWeight);
      (*conv++)(features[turn], dense == 2 ? block : x, dense == 1 ? x : block, start(1 - turn));
    }
  }
  behind_blocks(0)(start(turn), first, first);
  at::Tensor out = at::empty({factor_ * height, factor_ * width, 3}, first.options());
  for (std::int64_t row = 0; row < height; row += kRowsAtOnce) {
    enlarge_rows(first, row, std::min(kRowsAtOnce, height - row), out);
  }
  return out;
}

void RrdbNet::enlarge_rows(const at::Tensor& features, std::int64_t row, std::int64_t count,
                           const at::Tensor& out) const {
  const std::int64_t above = std::min(row, kRowsSeen);
  const std::int64_t below = std::min(features.size(0) - row - count, kRowsSeen);
  at::Tensor x = features.narrow(0, row - above, above + count + below).to(precision());
  for (std::size_t i = 1; i + 1 < tail_; ++i) x = behind_blocks(i)(x);
  const at::Tensor last = at::empty({x.size(0), x.size(1), 3}, out.options());
  behind_blocks(tail_ - 1)(x, last);
  out.narrow(0, factor_ * row, factor_ * count)
      .copy_(last.narrow(0, factor_ * above, factor_ * count));
}

std::int64_t RrdbNet::frame_bytes(std::int64_t height, std::int64_t width) const {
  const auto element = static_cast<std::int64_t>(c10::elementSize(precision()));
  const std::int64_t channels = channels_;
  height = at::ceil_div(height, layout().unshuffle);
  width = at::ceil_div(width, layout().unshuffle);
  const std::int64_t blocks =
      2 * (channels + (kDenseConvs - 1) * growth_) * element + 3 * channels * 4;
  // Enlarged rows, as a convolution reads them, doubles them and writes them.
  const std::int64_t rows = std::min(height, kRowsAtOnce + 2 * kRowsSeen);
  const std::int64_t enlarging = rows * factor_ * factor_ * 3 * channels * element;
  // On a GPU, the widest convolution has copies of its input and of its result.
  const std::int64_t convolving =
      device().is_cpu() ? 0 : height * (2 * channels + (kDenseConvs - 1) * growth_) * element;
  return width * (height * blocks + std::max(enlarging, convolving));
}

std::int64_t RrdbNet::fused_frame_bytes(std::int64_t height, std::int64_t width) const {
  const auto element = static_cast<std::int64_t>(c10::elementSize(precision()));
  height = at::ceil_div(height, layout().unshuffle);
  width = at::ceil_div(width, layout().unshuffle);
  const std::int64_t dense = (channels_ + (kDenseConvs - 1) * growth_) * element;
  // Upscaled rows (a quarter as input, then doubled, sums and output), and the frame that they
  // fill.
  const std::int64_t rows = std::min(height, kRowsAtOnce + 2 * kRowsSeen);
  const std::int64_t upscaling =
      factor_ * factor_ * (rows * channels_ * element * 13 / 4 + height * 3 * 4);
  return width * (height * (2 * dense + 3 * channels_ * 4) + std::max(upscaling, height * dense));
}

double RrdbNet::flops_per_pixel() const {
  double macs = 0;
  for (const nn::PictureConv& conv : convs_) macs += conv.macs();
  // Behind the blocks each upsampling stage has four times the pixels.
  double pixels = 1;
  for (std::size_t i = 1; i < tail_; ++i) {
    if (i + 2 < tail_) pixels *= 4;
    macs += (pixels - 1) * behind_blocks(i).macs();
  }
  return 2 * macs / static_cast<double>(layout().unshuffle * layout().unshuffle);
}

}  // namespace

std::unique_ptr<FrameNetwork> make_rrdb_net(const model::ModelCard& card,
                                            const Architecture& architecture,
                                            const checkpoint::StateDict& weights,
                                            const model::LoadOptions& options) {
  return std::make_unique<RrdbNet>(card, architecture, weights, options);
}

}  // namespace oasis::realesrgan
