#include "eval/alignment.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <opencv2/imgproc.hpp>
#include <opencv2/video/tracking.hpp>
#include <optional>

#include "eval/clip_evaluation.h"
#include "eval/frame_match.h"
#include "eval/frame_stream.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

using FrameIndices = std::vector<std::int64_t>;

/// Frames from the first two seconds, since a clip may begin with black.
const FrameIndices kProbes = {0, 4, 12, 24, 48};
constexpr std::int64_t kMaxOffset = 64, kComparedFrames = 49;
constexpr double kClearlyBetter = 1.26;  ///< a ratio of squared errors, 1 dB

/// Returns the grey frames at `indices`, as far as the clip has them, each passed through `reduce`.
/// They are first resized to `size`, unless it is empty.
std::vector<cv::Mat> probe_frames(
    const std::filesystem::path& clip, const FrameIndices& indices = kProbes, cv::Size size = {},
    const std::function<cv::Mat(const cv::Mat&)>& reduce = &cv::Mat::clone) {
  std::vector<cv::Mat> frames;
  try {
    FrameStream stream(clip, {.frames = {}, .places = indices});
    while (const auto frame = stream.next()) {
      const at::Tensor grey = to_unit_range(*frame).mean(0).contiguous();
      cv::Mat image(static_cast<int>(grey.size(0)), static_cast<int>(grey.size(1)), CV_32F,
                    grey.data_ptr());
      if (!size.empty() && size != image.size()) {
        cv::resize(image.clone(), image, size, 0, 0, cv::INTER_CUBIC);
      }
      frames.push_back(reduce(image));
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

/// Returns thumbnails of a frame's top left and of its centre as two rows. Brightness and contrast
/// are normalised, or a darker output would fit another moment of a fade.
cv::Mat crop_thumbnails(const cv::Mat& frame, cv::Size crop) {
  cv::Mat rows, small;
  for (const cv::Rect& part : {cv::Rect({}, crop), centre_of(frame.size(), crop)}) {
    cv::resize(frame(part), small, {96, 64}, 0, 0, cv::INTER_AREA);
    cv::Scalar mean, deviation;
    cv::meanStdDev(small, mean, deviation);
    rows.push_back(cv::Mat((small.reshape(1, 1) - mean) / (deviation[0] + 0.01)));
  }
  return rows;
}

/// Returns the offset between two clips' `crop_thumbnails`, or 0 if none fits clearly better.
std::int64_t best_offset(const std::vector<cv::Mat>& outputs,
                         const std::vector<cv::Mat>& references) {
  const auto error = [&](std::size_t output, std::size_t reference) {
    const cv::Mat& a = outputs[std::min(output, outputs.size() - 1)];
    const cv::Mat& b = references[std::min(reference, references.size() - 1)];
    constexpr double rounding = 0.1;
    return rounding + std::min(cv::norm(a.row(0), b.row(0), cv::NORM_L2SQR),
                               cv::norm(a.row(1), b.row(1), cv::NORM_L2SQR));
  };
  const auto overlap = [&](std::int64_t output, std::int64_t reference) {
    return std::min(
        {std::ssize(outputs) - output, std::ssize(references) - reference, kComparedFrames});
  };
  std::int64_t best = 0;
  double best_ratio = 1;
  for (std::int64_t offset = -kMaxOffset; offset <= kMaxOffset; ++offset) {
    const std::int64_t output = std::max<std::int64_t>(offset, 0), reference = output - offset;
    if (overlap(output, reference) <= overlap(0, 0) / 2) continue;
    // Both frames must prefer their new partner. In a still scene, one clip's cleanest frames fit
    // all frames of the other best.
    double shifted = 0, of_outputs = 0, of_references = 0;
    for (std::int64_t i = 0; i < overlap(output, reference); ++i) {
      shifted += error(output + i, reference + i);
      of_outputs += error(output + i, output + i);
      of_references += error(reference + i, reference + i);
    }
    const double ratio = std::min(of_outputs, of_references) / shifted;
    if (ratio > best_ratio) best = offset;
    best_ratio = std::max(best_ratio, ratio);
  }
  log::debug("an offset of {} frames divides the error by {:.3f}", best, best_ratio);
  return best_ratio > kClearlyBetter ? best : 0;
}

bool other_crop_fits_better(const std::vector<cv::Mat>& outputs,
                            const std::vector<cv::Mat>& references, bool centred) {
  double at_corner = 0, at_centre = 0;
  for (std::size_t i = 0; i < std::min(outputs.size(), references.size()); ++i) {
    const cv::Mat &a = outputs[i], &b = references[i];
    const cv::Rect corner = cv::Rect({}, a.size()) & cv::Rect({}, b.size());
    // Flat frames differ by less than one code value, which says nothing about their position.
    const double rounding = corner.area() / (255.0 * 255.0);
    at_corner += rounding + cv::norm(a(corner), b(corner), cv::NORM_L2SQR);
    at_centre += rounding + cv::norm(a(centre_of(a.size(), corner.size())),
                                     b(centre_of(b.size(), corner.size())), cv::NORM_L2SQR);
  }
  return centred ? kClearlyBetter * at_corner < at_centre : kClearlyBetter * at_centre < at_corner;
}

/// The largest centred part of `frame` that has the aspect ratio of `other`.
cv::Mat with_aspect_of(const cv::Mat& frame, const cv::Mat& other) {
  const double aspect = other.size().aspectRatio();
  return frame(centre_of(frame.size(), {std::clamp(cvRound(frame.rows * aspect), 1, frame.cols),
                                        std::clamp(cvRound(frame.cols / aspect), 1, frame.rows)}));
}

/// The squared errors between thumbnails of two clips, for each way to bring them to one size.
struct FitErrors {
  double resized = 0, at_corner = 0, at_centre = 0;
  double output_cut = 0, reference_cut = 0;  ///< cropped to the other's aspect ratio, then resized

  double cropped() const { return std::min(at_corner, at_centre); }
};

FitErrors fit_errors(const std::vector<cv::Mat>& outputs, const std::vector<cv::Mat>& references) {
  const auto resized = [](const cv::Mat& a, const cv::Mat& b) {
    return cv::norm(crop_thumbnails(a, a.size()).row(0), crop_thumbnails(b, b.size()).row(0),
                    cv::NORM_L2SQR);
  };
  FitErrors errors;
  for (std::size_t i = 0; i < std::min(outputs.size(), references.size()); ++i) {
    const cv::Mat &a = outputs[i], &b = references[i];
    const cv::Size common(std::min(a.cols, b.cols), std::min(a.rows, b.rows));
    const cv::Mat of_crops = crop_thumbnails(a, common) - crop_thumbnails(b, common);
    errors.at_corner += cv::norm(of_crops.row(0), cv::NORM_L2SQR);
    errors.at_centre += cv::norm(of_crops.row(1), cv::NORM_L2SQR);
    errors.resized += resized(a, b);
    errors.output_cut += resized(with_aspect_of(a, b), b);
    errors.reference_cut += resized(a, with_aspect_of(b, a));
  }
  return errors;
}

bool is_much_less(double error, double other) {
  constexpr double rounding = 1, much_better = 3;
  return much_better * (error + rounding) < other;
}

/// Says how to crop if that fits much better than resizing. Otherwise returns an empty string.
std::string crop_advice(const FitErrors& errors, const SettingNames& names) {
  const double cropped = errors.cropped();
  const double cut = std::min(errors.output_cut, errors.reference_cut);
  if (is_much_less(cropped, errors.resized) && !is_much_less(cut, cropped)) {
    return errors.at_centre <= errors.at_corner ? names.centre : names.crop;
  }
  if (!is_much_less(cut, errors.resized)) return {};
  return errors.output_cut < errors.reference_cut
             ? "first crop the output to the aspect ratio of the reference"
             : "first crop the reference to the aspect ratio of the output";
}

}  // namespace

BetterFit find_better_fit(const ClipPair& pair, const EvaluationOptions& options,
                          const ClipResult& scored, model::Size output_size) try {
  const auto a = FrameStream(pair.output, {}).info(), b = FrameStream(pair.reference, {}).info();
  const cv::Size size(static_cast<int>(output_size.width), static_cast<int>(output_size.height));
  const bool crops = options.protocol.align != Align::resize;
  FrameMatch match;
  if (may_pair_by_number(pair)) match = match_frames(pair, stream_options(options));
  for (FrameIndices* indices : {&match.output, &match.reference}) {
    if (indices->empty()) indices->push_back(options.frames.first_frame);
    while (std::ssize(*indices) < kMaxOffset + kComparedFrames)
      indices->push_back(indices->back() + 1);
    indices->resize(kMaxOffset + kComparedFrames);
  }
  BetterFit fit;
  // Headers can be wrong, so equal lengths must also agree with the number of scored frames.
  const auto stated =
      std::min(a.frame_count, options.frames.end_frame) - options.frames.first_frame;
  if (a.frame_count != b.frame_count || stated != scored.frames) {
    const auto reduce = [&](const cv::Mat& frame) {
      const cv::Rect whole({}, frame.size()), crop(0, 0, scored.width, scored.height);
      return crop_thumbnails(frame, (crops ? crop & whole : whole).size());
    };
    fit.offset = best_offset(probe_frames(pair.output, match.output, size, reduce),
                             probe_frames(pair.reference, match.reference, {}, reduce));
  }
  const auto probe = [](const auto& clip, const FrameIndices& indices, std::int64_t offset,
                        cv::Size resized = {}) {
    FrameIndices chosen = kProbes;
    for (std::int64_t& index : chosen) index = indices[index + offset];
    return probe_frames(clip, chosen, resized);
  };
  if (size == cv::Size(b.width, b.height)) return fit;
  auto outputs = probe(pair.output, match.output, 0, size);
  auto references = probe(pair.reference, match.reference, 0);
  FitErrors errors = fit_errors(outputs, references);
  const double scale = std::sqrt(1.0 * size.width * size.height / b.width / b.height);
  if (crops && is_much_less(errors.resized, errors.cropped())) return {.scale = scale};
  if (fit.offset > 0) outputs = probe(pair.output, match.output, fit.offset, size);
  if (fit.offset < 0) references = probe(pair.reference, match.reference, -fit.offset);
  if (fit.offset != 0) errors = fit_errors(outputs, references);
  if (!crops) {
    fit.crop_advice = crop_advice(errors, options.names);
  } else if (other_crop_fits_better(outputs, references, options.protocol.centred)) {
    // A slightly resized clip fits the centre better than the corner, but resizing fits it best.
    fit.other_crop = errors.cropped() <= errors.resized;
    if (!fit.other_crop) fit.scale = scale;
  }
  return fit;
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;
  return {};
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
