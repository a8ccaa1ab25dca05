#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "model/wan/dit_lora.h"
#include "model/wan/wan_dit.h"
#include "nn/layers.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// Whether `options` gives the layer "blocks.0.self_attn.q" factors.
bool is_lora_target(const std::string& layer, const LoraOptions& options);

/// Low-rank factors beside the transformer's frozen weights. The factors learn, in float32 whatever
/// the weights' dtype; a forward pass sees W + alpha / rank * B A, in the weights' dtype, so the
/// result is the one that the merged weights give.
class Lora {
 public:
  /// A: Kaiming-uniform with a = sqrt(5), as PEFT has it; B: zero, so that nothing changes at
  /// first. The transformer's weights must not be replaced by others while this object uses them.
  /// `oasis::Error` (usage) if a rank is larger than a layer or a target unknown.
  Lora(model::WanDit& dit, const LoraOptions& options, std::uint64_t seed);

  /// Puts the present effective weights into the layers, among their `parameters()` too; to be
  /// called before each forward pass. Gradients flow to the factors.
  void apply();

  /// Moves the frozen weights of the adapted layers to host RAM, from where `apply` uploads them,
  /// so that the GPU holds only the effective weights.
  void offload_base();

  /// "blocks.0.self_attn.q.lora_A.weight" `[rank, in]`, "...lora_B.weight" `[out, rank]`.
  const nn::NamedTensors& factors() const { return factors_; }

  /// Writes the factors as `dit_lora.safetensors` and `dit`, the frozen weights by official names,
  /// with them added as `dit.safetensors`; if `ema` is not empty also `dit_lora_ema.safetensors`
  /// and `dit_ema.safetensors`. `master` and `ema` by the names of `factors()`; a factor that is
  /// not in them has its present value. `base`: the hash of the weights that the factors belong to.
  void save(const std::filesystem::path& folder, const checkpoint::StateDict& dit,
            const checkpoint::StateDict& master, const checkpoint::StateDict& ema,
            const std::string& base) const;

 private:
  struct Adapted {
    nn::Linear layer{nullptr};
    at::Tensor base;
    at::Tensor a;
    at::Tensor b;
  };

  LoraOptions options_;
  std::vector<Adapted> layers_;
  nn::NamedTensors factors_;
};

}  // namespace oasis::train
