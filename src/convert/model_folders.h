#pragma once

#include <cstdint>
#include <filesystem>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "model/model_folder.h"

/// Model folders made new or of others. Each function writes a folder that is not there yet, which
/// appears only when it is complete; `oasis::Error` names what does not fit.
namespace oasis::convert {

struct InitOptions {
  std::filesystem::path out;
  std::string size = "nano";       ///< one of `model::new_models()`
  std::filesystem::path like;      ///< a folder whose model.yaml gives the shapes; empty: by size
  std::string precision = "fp32";  ///< of the stored weights
  std::uint64_t seed = 0;          ///< of the initial weights
  bool local_heads = false;        ///< three of four heads begin by looking near
  bool vae = false;                ///< `nano` with a small Wan VAE in place of its light decoder
  std::int64_t layers = 0;         ///< of the DiT; 0: as many as the architecture has
};

/// A model with initial weights, to be trained.
void initialise(const InitOptions& options);

struct MergeOptions {
  std::filesystem::path model;
  std::filesystem::path lora;
  std::filesystem::path out;
  double strength = 1;  ///< times the adapter's own scale
};

/// A model with a LoRA added to its transformer. If `lora` is a run or its exported folder, the
/// model also gets the run's other parts. A LoRA that the model contains already can only be
/// weakened or removed, which leaves the other parts as they are.
void merge(const MergeOptions& options);

struct StudentOptions {
  std::filesystem::path model;
  std::filesystem::path out;
  std::string kind = "light_conditional";  ///< or taehv
  std::vector<std::int64_t> widths = {256, 128, 64, 64};
  std::uint64_t seed = 0;  ///< of the new decoder's weights
};

/// A model with a new light decoder, to be trained.
void replace_decoder(const StudentOptions& options);

/// The mean of the weights, as they are used, of several trainings of one model.
void average(const std::vector<std::filesystem::path>& paths, const std::filesystem::path& out);

struct PackOptions {
  std::filesystem::path model;
  std::filesystem::path out;
  std::string precision = "bf16";  ///< of transformer and decoder
  model::Credit credit;            ///< empty fields: those of the model
};

/// A trained model without what only training needs: raw weights, LoRA files and, unless it is
/// packed in fp32, the encoder.
void pack(const PackOptions& options);

/// Copies the safetensors files whose names begin with none of `left_out`.
void copy_weights(const model::ModelFolder& from, const std::filesystem::path& to,
                  std::initializer_list<std::string_view> left_out);

/// Copies the projector, the decoder, the encoder and the prompt into the existing folder `to`.
/// Of projector and decoder it takes the weights in use, or the `raw` ones, under plain names.
void copy_all_but_dit(const model::ModelFolder& from, const std::filesystem::path& to, bool raw);

/// Throws `oasis::Error` (unreadable_input) if the model in `folder` encodes its input, but its
/// encoder does not have the shape that model.yaml implies.
void require_usable_encoder(const std::filesystem::path& folder);

/// Throws `oasis::Error` (usage), ending in `advice`, if the folder `out` that is to be created has
/// the extension of a weight file, such as .pth.
void refuse_weight_file_name(const std::filesystem::path& out, std::string_view advice);

}  // namespace oasis::convert
