#include "flow/raft_network.h"

#include <ATen/TensorOperators.h>

#include <regex>

#include <fmt/format.h>

#include "oasis/core/error.h"

namespace oasis::flow {

constexpr double kNormEpsilon = 1e-5;

RaftConfig RaftConfig::large() {
  return {.feature = {{64, 64, 96, 128, 256}, RaftNorm::instance},
          .context = {{64, 64, 96, 128, 256}, RaftNorm::batch},
          .motion_corr_layers = {256, 192},
          .motion_flow_layers = {128, 64},
          .motion_out = 128,
          .hidden = 128,
          .gru_kernels = {{1, 5}, {5, 1}},
          .flow_head_hidden = 256,
          .mask_hidden = 256};
}

RaftConfig RaftConfig::small() {
  return {.bottleneck = true,
          .feature = {{32, 32, 64, 96, 128}, RaftNorm::instance},
          .context = {{32, 32, 64, 96, 160}, RaftNorm::none},
          .corr_radius = 3,
          .motion_corr_layers = {96},
          .motion_flow_layers = {64, 32},
          .motion_out = 82,
          .hidden = 96,
          .gru_kernels = {{3, 3}},
          .flow_head_hidden = 128};
}

RaftConv::RaftConv(nn::ParameterStore& store, const std::string& name, const Shape& shape,
                   RaftNorm norm, const std::string& norm_name)
    : weight_(store.add(name + ".weight",
                        {shape.out, shape.in, shape.kernel.first, shape.kernel.second})),
      bias_(store.add(name + ".bias", {shape.out})),
      stride_(shape.stride),
      norm_(norm) {
  if (norm != RaftNorm::batch) return;
  gain_ = store.add(norm_name + ".weight", {shape.out});
  shift_ = store.add(norm_name + ".bias", {shape.out});
  mean_ = store.add(norm_name + ".running_mean", {shape.out});
  variance_ = store.add(norm_name + ".running_var", {shape.out});
}

PreparedConv RaftConv::prepared() const {
  if (norm_ != RaftNorm::batch) return PreparedConv(weight_, bias_, stride_);
  const at::Tensor scale = gain_ / (variance_ + kNormEpsilon).sqrt();
  return PreparedConv(weight_ * scale.view({-1, 1, 1, 1}), (bias_ - mean_) * scale + shift_,
                      stride_);
}

at::Tensor RaftConv::operator()(const at::Tensor& x, bool relu) const {
  if (norm_ != RaftNorm::instance) return prepared()(x, relu);
  // `at::instance_norm` would copy to channels first, and the next convolution back.
  at::Tensor y = prepared()(x);
  y.sub_(y.mean({2, 3}, /*keepdim=*/true));
  y.mul_((y.square().mean({2, 3}, /*keepdim=*/true) + kNormEpsilon).rsqrt());
  if (relu) y.relu_();
  return y;
}

RaftEncoder::RaftEncoder(nn::ParameterStore& store, const std::string& name,
                         const RaftEncoderConfig& config, bool bottleneck)
    : stem_(store, name + ".conv1", {3, config.layers[0], {7, 7}, 2}, config.norm,
            name + ".norm1") {
  std::int64_t in = config.layers[0];
  for (std::size_t layer = 1; layer <= 3; ++layer) {
    const std::int64_t out = config.layers[layer];
    for (int index = 0; index < 2; ++index, in = out) {
      const std::int64_t stride = layer > 1 && index == 0 ? 2 : 1;
      const std::string block = fmt::format("{}.layer{}.{}", name, layer, index);
      std::vector<RaftConv::Shape> shapes = {{in, out, {3, 3}, stride}, {out, out, {3, 3}}};
      if (bottleneck) {
        const std::int64_t narrow = out / 4;
        shapes = {{in, narrow, {1, 1}}, {narrow, narrow, {3, 3}, stride}, {narrow, out, {1, 1}}};
      }
      Block& made = blocks_.emplace_back();
      for (std::size_t i = 0; i < shapes.size(); ++i) {
        made.branch.emplace_back(store, fmt::format("{}.conv{}", block, i + 1), shapes[i],
                                 config.norm, fmt::format("{}.norm{}", block, i + 1));
      }
      if (stride == 1) continue;
      made.shortcut.emplace(store, block + ".downsample.0",
                            RaftConv::Shape{in, out, {1, 1}, stride}, config.norm,
                            block + ".downsample.1");
    }
  }
  output_ = RaftConv(store, name + ".conv2", {in, config.layers[4], {1, 1}});
}

at::Tensor RaftEncoder::operator()(const at::Tensor& frames) const {
  at::Tensor x = stem_(frames, /*relu=*/true);
  for (const Block& block : blocks_) {
    at::Tensor y = x;
    for (const RaftConv& conv : block.branch) y = conv(y, /*relu=*/true);
    x = y.add_(block.shortcut ? (*block.shortcut)(x) : x).relu_();
  }
  return output_(x);
}

RaftUpdate::RaftUpdate(nn::ParameterStore& store, const RaftConfig& config) {
  const std::string encoder = "update_block.encoder.";
  const std::int64_t side = 2 * config.corr_radius + 1;
  std::int64_t corr = config.corr_levels * side * side;
  for (std::size_t i = 0; i < config.motion_corr_layers.size(); ++i) {
    const std::int64_t kernel = i == 0 ? 1 : 3;
    const std::int64_t out = config.motion_corr_layers[i];
    corr_convs.emplace_back(store, fmt::format("{}convc{}", encoder, i + 1),
                            RaftConv::Shape{corr, out, {kernel, kernel}});
    corr = out;
  }
  const auto [flow1, flow2] = config.motion_flow_layers;
  flow_convs.emplace_back(store, encoder + "convf1", RaftConv::Shape{2, flow1, {7, 7}});
  flow_convs.emplace_back(store, encoder + "convf2", RaftConv::Shape{flow1, flow2, {3, 3}});
  merge = RaftConv(store, encoder + "conv", {corr + flow2, config.motion_out - 2, {3, 3}});
  const std::int64_t in = config.context.layers[4] + config.motion_out;  // hidden state included
  for (std::size_t i = 0; i < config.gru_kernels.size(); ++i) {
    const std::string number = config.gru_kernels.size() > 1 ? std::to_string(i + 1) : "";
    const auto conv = [&](const char* gate) {
      return RaftConv(store, fmt::format("update_block.gru.conv{}{}", gate, number),
                      {in, config.hidden, config.gru_kernels[i]});
    };
    grus.push_back({conv("z"), conv("r"), conv("q")});
  }
  const std::int64_t head = config.flow_head_hidden;
  flow_head[0] = RaftConv(store, "update_block.flow_head.conv1", {config.hidden, head, {3, 3}});
  flow_head[1] = RaftConv(store, "update_block.flow_head.conv2", {head, 2, {3, 3}});
  if (config.mask_hidden == 0) return;
  mask_head.emplace_back(store, "update_block.mask.0",
                         RaftConv::Shape{config.hidden, config.mask_hidden, {3, 3}});
  mask_head.emplace_back(store, "update_block.mask.2",
                         RaftConv::Shape{config.mask_hidden, 9 * 64, {1, 1}});
}

std::optional<at::Tensor> RaftUpdate::mask(const at::Tensor& hidden) const {
  if (mask_head.empty()) return std::nullopt;
  return mask_head[1](mask_head[0](hidden, /*relu=*/true)).mul_(0.25);
}

checkpoint::StateDict raft_weights(const checkpoint::StateDict& file, bool bottleneck,
                                   const std::string& what) {
  const checkpoint::StateDict source = checkpoint::strip_common_prefix(file, {"module."});
  const bool one_gru = !source.contains("update_block.recurrent_block.convgru2.convz.weight");
  // None of torchvision's names occurs in a file with Princeton's.
  const std::vector<std::pair<std::regex, const char*>> rules = {
      {std::regex(R"(^feature_encoder\.)"), "fnet."},
      {std::regex(R"(^context_encoder\.)"), "cnet."},
      {std::regex(R"(^([fc]net)\.convnormrelu\.0\.)"), "$1.conv1."},
      {std::regex(R"(^([fc]net)\.convnormrelu\.1\.)"), "$1.norm1."},
      {std::regex(R"(^([fc]net)\.conv\.)"), "$1.conv2."},
      {std::regex(R"(\.convnormrelu([123])\.0\.)"), ".conv$1."},
      {std::regex(R"(\.convnormrelu([123])\.1\.)"), ".norm$1."},
      {std::regex(R"(^update_block\.motion_encoder\.conv([cf])(orr|low)([12])\.0\.)"),
       "update_block.encoder.conv$1$3."},
      {std::regex(R"(^update_block\.motion_encoder\.conv\.0\.)"), "update_block.encoder.conv."},
      {std::regex(R"(^mask_predictor\.convrelu\.0\.)"), "update_block.mask.0."},
      {std::regex(R"(^mask_predictor\.conv\.)"), "update_block.mask.2."},
      {std::regex(R"(^update_block\.recurrent_block\.convgru([12])\.conv([zrq])\.)"),
       one_gru ? "update_block.gru.conv$2." : "update_block.gru.conv$2$1."},
      // The second name of the shortcut's norm.
      {std::regex(bottleneck ? R"((layer[23]\.0)\.norm4\.)" : R"((layer[23]\.0)\.norm3\.)"),
       "$1.downsample.1."}};
  checkpoint::StateDict weights;
  for (const auto& [name, tensor] : source) {
    if (name.ends_with("num_batches_tracked")) continue;
    std::string ours = name;
    for (const auto& [from, to] : rules) ours = std::regex_replace(ours, from, to);
    const auto [place, added] = weights.emplace(ours, tensor);
    if (!added && !at::equal(place->second, tensor)) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{}: the two copies of {} differ", what, ours));
    }
  }
  return weights;
}

}  // namespace oasis::flow
