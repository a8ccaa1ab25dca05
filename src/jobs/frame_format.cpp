#include "jobs/frame_format.h"

#include <ATen/ops/from_blob.h>

#include <algorithm>

#include "infer/hdr_to_sdr.h"
#include "infer/output_frame.h"
#include "media/image/alpha.h"
#include "media/pixel_aspect.h"

namespace oasis::jobs {

void resize_frame(media::Frame& frame, Size size, const media::ColorInfo& color) {
  if (size == Size{frame.width, frame.height}) return;
  const at::Tensor planes = at::from_blob(frame.rgb.data(), {3, 1, frame.height, frame.width});
  const at::Tensor resized = infer::resize_frames(planes, size).contiguous();
  if (!color.is_hdr()) resized.clamp_(0, 1);
  const int width = static_cast<int>(size.width), height = static_cast<int>(size.height);
  frame.alpha = media::resize_alpha(frame.alpha, frame.width, frame.height, width, height);
  frame.resize(width, height);
  std::copy_n(resized.const_data_ptr<float>(), frame.rgb.size(), frame.rgb.begin());
}

media::VideoInfo output_info(media::VideoInfo source, Size size, bool to_sdr) {
  source.sample_aspect =
      media::pixel_aspect(source, static_cast<int>(size.width), static_cast<int>(size.height));
  if (to_sdr && source.color.is_hdr()) {
    source.color = infer::sdr_color();
    source.bit_depth = 8;
  }
  return source;
}

}  // namespace oasis::jobs
