#include <ATen/ATen.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "config/config_node.h"
#include "model/bicubic_x4.h"
#include "model/decoders/decoder.h"
#include "nn/conv/activated_conv.h"
#include "nn/parameter_store.h"

namespace oasis::model {
namespace {

constexpr std::int64_t cnn_scale = 4;
constexpr std::int64_t cnn_frames_at_once = 4;
// The number of output values per LQ pixel.
constexpr std::int64_t cnn_result_values = 3 * cnn_scale * cnn_scale;

struct FrameCnnConfig {
  std::int64_t width = 64;  ///< channels of every layer
  std::int64_t blocks = 6;  ///< residual blocks of two convolutions
};

/// A plain residual network that sees one LQ frame at a time and ignores the latent. It is the
/// baseline for comparing a model with a CNN of equal cost. The convolutions run at LQ resolution
/// without normalisation, as in EDSR (Lim et al. 2017, "Enhanced Deep Residual Networks for Single
/// Image Super-Resolution"). The last one predicts 4 x 4 pixels per LQ pixel, which are added to
/// the bicubic x4 frame.
class FrameCnn final : public Decoder {
 public:
  FrameCnn(const FrameCnnConfig& config, const at::TensorOptions& weights)
      : store_(weights), first_(add("first", config.width, 3)) {
    for (std::int64_t i = 0; i < config.blocks; ++i) {
      const auto conv = [&](int layer) {
        return add(fmt::format("blocks.{}.{}", i, layer), config.width, config.width);
      };
      blocks_.push_back({conv(0), conv(1)});
    }
    head_ = add("head", cnn_result_values, config.width);
  }

  at::Tensor decode(const at::Tensor&, const at::Tensor& lq, const at::Tensor&) const override {
    return residual(lq) + bicubic_x4(lq);
  }

  at::Tensor decode_streamed(const at::Tensor&, const at::Tensor& lq) const override {
    const at::Tensor frames = bicubic_x4(lq);
    for (std::int64_t first = 0; first < lq.size(2); first += cnn_frames_at_once) {
      const std::int64_t count = std::min(cnn_frames_at_once, lq.size(2) - first);
      frames.narrow(2, first, count).add_(residual(lq.narrow(2, first, count)));
    }
    return frames;
  }

  const nn::NamedTensors& parameters() const override { return store_.items(); }

 private:
  struct Conv {
    at::Tensor weight, bias;

    at::Tensor operator()(const at::Tensor& x) const { return nn::conv_same(x, weight, bias); }
  };

  Conv add(const std::string& name, std::int64_t out, std::int64_t in) {
    const at::Tensor weight = store_.add(name + ".weight", {out, in, 3, 3});
    return {weight, store_.add(name + ".bias", {out})};
  }

  /// lq `[B, 3, F, h, w]` -> `[B, 3, F, 4h, 4w]`.
  at::Tensor residual(const at::Tensor& lq) const {
    at::Tensor x = first_(lq.to(first_.weight.scalar_type())
                              .transpose(1, 2)
                              .flatten(0, 1)
                              .contiguous(at::MemoryFormat::ChannelsLast));
    for (const auto& block : blocks_) x = x + block[1](block[0](x).relu_());
    const at::Tensor frames = at::pixel_shuffle(head_(x), cnn_scale);
    return frames.unflatten(0, {lq.size(0), lq.size(2)}).transpose(1, 2).to(lq.scalar_type());
  }

  nn::ParameterStore store_;
  Conv first_, head_;
  std::vector<std::array<Conv, 2>> blocks_;
};

class FrameCnnDecoderConfig final : public DecoderConfig {
 public:
  explicit FrameCnnDecoderConfig(const FrameCnnConfig& config) : config_(config) {}

  std::string kind() const override { return "frame_cnn"; }
  std::string text() const override {
    return fmt::format("{{kind: frame_cnn, width: {}, blocks: {}}}", config_.width, config_.blocks);
  }
  std::unique_ptr<Decoder> make(const at::TensorOptions& weights) const override {
    return std::make_unique<FrameCnn>(config_, weights);
  }
  bool uses_latent() const override { return false; }
  bool adds_to_bicubic() const override { return true; }

  double macs(const LatentSize& latent) const override {
    const auto width = static_cast<double>(config_.width);
    const auto pixels =
        static_cast<double>((4 * latent.frames - 3) * 4 * latent.height * latent.width);
    return pixels * 9 * width *
           (3 + 2 * static_cast<double>(config_.blocks) * width +
            static_cast<double>(cnn_result_values));
  }

  /// Counts a layer's input, two intermediate feature maps, and the last layer's output before and
  /// after the pixel shuffle.
  std::int64_t step_bytes(const ClipExtent& lq, std::int64_t element) const override {
    const std::int64_t values = 4 * config_.width + 2 * cnn_result_values;
    return cnn_frames_at_once * values * lq.height * lq.width * element;
  }

  /// Counts three feature maps for each block, and the last layer's output.
  TrainingBytes training_bytes(const TrainingClips& clips) const override {
    const std::int64_t values = 3 * config_.width * (config_.blocks + 1) + 2 * cnn_result_values;
    const double kept = static_cast<double>(values * clips.element) * clips.output_pixels /
                        static_cast<double>(cnn_scale * cnn_scale);
    return {kept, 1.12 * kept};
  }

 private:
  FrameCnnConfig config_;
};

}  // namespace

std::shared_ptr<const DecoderConfig> read_frame_cnn(const config::ConfigNode& node, WanVaeConfig&) {
  const FrameCnnConfig config{node.integer("width"), node.integer("blocks")};
  if (config.width < 1) node.fail("width", "'width' must be at least 1");
  if (config.blocks < 1) node.fail("blocks", "'blocks' must be at least 1");
  return std::make_shared<FrameCnnDecoderConfig>(config);
}

}  // namespace oasis::model
