#include "model/model_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>

#include "checkpoint/safetensors.h"
#include "core/files/copy_bytes.h"
#include "core/files/file_hash.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

/// Returns an empty path for a file that exists only in memory. Checkpoints verify their own files.
std::filesystem::path file_on_disk(const ModelFolder& model, const std::string& name) {
  if (!model.checkpoint) return verified_file(model, name);
  if (has_file(model, name)) return model.checkpoint->unchanged_file(name);
  throw Error(ExitCode::unreadable_input,
              fmt::format("{}: the model of this checkpoint has no {}", model.path.string(), name));
}

}  // namespace

bool has_file(const ModelFolder& model, const std::string& name) {
  if (model.checkpoint) return std::ranges::count(model.checkpoint->names(), name) > 0;
  return !model.path.empty() && std::filesystem::exists(model.path / name);
}

std::vector<std::string> weight_files(const ModelFolder& model) {
  std::vector<std::string> names;
  if (model.checkpoint) {
    names = model.checkpoint->names();
  } else {
    for (const auto& entry : std::filesystem::directory_iterator(model.path)) {
      names.push_back(entry.path().filename());
    }
  }
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".safetensors"); });
  return names;
}

checkpoint::LazyWeights open_weights(const ModelFolder& model, const std::string& name) {
  const std::filesystem::path file = file_on_disk(model, name);
  return file.empty() ? model.checkpoint->tensors(name)
                      : checkpoint::LazyWeights::of(checkpoint::load_safetensors(file));
}

checkpoint::StateDict read_weights(const ModelFolder& model, const std::string& name) {
  return open_weights(model, name).all();
}

checkpoint::SafetensorsMetadata read_metadata(const ModelFolder& model, const std::string& name) {
  // A header is not worth hashing the whole file for.
  const auto file = model.checkpoint ? file_on_disk(model, name) : model.path / name;
  return file.empty() ? model.checkpoint->metadata(name)
                      : checkpoint::read_safetensors(file).metadata();
}

DitLora read_adapter(const ModelFolder& model, const std::string& name) {
  if (!model.checkpoint) return read_lora(verified_file(model, name));
  const checkpoint::SafetensorsMetadata metadata = read_metadata(model, name);
  return {.rank = std::stoll(metadata.at("rank")),
          .alpha = std::stod(metadata.at("alpha")),
          .base = metadata.contains("base") ? metadata.at("base") : "",
          .factors = read_weights(model, name),
          .metadata = metadata};
}

void load_weights_into(const nn::NamedTensors& targets, const ModelFolder& model,
                       const std::string& name) {
  if (!targets.empty() && targets.front().second.is_meta()) {
    return checkpoint::require_fit(targets, open_weights(model, name).layout, model.path / name);
  }
  constexpr auto release = checkpoint::SourcePages::release;
  const std::filesystem::path file = file_on_disk(model, name);
  if (!file.empty()) {
    checkpoint::load_strictly(targets, checkpoint::load_safetensors(file), file.string(), release);
    return;
  }
  const checkpoint::LazyWeights tensors = model.checkpoint->tensors(name);
  for (const auto& [key, target] : targets) {
    checkpoint::load_strictly({{key, target}}, {{key, tensors.read(key)}}, model.path.string(),
                              release);
  }
}

std::string hash_of_file(const ModelFolder& model, const std::string& name) {
  return model.checkpoint ? model.checkpoint->hash(name) : file_hash(model.path / name);
}

void copy_weight_file(const ModelFolder& model, const std::string& name,
                      const std::filesystem::path& folder) {
  const std::filesystem::path file = file_on_disk(model, name), copy = folder / name;
  if (file.empty()) {
    checkpoint::write_lazy_weights(copy, open_weights(model, name), read_metadata(model, name),
                                   {std::nullopt, checkpoint::SourcePages::release});
    return;
  }
  std::error_code failed;
  if (!std::filesystem::equivalent(file, copy, failed)) copy_bytes(file, copy);
}

}  // namespace oasis::model
