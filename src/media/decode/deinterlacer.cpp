#include "media/decode/deinterlacer.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "media/av_versions.h"

namespace oasis::media {
namespace {

constexpr std::size_t kLookAhead = 25;
/// 3:2 pulldown repeats its pattern after this many frames.
constexpr std::size_t kCycle = 5;
/// The `idet` threshold for repeated fields, low enough to find them in noisy video. False
/// positives are harmless because they do not follow the pulldown cycle.
constexpr double kSensitiveRepeatRatio = 1.3;

bool is_top_first(const AVFrame& frame) {
#if LIBAVUTIL_VERSION_INT >= AV_VERSION_INT(58, 7, 100)
  return (frame.flags & AV_FRAME_FLAG_TOP_FIELD_FIRST) != 0;
#else
  return frame.top_field_first != 0;
#endif
}

/// Whether two frames can go through one filter graph.
bool have_one_format(const AVFrame& a, const AVFrame& b) {
  return std::tie(a.format, a.width, a.height, a.colorspace, a.color_range) ==
         std::tie(b.format, b.width, b.height, b.colorspace, b.color_range);
}

bool is_field_order(FieldKind kind) {
  return kind == FieldKind::top_first || kind == FieldKind::bottom_first;
}

}  // namespace

struct Deinterlacer::Evidence {
  int frames = 0, whole = 0, top_first = 0, bottom_first = 0;
  int pulldown_steps = 0;  ///< the number of frames that last 1/30 s
  /// The number of frames that repeat the same field as the frame one cycle earlier.
  int cyclic_repeats = 0;
  /// Whether one of the first three frames repeats a field, as is always the case in pulldown.
  bool repeats_soon = false;

  int combed() const { return top_first + bottom_first; }
  int in_one_order() const { return std::max(top_first, bottom_first); }
  FieldKind order() const {
    return top_first >= bottom_first ? FieldKind::top_first : FieldKind::bottom_first;
  }
  bool suffices() const { return frames >= 2 * static_cast<int>(kCycle); }
  bool allows_film() const { return frames < 3 || 2 * pulldown_steps >= frames; }

