#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "model/decoders/decoder.h"
#include "model/model_folder.h"
#include "model/oasis/projector.h"
#include "model/wan/wan_yaml.h"
#include "oasis/nn/head_map.h"

namespace oasis::model {

/// `model.yaml` and `head_map.yaml` of an OASIS model: all that its folder says about itself
/// (docs/interfaces.md).
struct ModelDescription : ModelCard {
  WanDitConfig dit;
  WanVaeConfig vae;  ///< its z_dim and statistics are the latent's, whatever the decoder
  ProjectorMode projector = ProjectorMode::native_2x;
  /// z_L is what the encoder makes of the bicubic x4 frames, not the projector (Table 3b).
  bool encodes_lq = false;
  std::shared_ptr<const DecoderConfig> decoder;
  double timestep = 799;
  double sigma = 0.799;
  nn::AttentionWindow window;           ///< of the window heads; that of `head_map` if given
  std::optional<nn::HeadMap> head_map;  ///< none: all heads are global
  std::string prompt = "t5_empty";      ///< or "zeros"
  /// Defaults of inference, for a model that was trained on small crops; 0: none. Automatic tiles
  /// have at most `tile` x `tile` LQ pixels, and chunks at most `chunk` frames.
  std::int64_t tile = 0;
  std::int64_t chunk = 0;
};

/// Reads and checks `folder/model.yaml` and, if it is there, `folder/head_map.yaml`, whose window
/// then counts. `oasis::Error` (usage) with file and line.
ModelDescription read_model_description(const ModelFolder& folder);

/// Writes `folder/model.yaml` (as .part first, then renamed), with the hashes of the safetensors
/// files that lie in the folder, and `folder/head_map.yaml` if the description has a map.
void write_model_description(const std::filesystem::path& folder, ModelDescription description);

/// The lines of model.yaml that say what the weights mean: shapes, projector, decoder, timestep,
/// window, prompt (docs/interfaces.md). Two folders in which they and the head maps agree hold
/// weights of the same model.
std::string architecture_text(const ModelDescription& about);

/// Copies the weights that training leaves as they are, where `from` has them: the VAE's encoder
/// and the empty prompt. Replaces those of `to`. `oasis::Error` if a file cannot be copied.
void copy_fixed_weights(const ModelFolder& from, const std::filesystem::path& to);

/// The weights of a part ("projector", "dit" or "decoder") as training goes on from them:
/// `<part>.safetensors`; and their moving average, which training leaves beside them:
/// `<part>_ema.safetensors`.
std::filesystem::path raw_weights_file(const std::filesystem::path& folder,
                                       const std::string& part);
std::filesystem::path averaged_weights_file(const std::filesystem::path& folder,
                                            const std::string& part);

/// Returns the file name of the weights that the model is used with, which is that of the moving
/// average where there is one. With `raw`, it is always the former.
std::string weights_name(const ModelFolder& model, const std::string& part, bool raw = false);

/// Whether the projector of a model folder maps frames to latents that mean something: model.yaml
/// says `trained: true`, or the entry `origin` of `projector.safetensors` is `ridge` or `trained`.
/// A new projector is random. `oasis::Error` if a file cannot be read.
bool projector_is_fit(const ModelFolder& model);

}  // namespace oasis::model
