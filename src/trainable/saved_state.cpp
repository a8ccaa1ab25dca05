#include "trainable/saved_state.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "checkpoint/safetensors.h"
#include "config/config_node.h"
#include "config/words.h"
#include "core/files/json_file.h"
#include "core/files/model_writing.h"
#include "core/files/write_file.h"
#include "oasis/core/version.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

constexpr int kFormat = 1;
constexpr int kMostShards = 1 << 16;
// Large tensors are checked in chunks of this many elements, to limit memory use.
constexpr std::int64_t kPart = std::int64_t{1} << 24;
constexpr const char* kSum = "sum.";  // the prefix of the checksum keys in a shard's metadata

std::string shard_name(int rank, int world) {
  return fmt::format("optimizer-{}-of-{}.safetensors", rank, world);
}

/// Returns a tensor's checksum, which is the sum of its 32-bit words, or of its bytes if its
/// elements are smaller.
std::string sum_of_words(const at::Tensor& tensor) {
  const at::Tensor words =
      tensor.reshape({-1}).view(tensor.element_size() < 4 ? at::kByte : at::kInt);
  at::Tensor sum = at::zeros({}, words.options().dtype(at::kLong));
  for (const at::Tensor& some : words.split(kPart)) {
    sum += some.sum(at::kLong);
    checkpoint::release_mapped_pages(some);
  }
  return fmt::format("{}", sum.item<std::int64_t>());
}

checkpoint::SafetensorsMetadata sums_of(const checkpoint::StateDict& shard) {
  checkpoint::SafetensorsMetadata sums = {{"format", "pt"}};
  for (const auto& [name, tensor] : shard) sums.emplace(kSum + name, sum_of_words(tensor));
  return sums;
}

bool is_finite(const at::Tensor& tensor) {
  return std::ranges::all_of(tensor.split(kPart), [](const at::Tensor& some) {
    const bool finite = some.isfinite().all().item<bool>();
    checkpoint::release_mapped_pages(some);
    return finite;
  });
}

checkpoint::SafetensorsFile open_shard(const fs::path& path) {
  try {
    return checkpoint::read_safetensors(path);
  } catch (const Error& error) {
    throw Damaged(error.what());
  }
}

/// Throws `Damaged` if the tensor `name` fails its checksum or, with `must_be_finite`, is not
/// finite. Old checkpoints without checksums are accepted.
void verify_tensor(const checkpoint::SafetensorsFile& shard, const std::string& name,
                   const fs::path& path, bool must_be_finite) {
  const at::Tensor tensor = shard.tensor(name);
  const auto sum = shard.metadata().find(kSum + name);
  if (sum != shard.metadata().end() && sum->second != sum_of_words(tensor)) {
    throw Damaged(fmt::format("{}: '{}' does not match its checksum", path.string(), name));
  }
  if (must_be_finite && !is_finite(tensor)) {
    throw Damaged(fmt::format("{}: the weights are not finite", path.string()));
  }
}

checkpoint::StateDict read_shard(const fs::path& path) {
  const checkpoint::SafetensorsFile shard = open_shard(path);
  for (const auto& entry : shard.entries()) {
    verify_tensor(shard, entry.name, path, /*must_be_finite=*/entry.name == "master");
  }
  return shard.tensors();
}

/// Returns a checkpoint's training precision from its state.json. Old checkpoints have it only in
/// their stored configuration, where the default was bf16.
std::string saved_precision(const Json& json) {
  if (json.contains("precision")) return json.at("precision");
  return config::small_letters(
      config::ConfigNode::parse(json.at("config"), "state.json").text("precision", "bf16"));
}

/// Releases up to 0.5.0 recorded only a degradation's name, "stage1" or "stage2". Returns the hash
/// of the parameter values that the name stood for in those releases, or 0 for any other name.
std::uint32_t released_values_hash(const std::string& name) {
  return name == "stage1" ? 0x6a396183 : name == "stage2" ? 0x9d20387c : 0;
}

/// Parses the degradation `label` of an old checkpoint, "NAME" or "NAME (values HASH)". If `label`
/// is empty, the name is read from the run's configuration, `config_text`.
DegradationRecord legacy_degradation(std::string label, const std::string& config_text) {
  if (label.empty() && !config_text.empty()) {
    label = config::ConfigNode::parse(config_text, "state.json").text("degradation", "");
  }
  const std::string lead = " (values ";
  const std::size_t end = label.rfind(lead);
  if (end == std::string::npos) return {label, released_values_hash(label)};
  const auto hash = std::strtoul(label.c_str() + end + lead.size(), nullptr, 16);
  return {label.substr(0, end), static_cast<std::uint32_t>(hash)};
}

}  // namespace

