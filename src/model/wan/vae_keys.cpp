#include <fmt/format.h>

#include <array>
#include <regex>

#include "model/wan/wan_vae.h"

namespace oasis::model {

bool has_diffusers_vae_names(const checkpoint::StateDict& weights) {
  return weights.contains("decoder.conv_in.weight") || weights.contains("encoder.conv_in.weight");
}

checkpoint::StateDict vae_from_diffusers(const checkpoint::StateDict& weights,
                                         const WanVaeConfig& config) {
  // Within blocks first: there "conv1" means something else than outside.
  static const std::array<std::pair<std::regex, const char*>, 14> rules = {{
      {std::regex(R"(\.norm1\.)"), ".residual.0."},
      {std::regex(R"(\.conv1\.)"), ".residual.2."},
      {std::regex(R"(\.norm2\.)"), ".residual.3."},
      {std::regex(R"(\.conv2\.)"), ".residual.6."},
      {std::regex(R"(\.conv_shortcut\.)"), ".shortcut."},
      {std::regex(R"(\.mid_block\.resnets\.0\.)"), ".middle.0."},
      {std::regex(R"(\.mid_block\.attentions\.0\.)"), ".middle.1."},
      {std::regex(R"(\.mid_block\.resnets\.1\.)"), ".middle.2."},
      {std::regex(R"(\.down_blocks\.)"), ".downsamples."},
      {std::regex(R"(^quant_conv\.)"), "conv1."},
      {std::regex(R"(^post_quant_conv\.)"), "conv2."},
      {std::regex(R"(\.conv_in\.)"), ".conv1."},
      {std::regex(R"(\.norm_out\.)"), ".head.0."},
      {std::regex(R"(\.conv_out\.)"), ".head.2."},
  }};
  static const std::regex up(
      R"(^decoder\.up_blocks\.(\d{1,3})\.(resnets|upsamplers)\.(\d{1,3})\.)");
  const std::int64_t blocks = config.num_res_blocks + 1;  // of a level, and one step behind them
  checkpoint::StateDict renamed;
  for (const auto& [name, tensor] : weights) {
    std::string ours = name;
    for (const auto& [from, to] : rules) ours = std::regex_replace(ours, from, to);
    std::smatch found;
    if (std::regex_search(ours, found, up)) {
      const std::int64_t place = found[2] == "resnets" ? std::stoll(found[3]) : blocks;
      const std::int64_t number = std::stoll(found[1]) * (blocks + 1) + place;
      ours = fmt::format("decoder.upsamples.{}.{}", number, found.suffix().str());
    }
    renamed.emplace(ours, tensor);
  }
  return renamed;
}

}  // namespace oasis::model
