#include "media/decode/field_section.h"

#include <cmath>
#include <string>
#include <utility>

#include "media/av_versions.h"
#include "media/color/picture_kind.h"
#include "media/decode/field_kind.h"

namespace oasis::media {
namespace {

/// Returns `source` with one tick per frame, because the filters get frame numbers as timestamps.
FrameFilter::Source counting_frames(FrameFilter::Source source, FieldKind kind) {
  if (kind == FieldKind::film) source.frame_rate = {30000, 1001};
  source.time_base = av_inv_q(source.frame_rate);
  return source;
}

std::string section_filters(FieldKind kind, bool marked, const AVFrame& first) {
  // fieldmatch outputs YUV. Convert RGB sources back, because the video keeps the source's colour
  // tags.
  const bool back_to_rgb = kind == FieldKind::film && is_rgb(descriptor_of(first));
  return field_filters(kind, marked) + (back_to_rgb ? ",format=gbrp" : "");
}

}  // namespace

FieldSection::FieldSection(FieldKind kind, bool marked, const FrameFilter::Source& source,
                           const AVFrame& first)
    : kind_(kind),
      marked_(marked),
      time_base_(source.time_base),
      filter_(section_filters(kind, marked, first), counting_frames(source, kind)) {}

void FieldSection::push(AVFrame* frame, std::int64_t duration, std::deque<FrameHandle>& out) {
  if (frame != nullptr) {
    shown_.push_back({frame->best_effort_timestamp, duration, !marked_ || is_interlaced(*frame)});
    frame->best_effort_timestamp = taken_++;
  }
  filter_.push(frame);
  for (FrameHandle made = new_frame(); filter_.pull(*made); made = new_frame()) {
    if (kind_ == FieldKind::film) {
      time_film_frame(*made);
    } else if (!time_field(*made)) {
      continue;
    }
    made->best_effort_timestamp = made->pts;
    out.push_back(std::move(made));
  }
}

FieldSection::Shown FieldSection::source_frame(std::int64_t number) {
  for (; first_ < number && shown_.size() > 1; ++first_) shown_.pop_front();
  return shown_.front();
}

void FieldSection::time_film_frame(AVFrame& frame) {
  // Four frames of film take the time of five frames of video.
  const Shown source = source_frame(made_ * 5 / 4);
  const double due =
      static_cast<double>(source.pts) + static_cast<double>(source.duration * (made_ * 5 % 4)) / 4;
  // Frames stay evenly spaced while the source differs only by the rounding of its container.
  constexpr double kRounding = 0.002;
  const double tick = av_q2d(time_base_), step = 1001.0 / 24000 / tick;
  const double elapsed = static_cast<double>(made_) * step;
  if (made_ == 0 || std::abs(film_start_ + elapsed - due) * tick > kRounding) {
    film_start_ = due - elapsed;
  }
  frame.pts = std::llround(film_start_ + elapsed);
  set_duration(frame, std::llround(step));
  ++made_;
}

bool FieldSection::time_field(AVFrame& frame) {
  const std::int64_t number = frame.pts / 2;  // bwdif halves the time base
  const bool second = number == std::exchange(last_number_, number);
  const Shown source = source_frame(number);
  const std::int64_t half = source.split ? source.duration / 2 : 0;
  frame.pts = source.pts + (second ? half : 0);
  set_duration(frame, second || half == 0 ? source.duration - half : half);
  return !second || half > 0;
}

}  // namespace oasis::media
