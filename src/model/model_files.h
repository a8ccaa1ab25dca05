#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "checkpoint/lazy_weights.h"
#include "model/model_folder.h"
#include "model/wan/dit_lora.h"
#include "oasis/checkpoint/safetensors.h"
#include "oasis/nn/named_tensors.h"

// Reads the files of a model by their names, such as "dit_ema.safetensors", whether the model is a
// folder or a checkpoint. All functions throw `oasis::Error` for a missing or damaged file, and for
// tensors from a file whose hash differs from that in model.yaml.
namespace oasis::model {

struct ModelDescription;

/// Presents a checkpoint as the files of the model folder that its run would have left at that
/// step. Nothing is written, and only the files that are asked for are read.
class CheckpointFiles {
 public:
  virtual ~CheckpointFiles() = default;

  /// Returns the names of the weight files, and "head_map.yaml" if the model has a head map.
  virtual std::vector<std::string> names() const = 0;
  /// If the file is unchanged from the model that training started from, returns its path in that
  /// model. Otherwise returns an empty path.
  virtual std::filesystem::path unchanged_file(const std::string& name) const = 0;
  /// Returns the tensors of a weight file. The result must not outlive this object.
  virtual checkpoint::LazyWeights tensors(const std::string& name) const = 0;
  virtual checkpoint::SafetensorsMetadata metadata(const std::string& name) const = 0;
  /// Returns the `file_hash` that the file would have.
  virtual std::string hash(const std::string& name) const = 0;
  /// Returns the entries that identify this checkpoint in results, in place of `ModelCard::files`.
  virtual std::map<std::string, std::string> identity() const = 0;
  /// Throws `oasis::Error` (usage) unless the run trains an OASIS model.
  virtual ModelDescription description() const = 0;
};

bool has_file(const ModelFolder& model, const std::string& name);

/// Returns the names of the model's safetensors files.
std::vector<std::string> weight_files(const ModelFolder& model);

/// Reads nothing until a tensor is asked for. The result must not outlive `model`.
checkpoint::LazyWeights open_weights(const ModelFolder& model, const std::string& name);
/// For a checkpoint, this computes the whole file in memory. Use `open_weights` for a DiT.
checkpoint::StateDict read_weights(const ModelFolder& model, const std::string& name);
checkpoint::SafetensorsMetadata read_metadata(const ModelFolder& model, const std::string& name);

/// Reads "dit_lora.safetensors" or "dit_lora_ema.safetensors".
DitLora read_adapter(const ModelFolder& model, const std::string& name);

/// Loads the file into `targets`, whose names and shapes must match exactly, without holding a
/// second copy of the weights in memory.
void load_weights_into(const nn::NamedTensors& targets, const ModelFolder& model,
                       const std::string& name);

/// Reads the file and returns its `file_hash`.
std::string hash_of_file(const ModelFolder& model, const std::string& name);

/// Writes the weight file into `folder`. An existing file is replaced, and never rewritten in
/// place, since it may be a hard link into a training run.
void copy_weight_file(const ModelFolder& model, const std::string& name,
                      const std::filesystem::path& folder);

}  // namespace oasis::model
