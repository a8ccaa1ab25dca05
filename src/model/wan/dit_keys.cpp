#include "model/wan/dit_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <span>
#include <string_view>

#include "model/parameters.h"
#include "model/wan/wan_dit.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

struct NamePair {
  std::string_view official;
  std::string_view diffusers;
};

constexpr NamePair kOutside[] = {
    {"patch_embedding", "patch_embedding"},
    {"text_embedding.0", "condition_embedder.text_embedder.linear_1"},
    {"text_embedding.2", "condition_embedder.text_embedder.linear_2"},
    {"time_embedding.0", "condition_embedder.time_embedder.linear_1"},
    {"time_embedding.2", "condition_embedder.time_embedder.linear_2"},
    {"time_projection.1", "condition_embedder.time_proj"},
    {"head.head", "proj_out"},
    {"head.modulation", "scale_shift_table"},
};

/// Below `blocks.<i>.`; diffusers' norm2 is the official norm3.
constexpr NamePair kBlock[] = {
    {"modulation", "scale_shift_table"},   {"self_attn.q", "attn1.to_q"},
    {"self_attn.k", "attn1.to_k"},         {"self_attn.v", "attn1.to_v"},
    {"self_attn.o", "attn1.to_out.0"},     {"self_attn.norm_q", "attn1.norm_q"},
    {"self_attn.norm_k", "attn1.norm_k"},  {"cross_attn.q", "attn2.to_q"},
    {"cross_attn.k", "attn2.to_k"},        {"cross_attn.v", "attn2.to_v"},
    {"cross_attn.o", "attn2.to_out.0"},    {"cross_attn.norm_q", "attn2.norm_q"},
    {"cross_attn.norm_k", "attn2.norm_k"}, {"norm3", "norm2"},
    {"ffn.0", "ffn.net.0.proj"},           {"ffn.2", "ffn.net.2"},
};

[[noreturn]] void refuse(const std::string& reason) {
  throw Error(ExitCode::unreadable_input, reason);
}

bool contains(const std::string& name, std::string_view part) {
  return name.find(part) != std::string::npos;
}

std::string with_underscores(std::string_view name) {
  std::string flat(name);
  std::ranges::replace(flat, '.', '_');
  return flat;
}

/// The number of blocks: one more than the highest index.
std::int64_t count_layers(const checkpoint::StateDict& tensors) {
  constexpr std::string_view prefix = "blocks.";
  std::int64_t layers = 0;
  for (const auto& [name, tensor] : tensors) {
    if (!name.starts_with(prefix)) continue;
    std::int64_t index = -1;
    const auto* end = name.data() + name.size();
    const auto parsed = std::from_chars(name.data() + prefix.size(), end, index);
    // A checkpoint that numbers its blocks beyond its own tensors is damaged.
    if (parsed.ec != std::errc() || parsed.ptr == end || *parsed.ptr != '.' || index < 0 ||
        index >= static_cast<std::int64_t>(tensors.size())) {
      refuse(fmt::format("'{}' is not a tensor of a Wan transformer", name));
    }
    layers = std::max(layers, index + 1);
  }
  return layers;
}

void refuse_variants(const checkpoint::StateDict& tensors) {
  for (const auto& [name, tensor] : tensors) {
    if (name.starts_with("img_emb.") || contains(name, ".k_img.") || contains(name, ".v_img.") ||
        contains(name, "image_embedder.") || contains(name, ".add_k_proj.")) {
      refuse(fmt::format("this is an image-to-video checkpoint ('{}'); use Wan2.1-T2V", name));
    }
    if (contains(name, ".base_layer.")) {
      refuse(
          fmt::format("the checkpoint has an unmerged PEFT LoRA ('{}'); merge it first, with "
                      "merge_and_unload()",
                      name));
    }
    if (name.starts_with("vace_")) {
      refuse(fmt::format("this is a VACE checkpoint ('{}'); use Wan2.1-T2V", name));
    }
  }
  const auto patch = tensors.find("patch_embedding.weight");
  if (patch != tensors.end() && patch->second.dim() == 5 && patch->second.size(1) == 36) {
    refuse("this is an image-to-video checkpoint (36 input channels); use Wan2.1-T2V");
  }
}

checkpoint::StateDict renamed(const checkpoint::StateDict& tensors, DitNaming naming) {
  checkpoint::StateDict result;
  for (const auto& [name, tensor] : tensors) {
    const std::string target = dit_name(name, naming);
    if (!result.emplace(target, tensor).second) {
      refuse(fmt::format("the checkpoint has '{}' under two names", target));
    }
  }
  return result;
}

const at::Tensor& matrix(const checkpoint::StateDict& tensors, const std::string& name,
                         std::int64_t dims) {
  const auto found = tensors.find(name);
  if (found == tensors.end()) refuse(fmt::format("the transformer's '{}' is missing", name));
  if (found->second.dim() != dims) {
    refuse(fmt::format("the transformer's '{}' has {} dimensions, not {}", name,
                       found->second.dim(), dims));
  }
  return found->second;
}

}  // namespace

