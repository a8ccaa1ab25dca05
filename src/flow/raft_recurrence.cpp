#include "flow/raft_recurrence.h"

#include <ATen/ATen.h>

#include <cstdint>

namespace oasis::flow {

RaftRecurrence::RaftRecurrence(const RaftUpdate& layers, const at::Tensor& encoded)
    : merge_(layers.merge.prepared()),
      head_hidden_(layers.flow_head[0].prepared()),
      head_output_(layers.flow_head[1].prepared()) {
  for (const RaftConv& conv : layers.corr_convs) corr_convs_.push_back(conv.prepared());
  for (const RaftConv& conv : layers.flow_convs) flow_convs_.push_back(conv.prepared());
  constexpr auto layout = at::MemoryFormat::ChannelsLast;
  const std::int64_t width = layers.flow_head[0].weight().size(1);
  hidden_ = encoded.slice(1, 0, width).tanh().contiguous(layout);
  flow_ = at::zeros_like(encoded.slice(1, 0, 2), {}, layout);
  const at::Tensor context = encoded.slice(1, width).relu().contiguous(layout);
  for (const auto& [z, r, q] : layers.grus) {
    grus_.push_back(
        {split_gate(at::cat({z.weight(), r.weight()}), at::cat({z.bias(), r.bias()}), context),
         split_gate(q.weight(), q.bias(), context)});
  }
}

RaftRecurrence::Gate RaftRecurrence::split_gate(const at::Tensor& weight, const at::Tensor& bias,
                                                const at::Tensor& context) const {
  const std::int64_t begin = hidden_.size(1), end = begin + context.size(1);
  return {PreparedConv(at::cat({weight.slice(1, 0, begin), weight.slice(1, end)}, 1)),
          PreparedConv(weight.slice(1, begin, end), bias)(context)};
}

at::Tensor RaftRecurrence::motion_features(const at::Tensor& correlation) const {
  const auto through = [](const std::vector<PreparedConv>& convs, at::Tensor x) {
    for (const PreparedConv& conv : convs) x = conv(x, /*relu=*/true);
    return x;
  };
  return merge_(at::cat({through(corr_convs_, correlation), through(flow_convs_, flow_)}, 1),
                /*relu=*/true);
}

void RaftRecurrence::advance(const at::Tensor& correlation) {
  // All gates read this tensor. Only its first channels are rewritten between them.
  const at::Tensor input = at::cat({hidden_, motion_features(correlation), flow_}, 1);
  at::Tensor state = input.slice(1, 0, hidden_.size(1));
  for (const Gru& gru : grus_) {
    if (&gru != &grus_.front()) state.copy_(hidden_);
    const std::vector<at::Tensor> gates = gru.update_and_reset(input).sigmoid_().chunk(2, 1);
    state.mul_(gates[1]);
    hidden_.lerp_(gru.candidate(input).tanh_(), gates[0]);
  }
  flow_.add_(head_output_(head_hidden_(hidden_, /*relu=*/true)));
}

}  // namespace oasis::flow
