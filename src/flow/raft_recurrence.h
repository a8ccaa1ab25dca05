#pragma once

#include <ATen/core/Tensor.h>

#include <vector>

#include "flow/prepared_conv.h"
#include "flow/raft_network.h"

namespace oasis::flow {

/// The iterations of RAFT's update block (`core/update.py`) for one batch of flows. The constructor
/// computes everything that is the same in all iterations.
class RaftRecurrence {
 public:
  /// `encoded` is the output of the context encoder, `[N, hidden + context, h, w]`.
  RaftRecurrence(const RaftUpdate& layers, const at::Tensor& encoded);

  /// Updates the hidden state and the flow, given the correlations looked up at `flow()`.
  void advance(const at::Tensor& correlation);

  const at::Tensor& flow() const { return flow_; }      ///< `[N, 2, h, w]`, initially zero
  const at::Tensor& hidden() const { return hidden_; }  ///< `[N, hidden, h, w]`

 private:
  /// A GRU convolution over hidden state, context and motion features, split by linearity.
  struct Gate {
    PreparedConv conv;    ///< over the hidden state and the motion features
    at::Tensor constant;  ///< the context's contribution, and the bias

    at::Tensor operator()(const at::Tensor& x) const { return conv(x).add_(constant); }
  };
  struct Gru {
    Gate update_and_reset, candidate;
  };

  Gate split_gate(const at::Tensor& weight, const at::Tensor& bias,
                  const at::Tensor& context) const;
  at::Tensor motion_features(const at::Tensor& correlation) const;

  std::vector<PreparedConv> corr_convs_, flow_convs_;
  PreparedConv merge_, head_hidden_, head_output_;
  std::vector<Gru> grus_;
  at::Tensor hidden_, flow_;
};

}  // namespace oasis::flow
