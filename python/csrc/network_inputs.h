#pragma once

#include <ATen/core/Tensor.h>

#include "arguments.h"

// Checks of the input tensors of an OASIS network's parts. `device` is the network's device.
namespace oasis::python {

inline void check_network_options(c10::Device device, at::ScalarType dtype) {
  check_device("device", device);
  TORCH_CHECK_TYPE(
      dtype == at::kFloat || dtype == at::kBFloat16 || dtype == at::kHalf || dtype == at::kDouble,
      "dtype must be float32, bfloat16, float16 or float64, not ", dtype);
}

inline void check_network_input(const char* name, const at::Tensor& x, c10::Device device) {
  TORCH_CHECK_TYPE(x.is_floating_point(), name, " must be floating point, not ", x.scalar_type());
  TORCH_CHECK_VALUE(x.device() == device, name, " must be on the network's device, ", device,
                    ", but is on ", x.device());
}

inline void check_lq(const at::Tensor& lq, c10::Device device) {
  TORCH_CHECK_VALUE(lq.dim() == 5 && lq.numel() > 0 && lq.size(1) == 3 && lq.size(2) % 4 == 1 &&
                        lq.size(3) % 4 == 0 && lq.size(4) % 4 == 0,
                    "lq must have the shape [batch, 3, 4n+1, h, w] with h and w multiples of 4, ",
                    "but has ", lq.sizes());
  check_network_input("lq", lq, device);
}

inline void check_latent(const at::Tensor& latent, std::int64_t channels, c10::Device device) {
  TORCH_CHECK_VALUE(latent.dim() == 5 && latent.numel() > 0 && latent.size(1) == channels &&
                        latent.size(3) % 2 == 0 && latent.size(4) % 2 == 0,
                    "latent must have the shape [batch, ", channels,
                    ", frames, h, w] with even h and w, but has ", latent.sizes());
  check_network_input("latent", latent, device);
}

/// Checks `lq`, and that `latent` has the shape of the projector's output for `lq`.
inline void check_latent_of(const at::Tensor& latent, const at::Tensor& lq, std::int64_t channels,
                            c10::Device device) {
  check_lq(lq, device);
  const std::vector<std::int64_t> shape = {lq.size(0), channels, lq.size(2) / 4 + 1, lq.size(3) / 2,
                                           lq.size(4) / 2};
  TORCH_CHECK_VALUE(latent.sizes() == shape, "latent must have the shape ", at::IntArrayRef(shape),
                    " for this lq, but has ", latent.sizes());
  check_network_input("latent", latent, device);
}

}  // namespace oasis::python
