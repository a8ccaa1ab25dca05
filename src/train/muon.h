#pragma once

#include <ATen/core/Tensor.h>

#include <vector>

namespace oasis::train {

struct MuonOptions {
  double rate = 0;
  double weight_decay = 0;                  ///< decoupled, as in AdamW
  c10::ScalarType precision = c10::kFloat;  ///< the dtype of the orthogonalisation's matmuls
};

/// One step of Muon (Jordan et al. 2024) on a float32 matrix, in place: Nesterov momentum of 0.95,
/// orthogonalised by five Newton-Schulz iterations. The update is scaled to the RMS of AdamW's
/// (Liu et al. 2025), as in `torch.optim.Muon` with `adjust_lr_fn="match_rms_adamw"`.
void muon_step(const at::Tensor& weight, const at::Tensor& momentum, const at::Tensor& gradient,
               const MuonOptions& options);

/// The arguments of one `muon_step`.
struct MuonMatrix {
  at::Tensor weight, momentum, gradient;
  MuonOptions options;
};

/// Calls `muon_step` for each matrix. A small matmul cannot occupy many cores, so on a CPU the
/// small matrices are updated side by side, each on one thread. No tensor may require a gradient.
void muon_steps(const std::vector<MuonMatrix>& matrices);

}  // namespace oasis::train
