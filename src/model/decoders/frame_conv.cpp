#include "model/decoders/frame_conv.h"

#include <ATen/Functions.h>

#include "core/work_step.h"
#include "nn/conv/activated_conv.h"
#include "nn/conv/video_conv.h"
#include "nn/recompute.h"

namespace oasis::model {

bool uses_video_conv(const at::Tensor& frames) {
  return !nn::is_training() && nn::supports_video_conv(frames) && frames.numel() > 0;
}

at::Tensor frame_conv(const at::Tensor& frames, const at::Tensor& weight, const at::Tensor& bias,
                      FrameConvOptions options) {
  if (uses_video_conv(frames)) {
    work_step();
    const at::Tensor added = bias.defined() ? bias : at::zeros({weight.size(0)}, weight.options());
    return nn::video_conv({.parts = {frames.unsqueeze(2)}, .upsample = options.upsample},
                          weight.unsqueeze(2), added, {}, options.relu)
        .squeeze(2);
  }
  const at::Tensor input =
      options.upsample ? at::upsample_nearest2d(frames, {2 * frames.size(2), 2 * frames.size(3)})
                       : frames;
  return options.relu ? nn::activated_conv(input, weight, bias, 0)
                      : nn::conv_same(input, weight, bias);
}

}  // namespace oasis::model
