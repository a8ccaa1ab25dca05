#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "model/oasis/model_description.h"
#include "model/wan/wan_dit.h"

/// New models, before they are trained.
namespace oasis::model {

/// What the attention of a new transformer looks at.
enum class HeadStart {
  plain,  ///< all tokens nearly alike, as random weights have it
  local,  ///< see `give_heads_places`
};

/// Lets three of every four heads begin by looking near: head 4i at all tokens alike, 4i+1 near in
/// time, 4i+2 near in space, 4i+3 in both. Queries and keys get the same constant vector by their
/// biases, so that RoPE makes their product fall with the distance along an axis: to 1/8 per latent
/// frame, and to 1/10 at two rows or columns of tokens. It is a beginning, as ConViT's heads begin
/// as convolutions (d'Ascoli et al. 2021): training is free to undo it, and `oasis-route` measures
/// what became of it. Small models that train for hours learn where to look far too late without.
/// Throws `oasis::Error` (usage) for heads of fewer than 12 channels.
void give_heads_places(WanDit& dit);

/// Writes a folder of random weights (head and light decoder's last layer zero, as training
/// begins) with `description`'s shapes; `trained` becomes false. Deterministic in `seed`.
/// With an autoencoder's decoder the folder gets its encoder too.
void initialise_model_folder(const std::filesystem::path& folder, ModelDescription description,
                             std::uint64_t seed, HeadStart heads = HeadStart::plain);

/// The parts of that: `folder/projector.safetensors` and `folder/decoder.safetensors`.
void initialise_projector(const std::filesystem::path& folder, const ModelDescription& description,
                          std::uint64_t seed);
void initialise_decoder(const std::filesystem::path& folder, const ModelDescription& description,
                        std::uint64_t seed);

/// `oasis-nano`: the smallest shape, for tests and first tries; a pattern of all kinds of heads.
ModelDescription nano_description();

/// `oasis-tiny`: the small model that ships with the project. All heads global until they are
/// routed.
ModelDescription tiny_description();

/// `wan-mini` before pretraining: a rescaler, and a DiT of 2.8 million parameters.
ModelDescription mini_description();

/// Full-size OASIS on Wan2.1-1.3B with the Wan decoder.
ModelDescription wan_1_3b_description();

/// What `oasis-convert init --size` knows, from small to large: "nano", "tiny", "mini", "wan-1.3b".
const std::vector<std::string>& model_sizes();

/// The description of one of them. `oasis::Error` (usage) for another name.
ModelDescription description_of_size(const std::string& size);

}  // namespace oasis::model
