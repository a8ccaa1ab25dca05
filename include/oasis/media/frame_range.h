#pragma once

#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <optional>
#include <string>

#include "oasis/media/frame.h"
#include "oasis/media/video_reader.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

struct YuvImage;

/// A part of a video: frames `[first_frame, end_frame)` counted from 0, or frames shown at times
/// `[first_second, end_second)` counted from the first frame. The default is the whole video.
struct FrameRange {
  std::int64_t first_frame = 0;
  std::int64_t end_frame = std::numeric_limits<std::int64_t>::max();
  double first_second = 0;
  double end_second = std::numeric_limits<double>::infinity();

  bool operator==(const FrameRange&) const = default;
};

/// Parses a range of frame numbers: "A:B", "A:" or ":B". Throws `oasis::Error` (usage).
FrameRange parse_frame_range(const std::string& text);

/// Parses a time range: "A-B", "A-" or "-B", with times as seconds, M:S or H:M:S, fractions
/// allowed. Throws `oasis::Error` (usage).
FrameRange parse_time_range(const std::string& text);

/// Reads only those frames of a `VideoReader` that lie in a `FrameRange`.
///
/// A time range starts with the frame displayed at its start time. The first frame's timestamp and
/// the last frame's duration are adjusted to match the range. Adjustments below 1/20 s are skipped,
/// to keep a constant frame rate constant.
class RangedReader {
 public:
  /// Skips to the first frame of the range. Throws `oasis::Error` (unreadable_input) if the range
  /// has no frame. `reader` must outlive this object.
  RangedReader(VideoReader& reader, const FrameRange& range);

  /// The first frame of the range. Only valid until `next` has returned that frame.
  const Frame& first() const { return ahead_.empty() ? spare_ : ahead_.front().frame; }

  /// Fills `frame` with the next frame; false at the end.
  bool next(Frame& frame);

  /// The number of frames in the range, based on the reader's estimate; 0 if unknown.
  std::int64_t expected_frames() const;

  /// The range's start and end timestamps, for trimming the audio; nullopt if the range is the
  /// whole video. The end is exact, unless the range is given in frames and the frame rate varies.
  std::optional<PtsRange> pts_range() const;

  // Internal: for the library itself; may change.

  /// Which frame comes first if a time range starts between two frames: the one still displayed, or
  /// the next one. `next_frame` exists to resume jobs begun by old releases (up to version 0.1.0,
  /// commit 309a23f0).
  enum class Start { frame_on_screen, next_frame };
  RangedReader(VideoReader& reader, const FrameRange& range, Start start);

  /// The frame that `next` returned last, as the decoder's YUV planes before conversion to RGB.
  /// Null if the reader does not provide them (see `StreamReader::last_yuv`).
  const YuvImage* last_yuv() const { return yuv_.get(); }

 private:
  struct Decoded {
    Frame frame;
    std::shared_ptr<const YuvImage> yuv = {};
  };

  bool is_timed() const;
  bool in_range(std::int64_t frame, double seconds) const;
  double seconds_of(std::int64_t pts) const;
  bool decode(Decoded& decoded);
  /// Appends `decoded` to `ahead_` if it is in the range, and otherwise ends the range. `exists` is
  /// false at the end of the video, where there is no frame to append.
  void accept(Decoded&& decoded, bool exists);
  /// Returns the timestamp at which the video's last frame stops being displayed.
  std::int64_t end_of_video(const Frame& last) const;

  VideoReader& reader_;
  FrameRange range_;
  std::deque<Decoded> ahead_;  ///< frames that are decoded but not yet returned
  Frame spare_;                ///< a buffer that is reused for the next frame
  std::shared_ptr<const YuvImage> yuv_;
  /// A tolerance in seconds, added to frame times so that rounding cannot move a frame on a range
  /// boundary to before that boundary.
  double rounding_;
  bool over_ = false;
  std::int64_t index_ = 0;      ///< index of the next frame that `reader_` returns
  std::int64_t zero_pts_ = 0;   ///< timestamp of the video's first frame
  std::int64_t first_pts_ = 0;  ///< timestamp of the range's first frame
};

}  // namespace oasis::media
