#include "convert/prompt_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <utility>
#include <vector>

#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "checkpoint/weights_file.h"
#include "core/short_list.h"
#include "oasis/core/log.h"

namespace oasis::convert {
namespace {

bool is_prompt(const at::Tensor& tensor, const model::WanDitConfig& dit) {
  const bool is_matrix = tensor.dim() == 2 || (tensor.dim() == 3 && tensor.size(0) == 1);
  return tensor.is_floating_point() && is_matrix && tensor.size(-1) == dit.text_dim &&
         tensor.size(-2) >= 1 && tensor.size(-2) <= dit.text_len;
}

/// Lists the names, shapes and dtypes of the first few tensors.
std::string describe_tensors(const checkpoint::StateDict& tensors) {
  std::vector<std::string> items;
  for (const auto& [name, tensor] : tensors) {
    items.push_back(fmt::format("{} [{}] ({})", name.empty() ? "a tensor" : quoted_name(name),
                                fmt::join(tensor.sizes(), ", "),
                                c10::toString(tensor.scalar_type())));
  }
  return items.empty() ? "no tensor" : short_list(items, 4);
}

/// Returns the name and the values `[n, text_dim]` of the file's only prompt embedding.
std::pair<std::string, at::Tensor> read_prompt(const std::filesystem::path& file,
                                               const model::WanDitConfig& dit) {
  if (!std::filesystem::exists(file)) {
    throw checkpoint::unreadable(file, "no such file (for the prompt)");
  }
  checkpoint::StateDict prompts, others;
  for (const auto& entry : checkpoint::load_all_tensors(file).tensors) {
    (is_prompt(entry.second, dit) ? prompts : others).insert(entry);
  }
  if (prompts.empty()) {
    throw checkpoint::unreadable(file,
                                 "--prompt needs a floating-point tensor of shape [n, {0}] or [1, "
                                 "n, {0}] with n from 1 to {1}, but the file holds {2}",
                                 dit.text_dim, dit.text_len, describe_tensors(others));
  }
  if (prompts.size() > 1) {
    throw checkpoint::unreadable(file, "it holds several embeddings, {}: save one of them alone",
                                 describe_tensors(prompts));
  }
  if (!others.empty()) log::warn("{}: left out: {}", file.string(), describe_tensors(others));
  const auto& [name, tensor] = *prompts.begin();
  checkpoint::require_finite("the prompt", tensor, file.string());
  return {name, tensor.to(at::kFloat).reshape({-1, dit.text_dim})};
}

}  // namespace

void import_prompt(const std::filesystem::path& file, bool trained,
                   const std::filesystem::path& folder, model::ModelDescription& about) {
  const auto [name, rows] = read_prompt(file, about.dit);
  if (trained && name != "context" && rows.size(0) < about.dit.text_len) {
    log::warn(
        "{}: the prompt is used with its {} rows and no padding; if the model was trained with "
        "Wan's padding, add rows of zeros up to {}",
        file.string(), rows.size(0), about.dit.text_len);
    about.dit.text_len = rows.size(0);
  }
  // Drop trailing rows of zeros, because the DiT pads the prompt with zeros itself.
  std::int64_t kept = rows.size(0);
  while (kept > 0 && !rows[kept - 1].any().item<bool>()) --kept;
  if (kept == 0) {
    log::warn("{}: this is a zero prompt, which is not Wan's empty prompt", file.string());
    return;
  }
  checkpoint::write_safetensors(folder / "empty_prompt.safetensors",
                                {{"context", rows.narrow(0, 0, kept).contiguous()}});
  about.prompt = "t5_empty";
  log::info("prompt: {} of {} rows are not padding", kept, about.dit.text_len);
}

}  // namespace oasis::convert
