#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "infer/memory/memory_plan.h"
#include "infer/run/fingerprint.h"
#include "model/model_folder.h"
#include "oasis/infer/scene_model.h"
#include "oasis/infer/upscaler.h"

// Resolves the value of `--model` and loads the models that it names.
namespace oasis::infer {

/// Splits a `--model` value into model names: "A" gives "A", and "A+B" gives "A" and "B".
std::vector<std::string> names_in(const std::string& name);

/// Whether the files of every model in the `--model` value `name` are on this machine.
bool is_installed(const std::string& name);

/// Whether any model in the `--model` value `name` has an adjustable denoising strength.
bool takes_denoise(const std::string& name);

/// Calls `catalogue::find_model` for each model in `name`. `denoise` is the denoising strength,
/// from 0 to 1; if it is set, throws `oasis::Error` (usage) unless `takes_denoise(name)`.
std::vector<model::ModelFolder> find_models(const std::string& name,
                                            std::optional<double> denoise = {});

/// Returns the models' names and the hashes of their files as one string.
std::string model_identity(const std::vector<model::ModelFolder>& folders);

/// All devices on which a model is loaded.
std::vector<c10::Device> devices_of(const model::LoadOptions& options);

/// Returns the names of `devices_of(options)`, separated by commas.
std::string device_names(const model::LoadOptions& options);

/// One model, or a chain of two in which the first restores the frames and the second upscales
/// them.
using Models = std::vector<std::unique_ptr<model::ClipModel>>;

/// Loads the models. In a chain of two, the first must be x1, or be multi-frame and followed by a
/// per-frame model; otherwise throws `oasis::Error` (usage). `LoadOptions::options` apply to the
/// last model. Loading errors propagate.
Models open_models(const std::vector<model::ModelFolder>& folders,
                   const model::LoadOptions& options);

std::string describe(const Models& models, const std::vector<model::ModelFolder>& folders);

/// Caches the models shared by the files of a batch. They are loaded on first use.
class OpenModels {
 public:
  /// Loads the models of a `--model` value, unless they are cached. Loading errors propagate.
  std::shared_ptr<const Models> open(const std::string& name, const model::LoadOptions& options,
                                     std::optional<double> denoise);
  const ModelRecord& identity() const { return identity_; }
  const std::string& description() const { return description_; }
  /// Returns the training step of each model, or 0 for one that is not taken from a run: "1200 0".
  const std::string& steps() const { return steps_; }
  /// Whether loading has failed, which affects every file of the batch.
  bool failed() const { return !models_ && !name_.empty(); }

 private:
  std::string name_;
  ModelRecord identity_;
  std::string description_;
  std::string steps_;
  std::optional<double> denoise_;
  model::LoadOptions options_;
  std::shared_ptr<const Models> models_;
};

}  // namespace oasis::infer
