#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "model/oasis/model_description.h"

namespace oasis::convert {

/// Published files of Wan2.1 and what to make of them; an empty path: not given.
struct WanOptions {
  std::filesystem::path dit;    ///< `.pth`, safetensors, an index, or a folder
  std::filesystem::path vae;    ///< `.pth`, safetensors, or a folder
  std::filesystem::path taehv;  ///< a decoder in place of the VAE's
  std::filesystem::path t5;     ///< the umT5 encoder; without it or `prompt`, the prompt is zeros
  std::filesystem::path prompt;  ///< a prompt embedding, instead of `t5`
  std::filesystem::path out;
  std::optional<std::int64_t> heads;    ///< of the DiT; none: config.json's, or width / 128
  std::string precision;                ///< of the stored weights; empty: as published
  std::string projector = "native_2x";  ///< or "upsampled_8x": what the projector sees
  std::uint64_t seed = 0;               ///< of the new projector's weights
  model::Credit credit;                 ///< empty fields: by the DiT's file, `convert::credit_of`
  std::optional<std::string> dit_prefix;  ///< see `DitChoice`
  bool trained = false;                   ///< whether the DiT already upscales in one step
  std::string encode_lq;  ///< "bicubic" or "bilinear"; empty if the model uses its projector
  std::optional<double> timestep;
  std::optional<double> sigma;  ///< by default timestep / 1000
};

/// Writes the model folder `out` and logs what was found, mapped and left out. Without `dit` the
/// files that oasis-models has fetched are taken. Tensors go from file to file one by one, so
/// memory does not grow with the checkpoints. The projector is new (random), so a `trained` model
/// needs `encode_lq`. `oasis::Error` names what does not fit; the folder appears only when it is
/// complete.
void from_wan(WanOptions options);

/// The catalogue's name of the published TAEHV for Wan2.1.
constexpr const char* kTaehvEntry = "taew2_1";

/// Checks `options.taehv`, writes its decoder into `folder`, and makes it the decoder of `about`.
/// Returns its attribution, and warns if it is not the catalogue's file.
model::Credit convert_taehv(const WanOptions& options, const std::filesystem::path& folder,
                            model::ModelDescription& about);

/// Writes the model folder `out`: `model` with the TAEHV decoder `weights`, a file or
/// `kTaehvEntry`. `oasis::Error` names what does not fit; the folder appears only when complete.
void use_taehv(const std::filesystem::path& model, const std::string& weights,
               const std::filesystem::path& out);

struct ImportOptions {
  std::filesystem::path model;  ///< a model folder, or the `kExportedParts` of its export
  std::filesystem::path dit;    ///< as in `WanOptions`
  std::filesystem::path out;
};

/// Writes the model folder `out`: `model` with another transformer of the same shape, such as one
/// that was fine-tuned in diffusers. The old one's EMA and adapter are left behind. `oasis::Error`
/// names what does not fit.
void import_dit(const ImportOptions& options);

}  // namespace oasis::convert
