#include "convert/find_dit.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "checkpoint/strict_json.h"
#include "checkpoint/weights_file.h"
#include "model/wan/dit_keys.h"
#include "oasis/core/log.h"

namespace oasis::convert {
namespace {

/// Finds the Wan DiTs in a state dict, and returns the key prefix of each, such as "pipe.dit.". The
/// prefix of a DiT at the top level is empty.
std::vector<std::string> dit_prefixes(const checkpoint::StateDict& tensors) {
  std::vector<std::string> prefixes;
  for (const auto& [name, tensor] : tensors) {
    for (const std::string_view marker :
         {"blocks.0.self_attn.q.weight", "blocks.0.attn1.to_q.weight",
          "blocks.0.self_attn.q.base_layer.weight", "blocks.0.attn1.to_q.base_layer.weight"}) {
      if (!name.ends_with(marker)) continue;
      const std::string prefix = name.substr(0, name.size() - marker.size());
      if (prefix.empty() || prefix.ends_with('.')) prefixes.push_back(prefix);
    }
  }
  return prefixes;
}

/// Returns a key prefix as `--dit-prefix` spells it: without the final dot, or "." if it is empty.
std::string module_name(const std::string& prefix) {
  return prefix.empty() ? "." : prefix.substr(0, prefix.size() - 1);
}

std::string choose_prefix(const std::vector<std::string>& prefixes, const std::string& usual,
                          const DitChoice& choice, const std::filesystem::path& path) {
  if (!choice.prefix && prefixes.size() == 1) return prefixes.front();
  std::vector<std::string> chosen, options;
  for (const std::string& prefix : prefixes) {
    const bool is_usual = choice.takes_usual && !usual.empty() && prefix.starts_with(usual + ".");
    const bool is_named = choice.prefix == module_name(prefix) || choice.prefix == prefix;
    if (choice.prefix ? is_named : is_usual) chosen.push_back(prefix);
    options.push_back("--dit-prefix " + module_name(prefix));
  }
  if (chosen.size() == 1) return chosen.front();
  // Try again without wrapper names such as torch.compile's "_orig_mod.", which were stripped from
  // the keys but may be in the user's prefix.
  const std::string named = choice.prefix.value_or("");
  const std::string plain = model::without_wrappers(named.ends_with('.') ? named : named + ".");
  if (std::ranges::count(prefixes, plain) == 1) return plain;
  throw Error(ExitCode::usage,
              fmt::format("{} holds {}: pass {}", path.string(),
                          choice.prefix ? "no DiT named " + quoted_name(*choice.prefix)
                                        : fmt::format("{} DiTs", prefixes.size()),
                          fmt::join(options, " or ")));
}

/// Warns that the tensors in `left_out`, which lie outside the DiT at key `prefix`, are not
/// imported. The warning lists their modules, with a tensor count for each.
void warn_of_left_out(const checkpoint::StateDict& left_out, const std::string& prefix,
                      const std::filesystem::path& path) {
  if (left_out.empty()) return;
  std::map<std::string, int> counts;
  for (const auto& [name, tensor] : left_out) {
    const auto shared = std::ranges::mismatch(name, prefix).in1 - name.begin();
    ++counts[name.substr(0, name.find('.', static_cast<std::size_t>(shared)))];
  }
  std::vector<std::string> modules;
  modules.reserve(counts.size());
  for (const auto& [name, count] : counts) {
    modules.push_back(fmt::format("{} ({})", quoted_name(name), count));
  }
  log::warn("{}: the DiT is {}; tensors left out: {}", path.string(),
            quoted_name(module_name(prefix)), fmt::join(modules, ", "));
}

}  // namespace

FoundDit find_dit(const std::filesystem::path& path, const DitChoice& choice) {
  auto [tensors, usual] = checkpoint::load_all_tensors(path);
  tensors = model::without_wrappers(tensors);
  const std::vector<std::string> prefixes = dit_prefixes(tensors);
  if (prefixes.empty()) return {std::move(tensors), {}};
  const std::string prefix = choose_prefix(prefixes, usual, choice, path);
  FoundDit found;
  for (const auto& entry : tensors) {
    const std::string& name = entry.first;
    const auto is_of_inner_dit = [&](const std::string& other) {
      return other.size() > prefix.size() && name.starts_with(other);
    };
    if (name == "scaled_fp8") {  // ComfyUI writes this marker without the prefix
      found.tensors.insert(entry);
    } else if (name.starts_with(prefix) && std::ranges::none_of(prefixes, is_of_inner_dit)) {
      found.tensors.emplace(name.substr(prefix.size()), entry.second);
    } else {
      found.left_out.insert(entry);
    }
  }
  warn_of_left_out(found.left_out, prefix, path);
  return found;
}

void refuse_changed_vae(const checkpoint::StateDict& left_out, const checkpoint::StateDict& vae,
                        const std::filesystem::path& path) {
  for (const auto& [name, tensor] : left_out) {
    // Compare only convolution kernels, since a bias alone does not identify a layer.
    if (tensor.dim() < 4) continue;
    bool is_of_vae = false, is_same = false;
    for (const auto& [layer, stock] : vae) {
      // The file may store the VAE's encoder or decoder under another module name, so layers are
      // matched without their leading "encoder." or "decoder.".
      const std::size_t half =
          layer.starts_with("encoder.") || layer.starts_with("decoder.") ? 8 : 0;
      const std::string ending = "." + layer.substr(half);
      const auto match = std::mismatch(ending.rbegin(), ending.rend(), name.rbegin(), name.rend());
      if (match.first != ending.rend() || tensor.sizes() != stock.sizes()) continue;
      is_of_vae = true;
      // The tolerance allows for a copy that was rounded to 16 bits.
      is_same = is_same || tensor.to(at::kFloat).allclose(stock.to(at::kFloat), 1.0 / 128, 1e-7);
    }
    if (!is_of_vae || is_same) continue;
    throw checkpoint::unreadable(
        path,
        "{} differs from the layer in --vae, so the model was trained "
        "with another VAE: save that VAE's state dict, and pass it as --vae",
        quoted_name(name));
  }
}

}  // namespace oasis::convert
