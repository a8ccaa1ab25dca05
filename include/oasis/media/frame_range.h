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
/// `[first_second, end_second)` counted from the first frame. All of it unless set.
struct FrameRange {
  std::int64_t first_frame = 0;
  std::int64_t end_frame = std::numeric_limits<std::int64_t>::max();
  double first_second = 0;
  double end_second = std::numeric_limits<double>::infinity();

  bool operator==(const FrameRange&) const = default;
};

/// "A:B", "A:" or ":B". Throws `oasis::Error` (usage).
FrameRange parse_frame_range(const std::string& text);

/// "A-B", "A-" or "-B" with times as seconds, M:S or H:M:S, fractions allowed. Throws
/// `oasis::Error` (usage).
FrameRange parse_time_range(const std::string& text);

/// The frames of a reader that lie in a range.
///
/// A frame is on screen until the next one. A range of times starts with the frame that is on
/// screen then, with its timestamp moved there, and its last frame lasts until its end. Less than
/// 1/20 s of a frame is not cut off or added, so that a constant frame rate stays constant.
class RangedReader {
 public:
  /// Skips to the first frame. Throws `oasis::Error` (unreadable_input) if there is none. The
  /// reader must outlive this.
  RangedReader(VideoReader& reader, const FrameRange& range);

  /// The first frame, until `next` has given it.
  const Frame& first() const { return ahead_.empty() ? spare_ : ahead_.front().frame; }

  /// Fills `frame` with the next frame; false at the end.
  bool next(Frame& frame);

  /// Frames there will be, by the reader's estimate; 0 if not known.
  std::int64_t expected_frames() const;

  /// What a writer must know to cut sound to the part; nothing for the whole. The end is exact for
  /// times, and for frames when the frame rate is constant.
  std::optional<PtsRange> pts_range() const;

  // Internal: for the library itself; may change.

  /// Releases up to 309a23f0 started at the next frame, and so must the jobs that they began.
  enum class Start { frame_on_screen, next_frame };
  RangedReader(VideoReader& reader, const FrameRange& range, Start start);

  /// Whether `Start::next_frame` has left out a frame.
  bool starts_late() const { return starts_late_; }

  /// `StreamReader::last_yuv` of the frame that `next` gave last; null if it has none.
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
  /// Appends the next frame to `ahead_` if it is in the range, and otherwise ends the range.
  void accept(Decoded&& decoded, bool exists);
  /// Until when the video's last frame is on screen.
  std::int64_t end_of_video(const Frame& last) const;

  VideoReader& reader_;
  FrameRange range_;
  std::deque<Decoded> ahead_;  ///< decoded, and not yet given
  Frame spare_;                ///< memory for the next frame
  std::shared_ptr<const YuvImage> yuv_;
  double rounding_;  ///< seconds, so that a frame exactly at a bound does not fall before it
  bool starts_late_ = false;
  bool over_ = false;
  std::int64_t index_ = 0;      ///< of the next frame the reader gives
  std::int64_t zero_pts_ = 0;   ///< time of the video's first frame
  std::int64_t first_pts_ = 0;  ///< time of the range's first frame
};

}  // namespace oasis::media
