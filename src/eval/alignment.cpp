#include "eval/alignment.h"

#include <fmt/format.h>

#include <algorithm>
#include <opencv2/imgproc.hpp>
#include <opencv2/video/tracking.hpp>
#include <optional>

#include "eval/frame_stream.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

/// Returns grey frames from the first two seconds, since a clip may begin with black.
std::vector<cv::Mat> probe_frames(const std::filesystem::path& clip) {
  std::vector<cv::Mat> frames;
  try {
    FrameStream stream(clip, {.frames = {}, .places = {0, 4, 12, 24, 48}});
    while (const auto frame = stream.next()) {
      const at::Tensor grey = to_unit_range(*frame).mean(0).contiguous();
      const cv::Size size(static_cast<int>(grey.size(1)), static_cast<int>(grey.size(0)));
      frames.push_back(cv::Mat(size, CV_32F, grey.data_ptr()).clone());
    }
  } catch (const Error& error) {
    if (error.code() == ExitCode::interrupted || error.code() == ExitCode::terminated) throw;
  }
  return frames;
}

cv::Rect centre_of(cv::Size whole, cv::Size part) { return {cv::Point((whole - part) / 2), part}; }

/// Returns how far the content of `lq` lies to the right of and below that of `hq`, in HQ pixels.
std::optional<cv::Point2f> shift_between(const cv::Mat& lq, const cv::Mat& hq) {
  const int scale = cvRound(static_cast<double>(hq.cols) / lq.cols);
  const cv::Size common(std::min(hq.cols, scale * lq.cols), std::min(hq.rows, scale * lq.rows));
  if (std::min(common.width, common.height) < 64) return std::nullopt;
  const cv::Rect part =
      centre_of(common, {std::min(common.width, 640), std::min(common.height, 640)});
  cv::Mat upscaled, warp = cv::Mat::eye(2, 3, CV_32F);
  cv::resize(lq, upscaled, {}, scale, scale, cv::INTER_LINEAR);
  try {
    // The blur hides the degradation, and widens the range of shifts that are found.
    const cv::TermCriteria until(cv::TermCriteria::COUNT | cv::TermCriteria::EPS, 20, 1e-5);
    cv::findTransformECC(upscaled(part), hq(part), warp, cv::MOTION_TRANSLATION, until,
                         cv::noArray(),
                         /*gaussFiltSize=*/15);
  } catch (const cv::Exception&) {
    return std::nullopt;  // The frames are flat or unrelated.
  }
  return -cv::Point2f(warp.at<float>(0, 2), warp.at<float>(1, 2));
}

}  // namespace

bool centre_fits_better(const ClipPair& pair) {
  const auto outputs = probe_frames(pair.output), references = probe_frames(pair.reference);
  double at_corner = 0, at_centre = 0;
  for (std::size_t i = 0; i < std::min(outputs.size(), references.size()); ++i) {
    const cv::Mat &a = outputs[i], &b = references[i];
    const cv::Rect corner = cv::Rect({}, a.size()) & cv::Rect({}, b.size());
    at_corner += cv::norm(a(corner), b(corner), cv::NORM_L2SQR);
    at_centre += cv::norm(a(centre_of(a.size(), corner.size())),
                          b(centre_of(b.size(), corner.size())), cv::NORM_L2SQR);
  }
  return 1.26 * at_centre < at_corner;
}

std::string describe_shift(const std::vector<ClipPair>& clips) {
  constexpr std::size_t max_clips = 8;
  std::vector<cv::Point2f> shifts;
  for (std::size_t n = 0; n < clips.size(); n += (clips.size() - 1) / max_clips + 1) {
    if (clips[n].reference.empty() || !clips[n].problem.empty()) continue;
    const auto lq = probe_frames(clips[n].input), hq = probe_frames(clips[n].reference);
    for (std::size_t i = 0; i < std::min(lq.size(), hq.size()); ++i) {
      if (const auto shift = shift_between(lq[i], hq[i])) shifts.push_back(*shift);
    }
  }
  if (shifts.empty()) return {};
  cv::Point2f median;
  for (const auto axis : {&cv::Point2f::x, &cv::Point2f::y}) {
    std::ranges::sort(shifts, {}, axis);
    median.*axis = shifts[shifts.size() / 2].*axis;
  }
  // Compression and motion also move content, but differently in each frame.
  const double length = cv::norm(median);
  const auto agreeing = std::ranges::count_if(
      shifts, [&](cv::Point2f shift) { return cv::norm(shift - median) < 0.4 * length; });
  if (length < 0.85 || 3 * agreeing < 2 * std::ssize(shifts)) return {};
  return fmt::format(
      "the LQ clips seem shifted against the ground truth by ({:+.1f}, {:+.1f}) HQ pixels, which "
      "lowers all full-reference scores; oasis-data pack --whole makes aligned LQ clips",
      median.x, median.y);
}

}  // namespace oasis::eval
