#include "model/oasis/network.h"

#include <ATen/ATen.h>
#include <ATen/record_function.h>

#include "model/bicubic_x4.h"
#include "model/oasis/adapter.h"

namespace oasis::model {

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
  const at::Tensor changed = adapter->after_step(z_h.to(at::kFloat), z_l.to(at::kFloat));
  return checked_result("after_step", changed, z_h);
}

at::Tensor Network::after_projector(const at::Tensor& z_l, const at::Tensor& lq) const {
  if (!adapter) return z_l;
  const at::Tensor frames = lq.to(z_l.device(), at::kFloat);
  const at::Tensor changed = adapter->after_projector(z_l.to(at::kFloat), frames);
  return checked_result("after_projector", changed, z_l);
}

void Network::set_adapter(const std::shared_ptr<Adapter>& added) {
  adapter = added;
  dit->set_token_hook([added](const at::Tensor& tokens, std::int64_t block, const TokenGrid& grid) {
    const at::Tensor changed = added->after_block(tokens.to(at::kFloat), block, grid);
    return checked_result("after_block", changed, tokens).contiguous();
  });
}

void Network::fold_conditioning() {
  dit->fold_conditioning(about.timestep, prompt);
  folded_ = true;
}

at::Tensor Network::decode(const at::Tensor& z_h, const at::Tensor& lq) const {
  const at::Tensor frames = lq.to(z_h.device());
  return streams_ && !at::GradMode::is_enabled() ? decoder->decode_streamed(z_h, frames)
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
