#include "catalogue/custom_checkpoint.h"

#include <ATen/Functions.h>
#include <c10/util/accumulate.h>

#include <memory>
#include <utility>

#include "core/files/sha256.h"
#include "model/custom/custom_folder.h"
#include "model/model_files.h"
#include "model/oasis/model_description.h"
#include "trainable/saved_state.h"
#include "trainable/stored_run.h"

namespace oasis::catalogue {
namespace {

namespace fs = std::filesystem;

class CustomCheckpoint final : public model::CheckpointFiles {
 public:
  CustomCheckpoint(const fs::path& folder, train::RunComposition composition, int world,
                   bool verify)
      : folder_(folder),
        composition_(std::move(composition)),
        weights_(folder, world),
        is_verified_(verify) {
    if (verify) weights_.verify(kind_);
  }

  std::vector<std::string> names() const override {
    return {model::kCustomWeights, model::kCustomBuffers};
  }
  fs::path unchanged_file(const std::string& /*name*/) const override { return {}; }
  checkpoint::SafetensorsMetadata metadata(const std::string& /*name*/) const override {
    return {};
  }
  model::ModelDescription description() const override { model::refuse_custom_model(folder_); }

  checkpoint::LazyWeights tensors(const std::string& name) const override {
    if (name == model::kCustomBuffers) return checkpoint::LazyWeights::of(buffers_);
    if (!is_verified_) weights_.verify(kind_);
    checkpoint::StateDict layout;
    std::map<std::string, std::int64_t> offsets;
    for (std::int64_t first = 0; const auto& [key, shape] : composition_.parameters) {
      layout[key] = at::empty(shape, at::kMeta);
      offsets[key] = first;
      first += c10::multiply_integers(shape);
    }
    return {layout, [this, layout, offsets](const std::string& key) {
              return weights_.read(kind_, offsets.at(key), layout.at(key).sizes());
            }};
  }

  /// Hashes the checkpoint's stored checksums, since the named file exists only in memory.
  std::string hash(const std::string& /*name*/) const override {
    return Sha256().add(weights_.checksums()).finish();
  }

  std::map<std::string, std::string> identity() const override {
    return {{model::kCustomWeights, hash(model::kCustomWeights)}};
  }

 private:
  fs::path folder_;
  train::RunComposition composition_;
  train::SavedWeights weights_;
  checkpoint::StateDict buffers_ = weights_.buffers();
  std::string kind_ = weights_.has("ema") ? "ema" : "master";
  bool is_verified_;
};

}  // namespace

std::optional<model::ModelFolder> open_custom_checkpoint(const fs::path& checkpoint, bool verify) {
  const train::TrainingState state = train::read_state(checkpoint);
  if (!state.composition || !state.composition->extensions.contains("model")) return {};
  const std::string source = checkpoint / "state.json";
  const int stage = train::read_saved_recipe(state).stage;
  model::ModelFolder folder = model::ModelFolder::without_files(model::kCustomFamily);
  folder.path = checkpoint;
  folder.card = model::custom_card(train::run_provenance(state.step, stage, "a custom model", ""));
  folder.card.origin = model::ModelOrigin{state.step};
  folder.yaml = std::make_shared<const config::ConfigNode>(config::ConfigNode::parse(
      model::custom_settings(state.config) + state.composition->bases, source));
  folder.checkpoint = std::make_shared<const CustomCheckpoint>(
      checkpoint, *state.composition, static_cast<int>(state.shards.size()), verify);
  return folder;
}

}  // namespace oasis::catalogue
