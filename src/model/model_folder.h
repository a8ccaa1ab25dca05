#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/config_node.h"
#include "model/credit.h"

namespace oasis::model {

/// Whether a model may have this scale factor: 1, 2, 3, 4 or 8.
bool is_scale(std::int64_t scale);

/// Network interpolation: the weights of a second model of the same architecture, mixed in when a
/// model is opened.
struct WeightBlend {
  std::filesystem::path folder;  ///< of the second model; empty: no blend
  double fraction = 0;           ///< of its weights
};

/// How a model was made from another one.
struct ModelOrigin {
  std::optional<std::int64_t> step = {};  ///< the step at which `oasis-train` wrote it
  bool inherits_name = true;              ///< its name is still that of the other model

  bool operator==(const ModelOrigin&) const = default;
};

/// The origin of a model that was not made from another one.
inline constexpr ModelOrigin kNoOrigin{.inherits_name = false};

/// What every model folder says about itself in `model.yaml`, whatever it holds.
struct ModelCard : Credit {
  bool trained = false;
  std::string precision = "fp32";  ///< of the stored weights
  std::string network;             ///< "rrdb", "compact" or "span"; empty: another family
  std::map<std::string, std::string> files;  ///< name -> "sha256:..."
  std::string family = "oasis";              ///< one of `families()`
  std::int64_t scale = 4;
  WeightBlend blend = {};  ///< never stored
  ModelOrigin origin = kNoOrigin;
};

/// Whether `folder` has a model.yaml, or is a custom model of a release that wrote none.
bool holds_model(const std::filesystem::path& folder);

class CheckpointFiles;

/// A model folder and its `model.yaml`, read once; or a weight file and what its tensors show; or a
/// checkpoint of training. Read its weights through `model/model_files.h`.
struct ModelFolder {
  /// Implicit: what takes a model folder takes its path. `oasis::Error` (usage) with file and line.
  ModelFolder(const std::filesystem::path& folder);

  /// Of a family that needs no files.
  static ModelFolder without_files(const std::string& family);

  std::filesystem::path path;  ///< the folder, weight file or checkpoint; empty: no files
  ModelCard card;
  /// For what only the family knows; null without a `model.yaml`.
  std::shared_ptr<const config::ConfigNode> yaml;
  /// Is null unless the model is a checkpoint, which has no `card.files`, and a `yaml` only for a
  /// custom model.
  std::shared_ptr<const CheckpointFiles> checkpoint;

 private:
  ModelFolder() = default;
};

/// Writes `folder/model.yaml` (as .part first, then renamed): the card with the hashes of the
/// safetensors files that lie in the folder, and the lines of `architecture`.
void write_model_card(const std::filesystem::path& folder, ModelCard card,
                      const std::string& architecture = {});

/// Puts the hashes of the folder's weight files as they are now into its model.yaml, and keeps the
/// rest of that text.
void update_hashes(const ModelFolder& model);

/// Adds `step` to a `model.yaml` that was written with the default `ModelOrigin`, without hashing
/// the weights again. Leaves any other folder as it is.
void record_training_step(const std::filesystem::path& folder, std::int64_t step);

/// How a file of a model folder compares with the hash that model.yaml has of it.
enum class FileState { good, changed, missing, unlisted };

struct FileStatus {
  std::string name;
  FileState state;
};

/// Compares every file that model.yaml lists, and names the safetensors files that it does not.
/// Reads all of them. `oasis::Error` if a file cannot be read.
std::vector<FileStatus> verify_files(const ModelFolder& folder);

/// Throws `oasis::Error` (unreadable_input) if a file that model.yaml lists is missing. The
/// encoder, which only training needs, may be left out.
void check_files(const ModelFolder& model);

/// Returns the path of a file in the model's folder. Throws `oasis::Error` (unreadable_input) if
/// model.yaml lists another hash for it. The readers of model_files.h call this themselves.
std::filesystem::path verified_file(const ModelFolder& model, const std::string& name);

}  // namespace oasis::model
