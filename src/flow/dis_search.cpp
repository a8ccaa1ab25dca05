#include "flow/dis_search.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>

#include <cstdint>

#include "frame_ops/temporal/inverse_search.h"
#ifdef OASIS_WITH_MEDIA
#include <opencv2/video/tracking.hpp>
#endif

namespace oasis::flow {
namespace {

#ifdef OASIS_WITH_MEDIA
/// Computes the optical flow from `here` to `there`, both `[N, 1, H, W]`, with OpenCV on the CPU.
at::Tensor opencv_search(const at::Tensor& here, const at::Tensor& there, bool fine) {
  // OpenCV splits the image among its threads, which changes the flow where the parts meet.
  cv::setNumThreads(1);
  const auto rows = static_cast<int>(here.size(2)), cols = static_cast<int>(here.size(3));
  const at::Tensor from = here.to(at::kByte).contiguous(), to = there.to(at::kByte).contiguous();
  at::Tensor flows = at::empty({here.size(0), 2, rows, cols}, at::kFloat);
  const auto image = [&](const at::Tensor& all, std::int64_t i) {
    return cv::Mat(rows, cols, CV_8UC1, all.mutable_data_ptr<std::uint8_t>() + i * rows * cols);
  };
  at::parallel_for(0, here.size(0), 1, [&](std::int64_t begin, std::int64_t end) {
    const auto dis = cv::DISOpticalFlow::create(cv::DISOpticalFlow::PRESET_MEDIUM);
    if (fine) {  // Match the settings of the CUDA kernels.
      dis->setFinestScale(0);
      dis->setPatchStride(4);
      dis->setGradientDescentIterations(12);
      dis->setVariationalRefinementIterations(0);
    }
    for (std::int64_t i = begin; i < end; ++i) {
      cv::Mat field;  // Must start empty: OpenCV would use its contents as the initial flow.
      dis->calc(image(from, i), image(to, i), field);
      float* dx = flows.mutable_data_ptr<float>() + 2 * i * rows * cols;
      cv::Mat planes[] = {cv::Mat(rows, cols, CV_32F, dx),
                          cv::Mat(rows, cols, CV_32F, dx + field.total())};
      cv::split(field, planes);
    }
  });
  return flows;
}
#endif

}  // namespace

at::Tensor dis_search(const at::Tensor& here, const at::Tensor& there) {
#ifdef OASIS_WITH_MEDIA
  if (here.is_cpu()) return opencv_search(here, there, /*fine=*/false);
#endif
  return frame_ops::inverse_search(here, there);
}

at::Tensor fine_dis_search(const at::Tensor& here, const at::Tensor& there) {
#ifdef OASIS_WITH_MEDIA
  if (here.is_cpu()) return opencv_search(here, there, /*fine=*/true);
#endif
  return frame_ops::inverse_search(here, there, /*reduction=*/1);
}

}  // namespace oasis::flow
