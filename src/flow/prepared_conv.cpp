#include "flow/prepared_conv.h"

#include <ATen/ATen.h>

#include <utility>
#include <vector>

#include "nn/conv/video_conv.h"
#include "nn/conv/video_conv_filters.h"

namespace oasis::flow {

PreparedConv::PreparedConv(const at::Tensor& weight, at::Tensor bias, std::int64_t stride)
    : weight_(weight.contiguous(at::MemoryFormat::ChannelsLast)),
      bias_(std::move(bias)),
      stride_(stride) {
  if (stride != 1 || weight.size(2) != 3 || weight.size(3) != 3 ||
      !nn::supports_video_conv(weight)) {
    return;
  }
  const std::vector<nn::VideoConvPlan::Sum> one_tap = {{{.index = 0, .factor = 1}}};
  winograd_ =
      std::make_shared<nn::VideoConvFilters>(weight_.unsqueeze(2), one_tap, /*transposed=*/false);
  if (!bias_.defined()) bias_ = at::zeros({weight.size(0)}, weight.options());
}

at::Tensor PreparedConv::operator()(const at::Tensor& x, bool relu) const {
  if (winograd_) return nn::image_conv(x, *winograd_, bias_, relu);
  at::Tensor y =
      at::conv2d(x, weight_, bias_, {stride_, stride_}, {weight_.size(2) / 2, weight_.size(3) / 2});
  if (relu) y.relu_();
  return y;
}

}  // namespace oasis::flow
