#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checkpoint/state_dict.h"
#include "model/wan/wan_dit_config.h"
#include "nn/parameter_store.h"

/// The two namings of the Wan transformer's tensors. Only names differ: no tensor is transposed,
/// split or merged between them.
namespace oasis::model {

enum class DitNaming { official, diffusers };

/// The name of a tensor or of a layer in a naming, given in the other one. Names without a
/// counterpart stay as they are.
std::string dit_name(const std::string& name, DitNaming naming);

/// The official name of a layer, given in either naming, its dots perhaps written as underscores
/// ("blocks_0_self_attn_q"); empty for what the transformer does not have.
std::string official_dit_layer(std::string_view name);

/// The tensors of a transformer in the official naming, without memory (device "meta"), to compare
/// a checkpoint with: 27 per layer and 15 outside.
nn::NamedTensors dit_targets(const WanDitConfig& config);

/// Their shapes.
std::vector<std::pair<std::string, std::vector<std::int64_t>>> dit_shapes(
    const WanDitConfig& config);

/// Drops the modules that torch.compile, FSDP and gradient checkpointing insert into a name. A
/// state dict is returned unchanged if two of its names would become equal.
std::string without_wrappers(const std::string& name);
checkpoint::StateDict without_wrappers(const checkpoint::StateDict& tensors);

/// The state dict under official names: strips the prefixes that repackaged files carry, drops
/// `*.norm_added_q.*` and renames. Names that the table does not know are kept, so that a strict
/// load reports them. Throws `oasis::Error` (unreadable_input) for a file that is no Wan
/// transformer and for the image-to-video and VACE variants.
checkpoint::StateDict to_official_dit(checkpoint::StateDict tensors);

/// The state dict under diffusers' names, from official ones; unknown names are kept.
checkpoint::StateDict to_diffusers_dit(const checkpoint::StateDict& official);

/// The sizes that the tensors (official names) tell. What they do not tell: the number of heads,
/// which is `num_heads` or else width / 128, text_len (512) and eps (1e-6). Throws `oasis::Error`
/// (unreadable_input) where a tensor that decides a size is missing or of an unexpected shape.
WanDitConfig infer_dit_config(const checkpoint::StateDict& official,
                              std::optional<std::int64_t> num_heads = std::nullopt);

}  // namespace oasis::model
