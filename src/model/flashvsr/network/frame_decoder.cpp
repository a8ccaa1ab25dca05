#include "model/flashvsr/network/frame_decoder.h"

#include <ATen/Functions.h>
#include <ATen/core/grad_mode.h>

#include "core/work_stage.h"
#include "model/flashvsr/network/tc_decoder.h"
#include "nn/conv/frame_pool.h"

namespace oasis::flashvsr {
namespace {

/// Wan's own decoder. It does not look at the LQ frames, and its frames are clamped.
class WanDecoder final : public FrameDecoder {
 public:
  WanDecoder(const model::WanVaeConfig& vae, const c10::TensorOptions& options)
      : network_(vae, options) {}

  at::Tensor decode(const at::Tensor& latent, const at::Tensor&) override {
    const at::NoGradGuard no_grad;
    const nn::FramePool pool;
    std::vector<at::Tensor> frames;
    WorkStage stage("decoding latent", latent.size(2));
    for (const auto& one : latent.split(1, 2)) {
      stage.next();
      frames.push_back(network_.decode_next(one, past_).clamp_(-1, 1));
    }
    return at::cat(frames, 2);
  }
  void allow_bf16_caches() override { network_.allow_bf16_caches(); }
  const nn::NamedTensors& parameters() const override { return network_.parameters(); }

 private:
  model::WanVaeDecoder network_;
};

}  // namespace

std::unique_ptr<FrameDecoder> make_decoder(const Settings& settings,
                                           const c10::TensorOptions& options) {
  if (settings.decoder.wan_vae) return std::make_unique<WanDecoder>(settings.vae, options);
  const TcDecoderConfig config{settings.decoder.widths, settings.dit.in_channels};
  return std::make_unique<TcDecoder>(config, options);
}

}  // namespace oasis::flashvsr
