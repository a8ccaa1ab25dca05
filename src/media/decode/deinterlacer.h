#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "media/decode/field_analysis.h"
#include "media/decode/field_section.h"

namespace oasis::media {

/// Converts video to progressive frames. The input may switch between progressive, soft or hard
/// telecined, and interlaced content of either field order. Presentation times are preserved.
///
/// Frames are grouped into sections of one `FieldKind` during decoding, based on their flags and
/// one second of lookahead. A video without interlaced frames passes through without analysis.
class Deinterlacer {
 public:
  struct Settings {
    FrameFilter::Source source;
    AVRational time_base;  ///< of the output
    /// The kind assumed for interlaced frames unless the analysis clearly contradicts it.
    FieldKind usual = FieldKind::still;
    bool marked = true;  ///< only frames that are flagged as interlaced may be so
    /// Called when a section of other than progressive frames begins.
    std::function<void(FieldKind)> on_section = {};
  };

  explicit Deinterlacer(Settings settings);

  /// Takes a decoded frame and leaves it empty; null after the last one.
  void push(AVFrame* frame);

  /// The next progressive frame; false when there is none before another `push`.
  bool pull(AVFrame& frame);

  /// Whether the latest frames were telecined film.
  bool is_in_film() const { return kind_ == FieldKind::film; }

  /// Forgets the frames that were pushed.
  void restart();

 private:
  struct Evidence;

  /// Moves the times of a frame to the output's time base, and fills in those that are missing.
  void set_times(AVFrame& frame);
  bool may_be_interlaced(const AVFrame& frame) const;
  /// Whether frame `index` of `ahead_` starts a run of frames that are flagged as progressive.
  bool starts_progressive_run(std::size_t index) const;
  /// What the frames in `ahead_` show, up to the next change of flags or format.
  Evidence gather_evidence() const;
  /// The kind of the first frame in `ahead_`.
  FieldKind choose_kind() const;
  void take_first();
  void end_section();

  Settings settings_;
  std::optional<FieldAnalysis> analysis_;  ///< none before the first interlaced frame
  std::deque<AnalysedFrame> ahead_;
  std::optional<FieldSection> section_;  ///< none: frames pass through
  /// Of the frame before; none if that does not bear on the next one.
  std::optional<FieldKind> kind_;
  std::optional<bool> flagged_top_first_;  ///< of the latest frame that was flagged as interlaced
  bool order_changed_ = false;             ///< in the flags, so `usual` no longer tells it
  std::deque<FrameHandle> ready_;
  std::int64_t next_pts_ = 0;  ///< where the latest frame ends
};

}  // namespace oasis::media