  /// Whether the frames look telecined: 3:2 pulldown repeats a field in two of every five frames.
  bool shows_film() const {
    const int compared = frames - static_cast<int>(kCycle);
    return suffices() && allows_film() && combed() > 0 && 10 * cyclic_repeats >= 3 * compared &&
           10 * cyclic_repeats <= 6 * compared;
  }
  bool shows_video() const {
    return suffices() && 5 * in_one_order() >= 4 * frames && cyclic_repeats == 0 && !repeats_soon;
  }
  bool shows_progressive() const { return suffices() && combed() == 0 && 5 * whole >= 4 * frames; }
  bool shows_combing() const { return in_one_order() >= 4 && 5 * in_one_order() >= 2 * frames; }
};

Deinterlacer::Deinterlacer(Settings settings) : settings_(std::move(settings)) {}

void Deinterlacer::set_times(AVFrame& av_frame) {
  const AVRational from = settings_.source.time_base, to = settings_.time_base;
  const std::int64_t stated = av_frame.best_effort_timestamp;
  const std::int64_t duration = duration_of(av_frame) > 0
                                    ? av_rescale_q(duration_of(av_frame), from, to)
                                    : av_rescale_q(1, av_inv_q(settings_.source.frame_rate), to);
  av_frame.pts = stated == AV_NOPTS_VALUE ? next_pts_ : av_rescale_q(stated, from, to);
  av_frame.best_effort_timestamp = av_frame.pts;
  set_duration(av_frame, duration);
  next_pts_ = av_frame.pts + duration;
}

bool Deinterlacer::may_be_interlaced(const AVFrame& av_frame) const {
  return av_frame.repeat_pict == 0 && (!settings_.marked || is_interlaced(av_frame));
}

void Deinterlacer::push(AVFrame* av_frame) {
  FrameHandle frame;
  if (av_frame != nullptr) {
    frame = new_frame();
    av_frame_move_ref(frame.get(), av_frame);
    set_times(*frame);
    if (!analysis_ && !may_be_interlaced(*frame)) {
      ready_.push_back(std::move(frame));
      return;
    }
    if (!analysis_) analysis_.emplace(settings_.source, kSensitiveRepeatRatio);
  }
  if (analysis_) analysis_->push(std::move(frame), ahead_);
  while (ahead_.size() >= (av_frame != nullptr ? kLookAhead : 1)) take_first();
}

bool Deinterlacer::pull(AVFrame& av_frame) {
  if (ready_.empty()) return false;
  av_frame_unref(&av_frame);
  av_frame_move_ref(&av_frame, ready_.front().get());
  ready_.pop_front();
  return true;
}

void Deinterlacer::restart() {
  analysis_.reset();
  ahead_.clear();
  section_.reset();
  kind_.reset();
  ready_.clear();
}

// Some encoders flag the uncombed frames within hard pulldown as progressive. Such frames must not
// count as a progressive run, so a whole cycle is checked.
bool Deinterlacer::starts_progressive_run(std::size_t index) const {
  for (std::size_t i = index; i < std::min(index + kCycle, ahead_.size()); ++i) {
    if (ahead_[i].frame->repeat_pict != 0) return true;
    if (may_be_interlaced(*ahead_[i].frame)) return false;
  }
  return true;
}

Deinterlacer::Evidence Deinterlacer::gather_evidence() const {
  Evidence seen;
  const AVFrame& first = *ahead_.front().frame;
  for (std::size_t i = 0; i < ahead_.size(); ++i) {
    const AnalysedFrame& frame = ahead_[i];
    const AVFrame& av_frame = *frame.frame;
    const bool other_order = is_interlaced(first) && is_interlaced(av_frame) &&
                             is_top_first(first) != is_top_first(av_frame);
    if (other_order || starts_progressive_run(i) || !have_one_format(first, av_frame)) break;
    ++seen.frames;
    seen.whole += frame.fields == FieldKind::whole;
    seen.top_first += frame.fields == FieldKind::top_first;
    seen.bottom_first += frame.fields == FieldKind::bottom_first;
    const std::int64_t step =
        i + 1 < ahead_.size() ? ahead_[i + 1].frame->pts - av_frame.pts : duration_of(av_frame);
    seen.pulldown_steps +=
        is_pulldown_step(static_cast<double>(step) * av_q2d(settings_.time_base));
    if (frame.repeated == 'n') continue;
    seen.repeats_soon |= i < 3;
    seen.cyclic_repeats += i >= kCycle && ahead_[i - kCycle].repeated == frame.repeated;
  }
  return seen;
}

// A section ends only on clear evidence, and only at a frame that itself has the new `FieldKind`.
FieldKind Deinterlacer::choose_kind() const {
  const AnalysedFrame& first = ahead_.front();
  const Evidence seen = gather_evidence();
  const FieldKind usual = settings_.usual;
  const bool in_progressive = kind_.value_or(usual) == FieldKind::whole;
  if (first.fields == FieldKind::whole && (in_progressive || seen.shows_progressive())) {
    return FieldKind::whole;
  }
  if (usual == FieldKind::whole &&
      (in_progressive ? !first.combed() || !(seen.shows_combing() || seen.shows_film())
                      : seen.combed() == 0)) {
    return FieldKind::whole;
  }
  if (seen.shows_film() && (seen.repeats_soon || !kind_)) return FieldKind::film;
  if (seen.shows_video() && (first.fields == seen.order() || !kind_)) return seen.order();
  const FieldKind likely = kind_ && !in_progressive ? *kind_ : usual;
  if (likely == FieldKind::film && seen.allows_film()) return likely;
  if (is_field_order(likely) && (likely == kind_ || !order_changed_)) return likely;
  if (seen.shows_combing()) return seen.order();
  return flagged_top_first_.value_or(true) ? FieldKind::top_first : FieldKind::bottom_first;
}

void Deinterlacer::take_first() {
  AVFrame& av_frame = *ahead_.front().frame;
  if (is_interlaced(av_frame)) {
    if (flagged_top_first_ && *flagged_top_first_ != is_top_first(av_frame)) {
      order_changed_ = true;
      kind_.reset();
    }
    flagged_top_first_ = is_top_first(av_frame);
  }
  const bool progressive = section_ ? starts_progressive_run(0) : !may_be_interlaced(av_frame);
  const FieldKind kind = progressive ? FieldKind::whole : choose_kind();
  kind_ = progressive ? std::nullopt : std::optional(kind);
  if (section_ && section_->kind() != kind) end_section();
  if (kind == FieldKind::whole) {
    ready_.push_back(std::move(ahead_.front().frame));
    ahead_.pop_front();
    return;
  }
  if (!section_) {
    FrameFilter::Source source = settings_.source;
    source.time_base = settings_.time_base;
    section_.emplace(kind, settings_.marked, source, av_frame);
    if (settings_.on_section) settings_.on_section(kind);
  }
  const AVFrame* next = ahead_.size() > 1 ? ahead_[1].frame.get() : nullptr;
  const std::int64_t step = next != nullptr ? next->pts - av_frame.pts : 0;
  // Prefer the timestamp step to the frame's duration: containers state one duration for all
  // frames, which may be that of another section.
  const double seconds = static_cast<double>(step) * av_q2d(settings_.time_base);
  constexpr double kLongestFrame = 0.05;
  const bool gap = step <= 0 || (seconds > kLongestFrame && 2 * step > 3 * duration_of(av_frame));
  // The cadence of pulldown starts again after a gap.
  const bool last =
      next == nullptr || !have_one_format(av_frame, *next) || (gap && kind == FieldKind::film);
  section_->push(&av_frame, gap ? duration_of(av_frame) : step, ready_);
  ahead_.pop_front();
  if (last) end_section();
}

void Deinterlacer::end_section() {
  section_->push(nullptr, 0, ready_);
  section_.reset();
}

}  // namespace oasis::media
