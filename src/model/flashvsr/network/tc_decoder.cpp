#include "model/flashvsr/network/tc_decoder.h"

#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>

#include "core/work_stage.h"
#include "model/decoders/frame_conv.h"
#include "model/decoders/frame_joins.h"
#include "nn/conv/activated_conv.h"
#include "oasis/core/error.h"

namespace oasis::flashvsr {
namespace {

using model::frame_conv;

constexpr std::int64_t kFrames = 4;  ///< that one latent frame becomes
constexpr std::int64_t kPixels = 8;  ///< along each side that one latent pixel becomes
constexpr std::size_t kBlocks = 3;   ///< of each level

/// LQ frames `[1, 3, 4n, 8h, 8w]` -> `[n, 768, h, w]`, channel ((c * 4 + frame) * 8 + y) * 8 + x.
at::Tensor unshuffled(const at::Tensor& lq) {
  const auto n = lq.size(2) / kFrames, h = lq.size(3) / kPixels, w = lq.size(4) / kPixels;
  return lq.reshape({3, n, kFrames, h, kPixels, w, kPixels})
      .permute({1, 0, 2, 4, 6, 3, 5})
      .reshape({n, 3 * kFrames * kPixels * kPixels, h, w});
}

}  // namespace

TcDecoder::TcDecoder(const TcDecoderConfig& config, const c10::TensorOptions& options)
    : config_(config), store_(options) {
  const auto& widths = config.widths;
  const auto condition = config.conditional ? 3 * kFrames * kPixels * kPixels : 0;
  in_weight_ =
      store_.add("decoder.1.weight", {widths[0], condition + config.latent_channels, 3, 3});
  in_bias_ = store_.add("decoder.1.bias", {widths[0]});
  second_weight_ = store_.add("decoder.3.weight", {widths[0], widths[0], 3, 3});
  int layer = 5;  // the published numbers: layers without weights count too
  const auto name = [&](const char* part) { return "decoder." + std::to_string(layer++) + part; };
  for (std::size_t i = 0; i < 3; ++i) {
    Level level;
    level.time = i == 0 ? 1 : 2;
    for (std::size_t block = 0; block < kBlocks; ++block) {
      level.blocks.emplace_back(store_, name(""), widths[i]);
    }
    ++layer;  // the upsampling
    level.grow = store_.add(name(".conv.weight"), {level.time * widths[i], widths[i], 1, 1});
    level.narrow = store_.add(name(".weight"), {widths[i + 1], widths[i], 3, 3});
    levels_.push_back(std::move(level));
  }
  ++layer;
  last_weight_ = store_.add(name(".weight"), {widths[3], widths[3], 3, 3});
  ++layer;
  out_weight_ = store_.add("decoder." + std::to_string(layer) + ".weight", {3, widths[3], 3, 3});
  out_bias_ = store_.add("decoder." + std::to_string(layer) + ".bias", {3});
}

at::Tensor TcDecoder::decode(const at::Tensor& latent, const at::Tensor& lq) {
  const at::NoGradGuard no_grad;
  const auto missing = past_.at_start ? kFrames - 1 : 0;
  past_.at_start = false;
  if (lq.size(2) + missing != kFrames * latent.size(2)) {
    throw Error("FlashVSR's decoder: the numbers of latent frames and LQ frames do not match");
  }
  auto inputs = latent[0].transpose(0, 1);
  if (config_.conditional) {
    const auto before = lq.narrow(2, 0, 1).expand({-1, -1, missing, -1, -1});
    inputs = at::cat({unshuffled(at::cat({before, lq}, 2)), inputs}, 1);
  }
  std::vector<at::Tensor> frames;
  WorkStage stage("decoding latent", inputs.size(0));
  for (const auto& input : inputs.split(1)) {
    stage.next();
    frames.push_back(decode_one(input));
  }
  return at::cat(frames).narrow(0, missing, lq.size(2)).transpose(0, 1).unsqueeze(0);
}

double TcDecoder::macs(const TcDecoderConfig& config, const model::LatentSize& latent) {
  const auto width = [&](std::size_t level) { return static_cast<double>(config.widths[level]); };
  const auto inputs = static_cast<double>(
      (config.conditional ? 3 * kFrames * kPixels * kPixels : 0) + config.latent_channels);
  auto positions = static_cast<double>(latent.positions());
  double macs = positions * 9 * width(0) * (inputs + width(0));
  for (std::size_t level = 0; level < 3; ++level) {
    const double time = level == 0 ? 1 : 2;
    // A block has convolutions of 2C, C and C to C.
    macs += positions * width(level) * width(level) * (time + 36 * kBlocks);
    positions *= 4 * time;
    macs += positions * 9 * width(level) * width(level + 1);
  }
  return macs + positions * 9 * width(3) * (width(3) + 3);
}

at::Tensor TcDecoder::decode_one(const at::Tensor& input) {
  auto x = (at::tanh(input / 3) * 3)
               .to(in_weight_.scalar_type())
               .contiguous(at::MemoryFormat::ChannelsLast);
  x = frame_conv(x, in_weight_, in_bias_, {.relu = true});
  x = frame_conv(x, second_weight_, {}, {.relu = true});
  past_.cursor = 0;
  for (const Level& level : levels_) {
    for (const auto& block : level.blocks) {
      at::Tensor& memory = past_.next_slot();
      x = block.forward_causal(x, 1, memory);
      memory = memory.clone();  // not a part of all frames
    }
    // 1x1, so it commutes with the upsampling and is 4x cheaper before it.
    x = model::one_behind_another(nn::conv_same(x, level.grow), level.time);
    if (&level != &levels_.back()) x = frame_conv(x, level.narrow, {}, {.upsample = true});
  }
  // The largest layers frame by frame: they hardly need time, but much memory.
  std::vector<at::Tensor> frames;
  for (const auto& frame : x.split(1)) {
    auto y = frame_conv(frame, levels_.back().narrow, {}, {.upsample = true, .relu = true});
    y = frame_conv(y, last_weight_, {}, {.relu = true});
    frames.push_back(frame_conv(y, out_weight_, out_bias_).to(at::kFloat) * 2 - 1);
  }
  return at::cat(frames);
}

}  // namespace oasis::flashvsr