std::string degradation_label(const DegradationRecord& degradation) {
  const auto& [name, hash] = degradation;
  return hash == released_values_hash(name) ? name : fmt::format("{} (values {:08x})", name, hash);
}

std::string checkpoint_name(std::int64_t step) { return fmt::format("step-{:08}", step); }

std::vector<std::int64_t> checkpoint_steps(const fs::path& folder, const std::string& ending) {
  constexpr std::string_view prefix = "step-";
  std::vector<std::int64_t> steps;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with(prefix)) continue;
    std::int64_t step = 0;
    const auto [rest, failure] =
        std::from_chars(name.data() + prefix.size(), name.data() + name.size(), step);
    if (failure == std::errc() && rest == ending) steps.push_back(step);
  }
  std::ranges::sort(steps);
  return steps;
}

void write_state(const fs::path& folder, const TrainingState& state, int world) {
  fs::create_directory(folder);
  Json json = {{"format", kFormat},
               {"program", version()},
               {"step", state.step},
               {"skipped", state.skipped},
               {"best_gain", state.best_gain},
               {"seconds", state.seconds},
               {"shards", world},
               {"precision", state.precision},
               {"layout", state.layout},
               {"reading", state.reading},
               {"best_metric", state.best_metric},
               {"start", state.origin.start},
               {"start_from_run", state.origin.start_from_run},
               {"start_identity", state.origin.identity},
               {"head_map", state.origin.head_map},
               {"known_by_checksums", true},
               {"degradation_name", state.degradation.name},
               {"degradation_hash", state.degradation.values_hash},
               {"validation", state.validation.value_or(ValidationRecord())},
               {"config", state.config}};
  if (!state.degradation_settings.empty())
    json["degradation_settings"] = state.degradation_settings;
  if (state.astray) json["astray"] = true;
  if (!state.settings.empty()) json["settings"] = state.settings;
  if (!state.training_set.empty()) json["training_set"] = state.training_set;
  if (!state.adapter.empty()) json["adapter"] = state.adapter;
  if (!state.adapter_summaries.empty()) json["adapter_summaries"] = state.adapter_summaries;
  if (state.holds_out_look_alikes) json["holds_out_look_alikes"] = true;
  if (!state.held_out.empty()) json["held_out"] = state.held_out;
  if (state.composition) {
    json["extensions"] = state.composition->extensions;
    json["loss_values"] = state.composition->loss_values;
    json["parameters"] = state.composition->parameters;
    if (!state.composition->bases.empty()) json["bases"] = state.composition->bases;
  }
  write_file(folder / "state.json",
             json.dump(1, ' ', false, Json::error_handler_t::replace) + "\n");
  if (state.origin.head_map == kSavedHeadMap) {
    write_file(folder / kSavedHeadMap, state.origin.head_map_text);
  }
}

void write_shard(const fs::path& folder, const checkpoint::StateDict& shard, int rank, int world) {
  const ModelWriting shows_progress({.interruptible = false, .hashes_writes = false});
  checkpoint::write_safetensors(folder / shard_name(rank, world), shard, sums_of(shard));
}

