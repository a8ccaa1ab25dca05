#include "model/oasis/network.h"

#include <ATen/ATen.h>
#include <ATen/record_function.h>

#include "model/bicubic_x4.h"
#include "model/oasis/adapter.h"
#include "model/oasis/network_loads.h"

namespace oasis::model {
namespace {

/// A hook may change its arguments in place, so it gets copies of tensors that others read too.
at::Tensor copy_for_hook(const at::Tensor& tensor, c10::Device device) {
  return tensor.to(device, at::kFloat, /*non_blocking=*/false, /*copy=*/true);
}

}  // namespace

at::Tensor Network::project(const at::Tensor& lq) const {
  const at::Tensor z_l = about.encodes_lq ? encoder->encode_streamed(upscale_for_encoder(lq, about))
                                          : projector->forward(lq);
  return after_projector(z_l, lq);
}

at::Tensor Network::restore(const at::Tensor& z_l) const {
  RECORD_USER_SCOPE("oasis::restore");
  const at::Tensor velocity =
      folded_ ? dit->forward_folded(z_l) : dit->forward(z_l, about.timestep, prompt);
  at::Tensor z_h = z_l - about.sigma * velocity;
  if (!adapter) return z_h;
  return run_hook({about.adapter, "after_step"}, z_h, [&] {
    return adapter->after_step(z_h.to(at::kFloat), copy_for_hook(z_l, z_h.device()));
  });
}

at::Tensor Network::after_projector(const at::Tensor& z_l, const at::Tensor& lq) const {
  if (!adapter) return z_l;
  return run_hook({about.adapter, "after_projector"}, z_l, [&] {
    const c10::Device device = z_l.device();
    return adapter->after_projector(copy_for_hook(z_l, device), copy_for_hook(lq, device));
  });
}

void Network::set_adapter(const std::shared_ptr<Adapter>& added) {
  adapter = added;
  dit->set_token_hook([added, settings = about.adapter](const at::Tensor& tokens,
                                                        std::int64_t block, const TokenGrid& grid) {
    const auto hook = [&] { return added->after_block(tokens.to(at::kFloat), block, grid); };
    return run_hook({settings, "after_block", block}, tokens, hook).contiguous();
  });
}

void Network::fold_conditioning() {
  dit->fold_conditioning(about.timestep, prompt);
  folded_ = true;
}

at::Tensor Network::decode(const at::Tensor& z_h, const at::Tensor& lq) const {
  const at::Tensor frames = lq.to(z_h.device());
  const NetworkLoads* context = NetworkLoads::current();
  const bool streams = streams_ || (context != nullptr && context->for_inference);
  return streams && !at::GradMode::is_enabled() ? decoder->decode_streamed(z_h, frames)
                                                : decoder->decode(z_h, frames, {});
}

at::Tensor Network::forward(const at::Tensor& lq) const {
  const at::Tensor frames = lq.to(prompt.options());
  return decode(restore(project(frames)), frames);
}

nn::NamedTensors Network::parameters() const {
  nn::NamedTensors all;
  for (const auto& item : projector->named_parameters())
    all.emplace_back("projector." + item.key(), item.value());
  for (const auto& item : dit->named_parameters())
    all.emplace_back("dit." + item.key(), item.value());
  for (const auto& [name, tensor] : decoder->parameters())
    all.emplace_back("decoder." + name, tensor);
  if (!adapter) return all;
  for (const auto& item : adapter->named_parameters())
    all.emplace_back("adapter." + item.key(), item.value());
  return all;
}

at::Tensor upscale_for_encoder(const at::Tensor& lq, const ModelDescription& about) {
  if (about.lq_filter == LqFilter::bicubic) return bicubic_x4(lq);
  return at::upsample_bilinear2d(lq.flatten(0, 1), {kScale * lq.size(3), kScale * lq.size(4)},
                                 /*align_corners=*/false)
      .unflatten(0, {lq.size(0), lq.size(1)});
}

}  // namespace oasis::model
