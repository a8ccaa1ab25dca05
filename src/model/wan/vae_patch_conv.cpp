// The decoder's last convolution, in a shape that suits tensor cores.
#include <ATen/ATen.h>

#include <cstdint>

#include "model/wan/vae_layers.h"

namespace oasis::model {
namespace {

constexpr std::int64_t kPatchSide = 4;

/// `[O, C, t, 3, 3]` -> `[4 * 4 * O, C, t, 6, 6]`. The filter of pixel (a, b) of a patch is the
/// given one, shifted down by a and right by b, among zeros.
at::Tensor patch_filters(const at::Tensor& weight) {
  constexpr std::int64_t shift = kPatchSide - 1, side = kPatchSide + 2;
  return at::constant_pad_nd(weight, {shift, shift, shift, shift})
      .unfold(3, side, 1)
      .unfold(4, side, 1)
      .flip({3, 4})
      .permute({3, 4, 0, 1, 2, 5, 6})
      .flatten(0, 2)
      .contiguous(at::MemoryFormat::ChannelsLast3d);
}

}  // namespace

bool suits_patch_conv(const at::Tensor& x, const at::Tensor& weight) {
  return x.is_cuda() && x.element_size() == 2 && weight.size(0) < 8 && weight.size(4) == 3 &&
         x.size(3) % kPatchSide == 0 && x.size(4) % kPatchSide == 0 && without_gradients(x);
}

at::Tensor patch_conv(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias) {
  const at::Tensor biases = bias.defined() ? bias.repeat({kPatchSide * kPatchSide}) : bias;
  const at::Tensor patches =
      at::conv3d(x, patch_filters(weight), biases, at::IntArrayRef({1, kPatchSide, kPatchSide}),
                 at::IntArrayRef({0, 1, 1}));
  // [B, a, b, O, T, y, x] -> [B, T, y, a, x, b, O]
  return patches.unflatten(1, {kPatchSide, kPatchSide, weight.size(0)})
      .permute({0, 4, 5, 1, 6, 2, 3})
      .reshape({x.size(0), patches.size(2), x.size(3), x.size(4), weight.size(0)})
      .movedim(-1, 1);
}

}  // namespace oasis::model
