#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "model/decoders/decoder.h"
#include "model/model_folder.h"
#include "model/wan/wan_yaml.h"
#include "oasis/model/clip_model.h"
#include "oasis/model/projector_mode.h"
#include "oasis/nn/head_map.h"

namespace oasis::model {

/// The filter that upscales the LQ frames for the VAE encoder.
enum class LqFilter : std::uint8_t { bicubic, bilinear };

/// The contents of an OASIS model's `model.yaml` and `head_map.yaml` (docs/interfaces.md).
struct ModelDescription : ModelCard {
  WanDitConfig dit;
  WanVaeConfig vae;  ///< Its `z_dim` and statistics describe the latent, whichever decoder is used.
  ProjectorMode projector = ProjectorMode::native_2x;
  /// If true, the LQ latent z_L comes from encoding the upscaled frames instead of from the
  /// projector (Table 3b of the paper).
  bool encodes_lq = false;
  LqFilter lq_filter = LqFilter::bicubic;  ///< Is stored only with `encodes_lq`.
  std::shared_ptr<const DecoderConfig> decoder;
  /// The name and settings of the adapter, as a YAML mapping on one line; empty without one.
  std::string adapter;
  double timestep = 799;
  double sigma = 0.799;
  /// The attention window of the window heads. If there is a `head_map`, this is its window.
  nn::AttentionWindow window;
  std::optional<nn::HeadMap> head_map;  ///< Without a head map, all heads are global.
  std::string prompt = "t5_empty";      ///< Either "t5_empty" or "zeros".
  /// Inference limits for a model that was trained on small crops; 0 means no limit. Automatic
  /// tiles have at most `tile` x `tile` LQ pixels, and chunks at most `chunk` frames.
  std::int64_t tile = 0;
  std::int64_t chunk = 0;
  std::int64_t overlap = -1;  ///< Frames that those chunks share; negative if it is not stated.
};

/// Returns the description of a loaded OASIS model, or null for a model of another family.
const ModelDescription* description_of(const ClipModel& model);

/// Returns the projector's parameters by name. Only their shapes are meaningful.
nn::NamedTensors projector_layout(const ModelDescription& about);

/// Reads and validates `folder/model.yaml` and, if present, `folder/head_map.yaml`, whose window
/// takes precedence. Throws `oasis::Error` (usage) with the file and line.
ModelDescription read_model_description(const ModelFolder& folder);

/// Atomically writes `folder/model.yaml`, with the hashes of the folder's safetensors files. Also
/// writes `folder/head_map.yaml` if the description has a head map.
void write_model_description(const std::filesystem::path& folder, ModelDescription description);

/// Returns the lines of model.yaml that define the architecture: shapes, projector, decoder,
/// timestep, window and prompt (docs/interfaces.md). Two folders with equal lines and equal head
/// maps hold weights of the same model.
std::string architecture_text(const ModelDescription& about);

/// Copies the files that training never changes, the VAE encoder and the empty prompt's embedding,
/// if `from` has them. Replaces existing files in `to`. Throws `oasis::Error` if a copy fails.
void copy_fixed_weights(const ModelFolder& from, const std::filesystem::path& to);

/// Return the weight files of a part ("projector", "dit" or "decoder"): `<part>.safetensors` holds
/// the raw weights that training continues from, and `<part>_ema.safetensors` holds their EMA.
std::filesystem::path raw_weights_file(const std::filesystem::path& folder,
                                       const std::string& part);
std::filesystem::path averaged_weights_file(const std::filesystem::path& folder,
                                            const std::string& part);

/// Returns the name of the weight file to load for `part`: the EMA file if it exists and `raw` is
/// false, and otherwise the file of the raw weights.
std::string weights_name(const ModelFolder& model, const std::string& part, bool raw = false);

/// Returns whether the projector has been fitted or trained, rather than randomly initialised:
/// the metadata entry `origin` of `projector.safetensors` is `ridge` or `trained`. Without that
/// entry, a trained model's projector counts as trained unless the model `encodes_lq`. Throws
/// `oasis::Error` if a file cannot be read.
bool projector_is_fit(const ModelFolder& model);

}  // namespace oasis::model
