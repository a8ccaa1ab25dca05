#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "infer/memory/memory_plan.h"
#include "model/model_folder.h"
#include "oasis/infer/scene_model.h"
#include "oasis/infer/upscaler.h"

// From the name that `--model` takes to models that run on scenes.
namespace oasis::jobs {

/// "A" or, for "A+B", "A" and "B": the models that a `--model` stands for.
std::vector<std::string> names_in(const std::string& name);

/// Whether one of them has an adjustable denoising strength.
bool takes_denoise(const std::string& name);

/// `catalogue::find_model` for each of them. `denoise`: that strength, from 0 to 1; `oasis::Error`
/// (usage) unless `takes_denoise`.
std::vector<model::ModelFolder> find_models(const std::string& name,
                                            std::optional<double> denoise = {});

/// Their names and the hashes of their files as one text.
std::string model_identity(const std::vector<model::ModelFolder>& folders);

/// All that a model is loaded on.
std::vector<c10::Device> devices_of(const model::LoadOptions& options);

/// Their names as one text.
std::string device_names(const model::LoadOptions& options);

/// One model, or two of which the first cleans what the second enlarges.
using Models = std::vector<std::unique_ptr<model::ClipModel>>;

/// Of two, either the first is x1, or it sees several frames and the second single ones: else
/// `oasis::Error` (usage). `LoadOptions::options` are the last one's. Throws what loading throws.
Models open_models(const std::vector<model::ModelFolder>& folders,
                   const model::LoadOptions& options);

std::string describe(const Models& models);

/// The models that the files of a run share: opened when the first one needs them.
class OpenModels {
 public:
  /// Opens what a `--model` stands for, unless that is open already. Throws what loading throws.
  std::shared_ptr<const Models> open(const std::string& name, const model::LoadOptions& options,
                                     std::optional<double> denoise);
  /// See `model_identity`.
  const std::string& identity() const { return identity_; }
  /// Whether something could not be opened: that concerns each file.
  bool failed() const { return !models_ && !name_.empty(); }

 private:
  std::string name_;
  std::string identity_;
  std::optional<double> denoise_;
  model::LoadOptions options_;
  std::shared_ptr<const Models> models_;
};

}  // namespace oasis::jobs