TrainingState read_state(const fs::path& folder) {
  const fs::path path = folder / "state.json";
  TrainingState state;
  int world = 0;
  try {
    const Json json = [&] {
      try {
        return read_json<Json>(path);
      } catch (const Error& error) {
        throw Damaged(error.what());
      }
    }();
    if (json.at("format") != kFormat) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{}: written by another version of OASIS ({})", path.string(),
                              json.at("program").get<std::string>()));
    }
    // JSON cannot represent infinity, so an infinite score was written as null.
    const auto number = [&json](const char* key, double otherwise) {
      return json.contains(key) && !json.at(key).is_null() ? json.at(key).get<double>() : otherwise;
    };
    state.step = json.at("step");
    state.skipped = json.at("skipped");
    state.best_score = number("best_score", state.best_score);
    state.best_gain = number("best_gain", state.best_gain);
    state.astray = json.value("astray", false);
    state.best_metric = json.value("best_metric", state.best_metric);
    state.seconds = json.at("seconds");
    state.config = json.at("config");
    state.precision = saved_precision(json);
    state.adapter = json.value("adapter", "");
    state.adapter_summaries = json.value("adapter_summaries", state.adapter_summaries);
    state.settings = json.value("settings", state.settings);
    state.training_set = json.value("training_set", "");
    state.held_out = json.value("held_out", state.held_out);
    state.degradation_settings = json.value("degradation_settings", "");
    state.layout = json.value("layout", "");
    state.reading = json.value("reading", 1);
    state.holds_out_look_alikes = json.value("holds_out_look_alikes", state.reading == 2);
    state.origin.start = json.value("start", "");
    state.origin.start_from_run = json.value("start_from_run", "");
    state.origin.identity = json.value("start_identity", ModelIdentity());
    state.origin.head_map = json.value("head_map", "");
    state.known_by_checksums = json.value("known_by_checksums", false);
    if (json.contains("validation")) {
      state.validation = json.at("validation").get<ValidationRecord>();
      state.degradation = {json.at("degradation_name"), json.at("degradation_hash")};
    } else {
      state.degradation = legacy_degradation(json.value("degradation", ""), state.config);
    }
    if (json.contains("parameters")) {
      RunComposition& composition = state.composition.emplace();
      json.at("parameters").get_to(composition.parameters);
      json.at("extensions").get_to(composition.extensions);
      json.at("loss_values").get_to(composition.loss_values);
      composition.bases = json.value("bases", "");
    }
    world = json.at("shards");
  } catch (const Json::exception& error) {
    throw Damaged(fmt::format("{}: cannot be read ({})", path.string(), error.what()));
  }
  if (world < 1 || world > kMostShards ||
      (state.precision != "bf16" && state.precision != "fp32")) {
    throw Damaged(fmt::format("{}: 'shards' or 'precision' is invalid", path.string()));
  }
  state.shards.resize(static_cast<std::size_t>(world));
  return state;
}

TrainingState read_checkpoint(const fs::path& folder) {
  TrainingState state = read_state(folder);
  const auto world = static_cast<int>(state.shards.size());
  for (int rank = 0; checkpoint::StateDict & shard : state.shards) {
    shard = read_shard(folder / shard_name(rank++, world));
  }
  return state;
}

SavedWeights::SavedWeights(const fs::path& folder, int world) : folder_(folder) {
  for (int rank = 0; rank < world; ++rank) {
    const fs::path path = folder / shard_name(rank, world);
    const checkpoint::SafetensorsFile& shard = shards_.emplace_back(open_shard(path));
    const auto is_whole = [&](const char* kind) {
      return shard.has(kind) && shard.tensor(kind).scalar_type() == at::kFloat &&
             shard.tensor(kind).dim() == 1 &&
             shard.tensor(kind).numel() == shard.tensor("master").numel();
    };
    if (!is_whole("master") || (has("ema") && !is_whole("ema"))) {
      throw Damaged(fmt::format("{}: the weights are missing or incomplete", path.string()));
    }
  }
}

std::int64_t SavedWeights::count() const {
  std::int64_t count = 0;
  for (const auto& shard : shards_) count += shard.tensor("master").numel();
  return count;
}

std::string SavedWeights::checksums() const {
  std::string text;
  for (const auto& shard : shards_) {
    for (const auto& [key, value] : shard.metadata()) text += fmt::format("{}={} ", key, value);
  }
  return text;
}

void SavedWeights::verify(const std::string& kind) const {
  const auto world = static_cast<int>(shards_.size());
  for (int rank = 0; const auto& shard : shards_) {
    verify_tensor(shard, kind, folder_ / shard_name(rank++, world), /*must_be_finite=*/true);
  }
}

checkpoint::StateDict SavedWeights::buffers() const {
  checkpoint::StateDict all = checkpoint::below_prefix(shards_.front().tensors(), kBufferPrefix);
  const fs::path path = folder_ / shard_name(0, static_cast<int>(shards_.size()));
  for (const auto& item : all) {
    verify_tensor(shards_.front(), kBufferPrefix + item.first, path, /*must_be_finite=*/false);
  }
  return all;
}

at::Tensor SavedWeights::read(const std::string& kind, std::int64_t first,
                              at::IntArrayRef shape) const {
  std::int64_t end = first + c10::multiply_integers(shape);
  std::vector<at::Tensor> parts;
  for (const auto& shard : shards_) {
    const at::Tensor values = shard.tensor(kind);
    if (first < values.numel() && end > 0) {
      parts.push_back(values.slice(0, std::max<std::int64_t>(first, 0), end));
    }
    first -= values.numel();
    end -= values.numel();
  }
  return (parts.size() == 1 ? parts.front() : at::cat(parts)).view(shape);
}

}  // namespace oasis::train
