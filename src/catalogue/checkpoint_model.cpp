#include "catalogue/checkpoint_model.h"

#include <ATen/Functions.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "catalogue/checkpoint_recipe.h"
#include "catalogue/custom_checkpoint.h"
#include "checkpoint/safetensors_header.h"
#include "core/files/file_hash.h"
#include "core/files/sha256.h"
#include "core/precision.h"
#include "model/family.h"
#include "model/model_files.h"
#include "model/oasis/adapter_summary.h"
#include "model/wan/dit_keys.h"
#include "nn/attention/head_map_text.h"
#include "nn/layers.h"
#include "trainable/lora_record.h"
#include "trainable/trainable_compact.h"

namespace oasis::catalogue {
namespace {

namespace fs = std::filesystem;

/// Describes how to assemble one weight file of a model from a training checkpoint. Trained tensors
/// come from the checkpoint, and frozen ones from the model that the run started from. A DiT with a
/// LoRA needs both.
struct FileSource {
  nn::NamedTensors layout;  ///< the tensors' names and shapes, on the meta device
  at::ScalarType dtype = at::kFloat;
  /// Which of the checkpoint's weights to read: "master" (raw), "ema", or empty for none.
  std::string kind = {};
  std::string prefix = {};      ///< the prefix of the tensors' names in the checkpoint
  std::string from_start = {};  ///< the start model's file with the frozen values
  checkpoint::SafetensorsMetadata metadata = {{"format", "pt"}};
  /// Tensors that are not trained, such as an adapter's buffers. They are not cast to `dtype`.
  checkpoint::StateDict buffers = {};
};

nn::NamedTensors layout_of(const nn::NamedTensors& tensors) {
  nn::NamedTensors layout;
  for (const auto& [name, tensor] : tensors) {
    layout.emplace_back(name, at::empty(tensor.sizes(), at::TensorOptions(at::kMeta)));
  }
  return layout;
}

/// Casts a memory-mapped tensor to `dtype`, and releases the mapped pages so that the original does
/// not stay in RAM beside the result.
at::Tensor converted(const at::Tensor& mapped, at::ScalarType dtype) {
  at::Tensor result = mapped.to(dtype);
  checkpoint::release_mapped_pages(mapped);
  return result;
}

/// Lets a training checkpoint be read like a model folder, without writing one. The files are
/// assembled on demand, and are byte for byte those that `TrainableOasis::save` or
/// `TrainableCompact::save` would write.
class CheckpointModel final : public model::CheckpointFiles,
                              public std::enable_shared_from_this<CheckpointModel> {
 public:
  CheckpointModel(const fs::path& folder, const CheckpointOptions& options)
      : folder_(folder),
        state_(train::read_state(folder)),
        weights_(folder, static_cast<int>(state_.shards.size())),
        recipe_(checkpoint_recipe(folder, state_)),
        start_(recipe_.start.empty() ? model::ModelFolder::without_files("realesrgan")
                                     : model::model_at(fs::absolute(recipe_.start))),
        start_hashes_(train::own_start_hashes(run_of_checkpoint(folder))),
        by_file_hashes_(options.by_file_hashes || !state_.known_by_checksums) {
    if (recipe_.network) {
      add_network(recipe_.teacher);
    } else {
      add_oasis(recipe_.teacher);
    }
    require_parameter_count();
    if (options.verify) verify_kind(kind_in_use());
  }

  const model::ModelCard& card() const { return about_; }

  std::vector<std::string> names() const override {
    std::vector<std::string> names(unchanged_.begin(), unchanged_.end());
    for (const auto& item : files_) names.push_back(item.first);
    if (about_.head_map) names.emplace_back(train::kSavedHeadMap);
    return names;
  }

  fs::path unchanged_file(const std::string& name) const override {
    if (!unchanged_.contains(name)) return {};
    verify_start_file(name);
    return start_.path / name;
  }

  checkpoint::LazyWeights tensors(const std::string& name) const override {
    const FileSource& file = files_.at(name);
    if (!file.kind.empty()) verify_kind(file.kind);
    if (!file.from_start.empty()) verify_start_file(file.from_start);
    return unverified_tensors(file);
  }

  checkpoint::SafetensorsMetadata metadata(const std::string& name) const override {
    const FileSource& file = files_.at(name);
    // DiT and LoRA files get extra metadata about merged LoRAs and the start model. With
    // `by_file_hashes_` it is omitted, so that the files' hashes still match those that older
    // releases recorded.
    if (by_file_hashes_ || !name.starts_with("dit")) return file.metadata;
    if (!name.starts_with("dit_lora")) {
      return train::result_dit_metadata(start_, trains_dit(recipe_.parts) && !recipe_.lora);
    }
    auto record = train::record_of_start(start_, recipe_.precision == "bf16");
    record.insert(file.metadata.begin(), file.metadata.end());
    model::ModelFolder result = model::ModelFolder::without_files("oasis");
    result.checkpoint = shared_from_this();
    train::record_result(record, result, about_, /*raw=*/file.kind == "master");
    return record;
  }

  std::string hash(const std::string& name) const override {
    const std::lock_guard lock(mutex_);
    std::string& known = hashes_[name];
    if (known.empty()) known = compute_hash(name);
    return known;
  }

  std::map<std::string, std::string> identity() const override {
    if (!by_file_hashes_) {
      const std::string facts = fmt::format("{} {} {} {}", state_.precision, weights_.checksums(),
                                            state_.origin.identity, state_.config);
      return {{train::checkpoint_name(state_.step), Sha256().add(facts).finish()}};
    }
    std::map<std::string, std::string> hashes;
    for (const std::string& name : names()) {
      if (name != train::kSavedHeadMap) hashes[name] = hash(name);
    }
    return hashes;
  }

  model::ModelDescription description() const override {
    if (recipe_.network) refuse("an OASIS model is needed here; this one can only upscale");
    return about_;
  }

 private:
  [[noreturn]] void refuse(const std::string& why) const {
    throw Error(ExitCode::usage, fmt::format("{}: {}", folder_.string(), why));
  }

  std::string kind_in_use() const { return weights_.has("ema") ? "ema" : "master"; }

  /// Records the offset of each parameter of `layout` in the checkpoint's flat weight vector. Call
  /// it for the model's parts in the order in which they were saved.
  void add_trained(const std::string& prefix, const nn::NamedTensors& layout) {
    for (const auto& [name, tensor] : layout) {
      shard_offsets_[prefix + name] = {trained_count_, tensor.sizes().vec()};
      trained_count_ += tensor.numel();
    }
  }

  /// Adds `stem`.safetensors with the master weights, and `stem`_ema.safetensors if there is an
  /// EMA.
  void add_master_and_ema_files(const std::string& stem, FileSource file) {
    file.kind = "master";
    files_[stem + ".safetensors"] = file;
    file.kind = "ema";
    file.metadata.erase("origin");
    if (weights_.has("ema")) files_[stem + "_ema.safetensors"] = file;
  }

  void add_part(const std::string& part, FileSource file, bool learns) {
    if (learns) {
      file.prefix = part + ".";
      add_trained(file.prefix, file.layout);
      add_master_and_ema_files(part, file);
    } else {
      file.from_start = part + ".safetensors";
      files_[file.from_start] = file;
    }
  }

  void add_lora(const FileSource& dit) {
    FileSource factors{.layout = train::lora_layout(dit.layout, *recipe_.lora), .prefix = "lora."};
    factors.metadata["rank"] = fmt::to_string(recipe_.lora->rank);
    factors.metadata["alpha"] = fmt::to_string(recipe_.lora->alpha);
    const auto base = start_.card.files.find("dit.safetensors");
    if (base != start_.card.files.end()) factors.metadata["base"] = base->second;
    add_trained(factors.prefix, factors.layout);
    add_master_and_ema_files("dit_lora", factors);
    add_master_and_ema_files("dit", {dit.layout, dit.dtype, "", factors.prefix, "dit.safetensors"});
  }

  /// Adds the weight files of the adapter (a user-defined module). Their layout is read from the
  /// checkpoint, so this works without the adapter's code.
  void add_adapter() {
    FileSource file{.layout = {}, .prefix = "adapter.", .buffers = weights_.buffers()};
    const train::RunComposition composition = state_.composition.value_or(train::RunComposition());
    for (const auto& [name, shape] : composition.parameters) {
      if (!name.starts_with(file.prefix)) continue;
      file.layout.emplace_back(name.substr(file.prefix.size()), at::empty(shape, at::kMeta));
    }
    add_part("adapter", file, /*learns=*/true);
    if (file.layout.empty()) files_.erase("adapter_ema.safetensors");
    for (auto& [name, each] : files_) {
      if (each.prefix != file.prefix || !state_.adapter_summaries.contains(each.kind)) continue;
      each.metadata = model::adapter_metadata(state_.adapter_summaries.at(each.kind));
    }
  }

  void describe_oasis(const std::string& teacher) {
    about_ = model::read_model_description(start_);
    about_.files.clear();
    train::apply_network_settings(recipe_, about_);
    about_.trained = about_.trained || recipe_.parts != train::TrainedParts::decoder ||
                     !about_.decoder->uses_latent();
    about_.provenance = train::run_provenance(state_.step, recipe_.stage, about_.name, teacher);
    about_.origin = model::ModelOrigin{state_.step};
    try {
      train::set_head_map(about_, recipe_.head_map, start_.path);
    } catch (const Error& error) {
      if (state_.origin.head_map != train::kSavedHeadMap) throw;
      throw train::Damaged(error.what());
    }
  }

  void add_oasis(const std::string& teacher) {
    describe_oasis(teacher);
    const bool dit_learns = trains_dit(recipe_.parts);
    const bool projector_learns = dit_learns && recipe_.projector_learns && !about_.encodes_lq;
    const at::ScalarType stored = precision_from(about_.precision, at::kCPU);
    const at::TensorOptions meta(at::kMeta);

    FileSource projector{layout_of(model::projector_layout(about_))};
    projector.metadata["origin"] = "trained";
    if (!projector_learns) projector.metadata = read_metadata(start_, "projector.safetensors");
    const FileSource dit{model::dit_targets(about_.dit), stored};
    add_part("projector", projector, projector_learns);
    if (!recipe_.lora) add_part("dit", dit, dit_learns);
    add_part("decoder", {about_.decoder->make(meta)->parameters(), stored},
             trains_decoder(recipe_.parts));
    if (!about_.adapter.empty()) add_adapter();
    if (recipe_.lora) add_lora(dit);
    for (const char* name : {"vae_encoder.safetensors", "empty_prompt.safetensors"}) {
      if (has_file(start_, name)) unchanged_.insert(name);
    }
  }

  /// Adds the weight file of a per-frame network. Such a network is small, so an instance is built
  /// just to get the names and shapes of its parameters.
  void add_network(const std::string& teacher) {
    const auto network =
        start_.path.empty()
            ? train::TrainableCompact("", *recipe_.network, 0, at::kCPU, at::kFloat, recipe_.scale)
            : train::TrainableCompact(start_, at::kCPU, at::kFloat);
    static_cast<model::ModelCard&>(about_) = network.trained_card(
        train::run_provenance(state_.step, recipe_.stage, network.origin(), teacher));
    about_.origin = model::ModelOrigin{state_.step};
    FileSource file{.layout = layout_of(network.trained()), .kind = kind_in_use()};
    file.prefix = "network.";
    for (auto& item : file.layout) item.first.erase(0, file.prefix.size());
    add_trained(file.prefix, file.layout);
    files_["network.safetensors"] = file;
  }

  void require_parameter_count() const {
    const bool may_have_more =
        recipe_.has_discriminator || !state_.origin.start.empty() || recipe_.start.empty();
    const std::int64_t surplus = weights_.count() - trained_count_;
    if (surplus >= 0 && (may_have_more || surplus < std::ssize(state_.shards))) return;
    refuse(
        fmt::format("it holds {} parameters, but its start model trains {}: restore the original",
                    weights_.count(), trained_count_));
  }

  void verify_kind(const std::string& kind) const {
    const std::lock_guard lock(mutex_);
    if (verified_.contains(kind)) return;
    weights_.verify(kind);
    verified_.insert(kind);
  }

  void verify_start_file(const std::string& name) const {
    const std::lock_guard lock(mutex_);
    const auto listed = start_.card.files.find(name);
    if (listed == start_.card.files.end() || verified_.contains(name)) return;
    if (start_hashes_.peek(start_.path / name) != listed->second) {
      refuse(fmt::format("{} of its start model has changed since the run began: restore that file",
                         (start_.path / name).string()));
    }
    verified_.insert(name);
  }

  at::Tensor trained(const FileSource& file, const std::string& name) const {
    const auto& [first, shape] = shard_offsets_.at(file.prefix + name);
    return weights_.read(file.kind, first, shape);
  }

  /// Returns the start model's DiT tensor `stored` with the checkpoint's LoRA update added, if its
  /// layer has one. After a bf16 run, `stored` is first rounded to bf16, because the LoRA was
  /// trained against the rounded weights.
  at::Tensor merged(const FileSource& file, const std::string& name,
                    const at::Tensor& stored) const {
    const auto rounding = recipe_.precision == "bf16" ? at::kBFloat16 : at::kFloat;
    at::Tensor weight = converted(stored, rounding).to(file.dtype);
    const std::string layer = name.substr(0, name.rfind('.'));
    if (name != layer + ".weight" ||
        !shard_offsets_.contains(file.prefix + layer + ".lora_A.weight")) {
      return weight;
    }
    weight = nn::adapted_weight(weight, trained(file, layer + ".lora_A.weight"),
                                trained(file, layer + ".lora_B.weight"),
                                recipe_.lora->alpha / static_cast<double>(recipe_.lora->rank));
    checkpoint::release_mapped_pages(stored);
    return weight;
  }

  checkpoint::LazyWeights unverified_tensors(const FileSource& file) const {
    checkpoint::StateDict frozen;
    if (!file.from_start.empty()) {
      frozen = read_weights(start_, file.from_start);
      checkpoint::require_fit(file.layout, frozen, (start_.path / file.from_start).string());
    }
    checkpoint::StateDict layout = file.buffers;
    for (const auto& [name, tensor] : file.layout) {
      layout[name] = at::empty(tensor.sizes(), at::TensorOptions(at::kMeta).dtype(file.dtype));
    }
    return {layout, [this, &file, frozen](const std::string& name) {
              if (file.buffers.contains(name)) return file.buffers.at(name);
              if (frozen.empty()) return converted(trained(file, name), file.dtype);
              const at::Tensor& stored = frozen.at(name);
              return file.kind.empty() ? converted(stored, file.dtype) : merged(file, name, stored);
            }};
  }

  std::string compute_hash(const std::string& name) const {
    if (name == train::kSavedHeadMap) {
      return Sha256().add(nn::head_map_text(about_.head_map.value())).finish();
    }
    if (unchanged_.contains(name)) return start_hashes_.peek(start_.path / name);
    const FileSource& file = files_.at(name);
    const checkpoint::LazyWeights tensors = unverified_tensors(file);
    Sha256 hash;
    hash.add(checkpoint::safetensors_header(tensors.layout, metadata(name)));
    for (const std::string& key : checkpoint::safetensors_order(tensors.layout)) {
      const at::Tensor values = tensors.read(key).contiguous();
      hash.add({static_cast<const char*>(values.const_data_ptr()), values.nbytes()});
      checkpoint::release_mapped_pages(values);
    }
    return hash.finish();
  }

  fs::path folder_;
  train::TrainingState state_;
  train::SavedWeights weights_;
  train::SavedRecipe recipe_;
  model::ModelFolder start_;
  HashCache start_hashes_;
  bool by_file_hashes_;
  /// The contents of model.yaml. For a per-frame network, only the `ModelCard` base is filled in.
  model::ModelDescription about_;
  std::map<std::string, FileSource> files_;
  std::set<std::string> unchanged_;
  /// Maps the name of each trained parameter to its offset in the checkpoint's flat weight vector,
  /// and to its shape.
  std::map<std::string, std::pair<std::int64_t, std::vector<std::int64_t>>> shard_offsets_;
  std::int64_t trained_count_ = 0;

  mutable std::recursive_mutex mutex_;
  /// The weight sets ("master", "ema") and start model files that have been verified.
  mutable std::set<std::string> verified_;
  mutable std::map<std::string, std::string> hashes_;
};

}  // namespace

model::ModelFolder open_checkpoint(const fs::path& checkpoint, const CheckpointOptions& options) {
  const c10::InferenceMode ordinary_tensors(false);
  if (auto custom = open_custom_checkpoint(checkpoint, options.verify)) return *custom;
  const auto files = std::make_shared<const CheckpointModel>(checkpoint, options);
  model::ModelFolder folder = model::ModelFolder::without_files(files->card().family);
  folder.path = checkpoint;
  folder.card = files->card();
  folder.checkpoint = files;
  return folder;
}

}  // namespace oasis::catalogue
