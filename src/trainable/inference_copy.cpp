// Copies a model that is being trained into a network for inference.
#include <c10/core/InferenceMode.h>

#include <functional>
#include <utility>

#include "nn/layers.h"
#include "oasis/model/adapter.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {
namespace {

/// Wraps an adapter (a user-defined module) that is being trained, so that an inference network can
/// use it too. Its hooks run outside inference mode: an inference tensor that a hook cached would
/// break the next backward pass.
class BorrowedAdapter final : public model::Adapter {
 public:
  explicit BorrowedAdapter(std::shared_ptr<Adapter> own) : own_(std::move(own)) {}

  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& lq) override {
    return run([&] { return own_->after_projector(z_l.clone(), lq.clone()); });
  }
  at::Tensor after_block(const at::Tensor& tokens, std::int64_t block,
                         const TokenGrid& grid) override {
    return run([&] { return own_->after_block(tokens.clone(), block, grid); });
  }
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& z_l) override {
    return run([&] { return own_->after_step(z_h.clone(), z_l.clone()); });
  }
  std::int64_t activation_bytes(const TokenGrid& grid, bool with_gradients) const override {
    return own_->activation_bytes(grid, with_gradients);
  }

 private:
  static at::Tensor run(const std::function<at::Tensor()>& hook) {
    const c10::InferenceMode ordinary_tensors(false);
    const at::NoGradGuard no_grad;
    return hook();
  }

  std::shared_ptr<Adapter> own_;
};

}  // namespace

model::Network TrainableOasis::copy_for_inference(const model::LoadOptions& options) const {
  const at::NoGradGuard no_grad;
  model::Network copy = model::Network::uninitialised(about(), options);
  const nn::NamedTensors parameters = network_.parameters();
  const checkpoint::StateDict values(parameters.begin(), parameters.end());
  for (const auto& [name, target] : copy.parameters()) {
    target.set_requires_grad(false).copy_(values.at(name));
  }
  const auto layers = copy.dit->named_modules();
  for (const auto& item : network_.dit->named_modules()) {
    const auto* linear = item.value()->as<nn::LinearImpl>();
    if (linear == nullptr || !linear->has_lora()) continue;
    layers[item.key()]->as<nn::LinearImpl>()->weight.copy_(linear->merged_weight());
  }
  copy.prompt = network_.prompt;
  if (about().encodes_lq) copy.encoder = network_.encoder;
  if (network_.adapter) copy.set_adapter(std::make_shared<BorrowedAdapter>(network_.adapter));
  return copy;
}

}  // namespace oasis::train
