#include "model/decoders/mem_block.h"

#include <ATen/TensorOperators.h>

#include "core/work_step.h"
#include "model/decoders/frame_conv.h"
#include "model/decoders/frame_joins.h"
#include "nn/conv/activated_conv.h"
#include "nn/conv/video_conv.h"

namespace oasis::model {

MemBlock::MemBlock(nn::ParameterStore& store, const std::string& name, std::int64_t width,
                   double negative_slope)
    : negative_slope_(negative_slope) {
  for (int layer : {0, 2, 4}) {
    const std::string conv_name = name + ".conv." + std::to_string(layer);
    weights_.push_back(
        store.add(conv_name + ".weight", {width, layer == 0 ? 2 * width : width, 3, 3}));
    biases_.push_back(store.add(conv_name + ".bias", {width}));
  }
}

at::Tensor MemBlock::forward(const at::Tensor& frames, std::int64_t batch, at::Tensor& memory,
                             const at::Tensor& motion) const {
  at::Tensor y = nn::activated_conv(beside_the_frame_before(frames, batch, memory, motion),
                                    weights_[0], biases_[0], negative_slope_);
  y = nn::activated_conv(y, weights_[1], biases_[1], negative_slope_);
  y = nn::conv_same(y, weights_[2], biases_[2]) + frames;
  return nn::activate(y, negative_slope_);
}

at::Tensor MemBlock::forward_causal(const at::Tensor& frames, std::int64_t batch,
                                    at::Tensor& memory) const {
  if (negative_slope_ != 0 || !uses_video_conv(frames)) return forward(frames, batch, memory);
  work_step();
  const at::Tensor clips = frames.unflatten(0, {batch, -1}), x = clips.transpose(1, 2);
  nn::VideoFrames input{.parts = {x}};
  if (memory.defined()) input = {.parts = {memory.transpose(1, 2), x}, .context = 1};
  // The second half of the input channels belongs to the earlier frame, which is the first tap.
  const at::Tensor taps = weights_[0].unflatten(1, {2, -1}).flip(1).transpose(1, 2);
  at::Tensor y = nn::video_conv(input, taps, biases_[0], {}, /*relu=*/true);
  y = nn::video_conv({.parts = {y}}, weights_[1].unsqueeze(2), biases_[1], {}, /*relu=*/true);
  y = nn::video_conv({.parts = {y}}, weights_[2].unsqueeze(2), biases_[2], /*residual=*/x);
  memory = clips.slice(1, -1);
  return y.relu_().transpose(1, 2).flatten(0, 1);
}

}  // namespace oasis::model
