#pragma once

#include <ATen/core/Tensor.h>
#include <torch/nn/module.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "oasis/core/settings_reader.h"
#include "oasis/core/token_grid.h"
#include "oasis/model/wan_dit_config.h"

namespace oasis::model {

/// Your own layers, added to an OASIS model. They are trained, saved and run with its `Network`,
/// which calls this class's three `after_` functions (the hooks) here:
///
///   lq -> projector -> [hook] -> DiT block -> [hook] -> ... -> step -> [hook] -> decoder
///
/// The projector maps LQ frames to a latent, which one diffusion step (the paper's eq. 4) restores.
///
/// Whatever the model's precision, the hooks receive float32 tensors on the network's device. A
/// hook returns a tensor with the shape of its first argument, in any floating-point dtype. It may
/// keep references to its arguments and its result. Changing an argument in place affects the
/// network only if the hook returns that argument. Gradient checkpointing does not run the hooks a
/// second time.
///
/// Only registered parameters and buffers are saved. Parameters are float32, and those that the
/// factory creates without `requires_grad` stay frozen. Buffers must keep their dtype and shape, so
/// update them in place. State that a hook updates, such as an EMA codebook, must be a buffer,
/// because frozen parameters are not synchronised between ranks.
///
/// The adapter is in training mode only during the passes that train it. Each device has its own
/// instance, which is used by one thread at a time.
class Adapter : public torch::nn::Module {
 public:
  /// Returns the latent that the DiT receives. `z_l` is the projector's output
  /// `[B, C, n+1, h/2, w/2]`, and `lq` is the input clip `[B, 3, 4n+1, h, w]` in [-1, 1]. To
  /// replace the projector, compute the result from `lq` alone.
  virtual at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& /*lq*/) {
    return z_l;
  }

  /// Receives each DiT block's output `tokens`, `[B, grid.count(), dim]`, and returns their
  /// replacement. `block` counts from 0. Direct calls of the DiT, such as `LossInputs::velocity`,
  /// run this hook but not the other two.
  virtual at::Tensor after_block(const at::Tensor& tokens, std::int64_t /*block*/,
                                 const TokenGrid& /*grid*/) {
    return tokens;
  }

  /// Returns the latent that the decoder receives. `z_h` is the restored latent after the diffusion
  /// step, and `z_l` is the latent that the DiT received.
  virtual at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& /*z_l*/) { return z_h; }

  /// Returns the peak memory of the adapter's activations for one clip, for OASIS's memory
  /// estimates. If `with_gradients` is true, include the tensors saved for the backward pass. One
  /// token of `grid` covers 4x4 pixels of four LQ frames.
  virtual std::int64_t activation_bytes(const TokenGrid& /*grid*/, bool /*with_gradients*/) const {
    return 0;
  }
};

/// Builds an adapter on the CPU from the configuration's section `adapter:`. A key of that section
/// that the factory does not read is an error. A factory may be called several times, and must not
/// keep references to its arguments.
using AdapterFactory =
    std::function<std::shared_ptr<Adapter>(const SettingsReader&, const WanDitConfig&)>;

/// Registers an adapter in this process, so that a configuration can select it with
/// `adapter.name: NAME`. Throws `oasis::Error` (usage) if the name is empty or taken, or if
/// `factory` is empty.
void register_adapter(const std::string& name, AdapterFactory factory);

}  // namespace oasis::model