std::string dit_name(const std::string& name, DitNaming naming) {
  const std::size_t begin = name.starts_with("blocks.") ? name.find('.', 7) + 1 : 0;
  for (const auto& [official, diffusers] :
       begin == 0 ? std::span<const NamePair>(kOutside) : std::span<const NamePair>(kBlock)) {
    const bool to_official = naming == DitNaming::official;
    const std::string_view from = to_official ? diffusers : official;
    if (name.compare(begin, from.size(), from) != 0) continue;
    const std::string rest = name.substr(begin + from.size());
    if (!rest.empty() && rest != ".weight" && rest != ".bias") continue;
    return fmt::format("{}{}{}", name.substr(0, begin), to_official ? official : diffusers, rest);
  }
  return name;
}

std::string official_dit_layer(std::string_view name) {
  const std::string flat = with_underscores(name);
  std::string_view rest = flat, block;
  if (rest.starts_with("blocks_")) {
    block = rest.substr(7, rest.find('_', 7) - 7);
    if (block.empty() || block.find_first_not_of("0123456789") != std::string_view::npos) return {};
    rest.remove_prefix(std::min(rest.size(), 7 + block.size() + 1));
  }
  for (const auto& [official, diffusers] :
       block.empty() ? std::span<const NamePair>(kOutside) : std::span<const NamePair>(kBlock)) {
    if (rest != with_underscores(official) && rest != with_underscores(diffusers)) continue;
    return block.empty() ? std::string(official) : fmt::format("blocks.{}.{}", block, official);
  }
  return {};
}

nn::NamedTensors dit_targets(const WanDitConfig& config) {
  return frozen_parameters(WanDit(config, at::TensorOptions().device(at::kMeta)));
}

std::vector<std::pair<std::string, std::vector<std::int64_t>>> dit_shapes(
    const WanDitConfig& config) {
  std::vector<std::pair<std::string, std::vector<std::int64_t>>> shapes;
  for (const auto& [name, tensor] : dit_targets(config)) {
    shapes.emplace_back(name, tensor.sizes().vec());
  }
  return shapes;
}

std::string without_wrappers(const std::string& name) {
  std::string plain = "." + name;
  for (const std::string_view wrapper :
       {"._orig_mod.", "._fsdp_wrapped_module.", "._fpw_module.", "._checkpoint_wrapped_module."}) {
    while (contains(plain, wrapper)) plain.erase(plain.find(wrapper), wrapper.size() - 1);
  }
  return plain.substr(1);
}

checkpoint::StateDict without_wrappers(const checkpoint::StateDict& tensors) {
  checkpoint::StateDict plain;
  for (const auto& [name, tensor] : tensors) {
    if (!plain.emplace(without_wrappers(name), tensor).second) return tensors;
  }
  return plain;
}

checkpoint::StateDict to_official_dit(checkpoint::StateDict tensors) {
  tensors = checkpoint::strip_common_prefix(
      without_wrappers(tensors), {"model.diffusion_model.", "diffusion_model.", "module."});
  refuse_variants(tensors);
  std::erase_if(tensors, [](const auto& entry) { return contains(entry.first, ".norm_added_q."); });
  if (tensors.contains("blocks.0.self_attn.q.weight")) return tensors;
  if (tensors.contains("blocks.0.attn1.to_q.weight")) return renamed(tensors, DitNaming::official);
  refuse(
      "the checkpoint is not a Wan transformer: it has neither 'blocks.0.self_attn.q.weight' nor "
      "'blocks.0.attn1.to_q.weight'");
}

checkpoint::StateDict to_diffusers_dit(const checkpoint::StateDict& official) {
  return renamed(official, DitNaming::diffusers);
}

WanDitConfig infer_dit_config(const checkpoint::StateDict& official,
                              std::optional<std::int64_t> num_heads) {
  constexpr std::int64_t usual_head_dim = 128;
  const at::IntArrayRef patch = matrix(official, "patch_embedding.weight", 5).sizes();
  WanDitConfig config;
  config.dim = patch[0];
  config.in_channels = patch[1];
  config.layers = count_layers(official);
  config.ffn_dim = matrix(official, "blocks.0.ffn.0.weight", 2).size(0);
  config.text_dim = matrix(official, "text_embedding.0.weight", 2).size(1);
  config.freq_dim = matrix(official, "time_embedding.0.weight", 2).size(1);
  config.out_channels = matrix(official, "head.head.weight", 2).size(0) / 4;
  if (!num_heads && config.dim % usual_head_dim != 0) {
    refuse(fmt::format("cannot infer the number of heads of a transformer of width {}: specify it",
                       config.dim));
  }
  config.num_heads = num_heads.value_or(config.dim / usual_head_dim);
  validate(config);
  return config;
}

}  // namespace oasis::model
