// The VAE's residual block with Winograd convolution along time, for 16-bit precision on a GPU.
// Four output frames take six 2-D convolutions instead of twelve.
#include <array>

#include "model/wan/vae_layers.h"
#include "nn/custom_kernels.h"

namespace oasis::model {

bool ResidualBlock::use_temporal_winograd() {
  temporal_winograd_.reset();
  const auto suits = [](const CausalConv3d& conv) {
    return conv.weight().element_size() == 2 &&
           nn::pixel_kernel_enabled(nn::CudaKernel::temporal_winograd, conv.weight());
  };
  if (!suits(conv_a_) || !suits(conv_b_)) return true;
  const auto a = nn::make_fp16_winograd_layer(norm_a_.gamma(), conv_a_.weight(), conv_a_.bias());
  const auto b = nn::make_fp16_winograd_layer(norm_b_.gamma(), conv_b_.weight(), conv_b_.bias());
  if (!a || !b) return false;
  temporal_winograd_ = std::array{*a, *b};
  return true;
}

at::Tensor ResidualBlock::forward_by_planes(const at::Tensor& x, const at::Tensor& shortcut,
                                            CausalStream& stream) const {
  std::array<at::Tensor, 2> contexts;
  for (at::Tensor& context : contexts) {
    at::Tensor& slot = stream.next_slot();
    if (slot.size(2) == 1) slot = frames_behind({}, 1, slot);
    context = slot;
  }
  // NOLINTNEXTLINE(bugprone-unchecked-optional-access): `forward` has checked it.
  return nn::winograd_block(x, shortcut, *temporal_winograd_, contexts);
}

}  // namespace oasis::model
