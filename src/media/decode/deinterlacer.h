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
    AVRational time_base;  ///< the time base of the output frames
    /// The field structure assumed for interlaced frames unless the analysis clearly contradicts
    /// it.
    FieldKind usual = FieldKind::still;
    bool marked = true;  ///< if true, frames without the interlaced flag count as progressive
    /// Called when an interlaced or telecined section begins.
    std::function<void(FieldKind)> on_section = {};
  };

  explicit Deinterlacer(Settings settings);

  /// Takes ownership of a decoded frame's data. Pass null after the last frame to flush.
  void push(AVFrame* frame);

  /// Gets the next progressive frame. Returns false if another `push` is needed first.
  bool pull(AVFrame& frame);

  /// Whether the latest frames were telecined film.
  bool is_in_film() const { return kind_ == FieldKind::film; }

  /// Whether all frames so far have passed through unchanged.
  bool is_idle() const { return !analysis_; }

  /// Discards all buffered frames.
  void restart();

 private:
  struct Evidence;

  /// Rescales a frame's timestamp and duration to the output time base, and fills in missing ones.
  void set_times(AVFrame& frame);
  bool may_be_interlaced(const AVFrame& frame) const;
  /// Whether frame `index` of `ahead_` starts a run of frames that are flagged as progressive.
  bool starts_progressive_run(std::size_t index) const;
  /// Collects field statistics of the frames in `ahead_`, up to the next change of flags or format.
  Evidence gather_evidence() const;
  /// Classifies the first frame in `ahead_`.
  FieldKind choose_kind() const;
  void take_first();
  void end_section();

  Settings settings_;
  std::optional<FieldAnalysis> analysis_;  ///< created at the first interlaced frame
  std::deque<AnalysedFrame> ahead_;
  std::optional<FieldSection> section_;  ///< empty while frames pass through unchanged
  /// The classification of the previous frame; empty if it says nothing about the next frame.
  std::optional<FieldKind> kind_;
  /// The field order flag of the latest frame that was flagged as interlaced.
  std::optional<bool> flagged_top_first_;
  /// Whether the flagged field order has changed, which makes the order in `settings_.usual`
  /// unreliable.
  bool order_changed_ = false;
  std::deque<FrameHandle> ready_;
  std::int64_t next_pts_ = 0;  ///< the end timestamp of the latest frame
};

}  // namespace oasis::media
