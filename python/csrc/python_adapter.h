#pragma once

#include <ATen/core/stack.h>

#include <cstdint>
#include <set>
#include <string>

#include "model/oasis/model_cost.h"
#include "oasis/model/adapter.h"

namespace oasis::python {

/// Presents a Python adapter (_adapter.py) as a C++ one. The two share their parameters and
/// buffers, under the same names.
class PythonAdapter final : public model::Adapter, public model::CountableAdapter {
 public:
  /// `created` holds the results of the callback `create_adapter`.
  explicit PythonAdapter(const torch::jit::Stack& created);

  /// The tensor by which Python finds its instance.
  const at::Tensor& handle() const { return handle_; }

  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& lq) override;
  at::Tensor after_block(const at::Tensor& tokens, std::int64_t block,
                         const TokenGrid& grid) override;
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& z_l) override;
  std::int64_t activation_bytes(const TokenGrid& grid, bool with_gradients) const override;
  model::HookCost count_hooks(const model::ModelDescription& about,
                              const model::ClipExtent& lq) override;

  void train(bool on) override;
  using Adapter::to;
  void to(c10::Device device, bool non_blocking) override;

 private:
  at::Tensor run_on_latent(const std::string& hook, const at::Tensor& latent,
                           const at::Tensor& other) const;

  at::Tensor handle_;
  std::set<std::string> overridden_hooks_;
};

}  // namespace oasis::python
