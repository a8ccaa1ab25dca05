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
/// A time range starts with the frame that is being displayed at the start time, and that frame's
/// timestamp is moved to the start time. Likewise, the last frame's duration is adjusted to end at
/// the end time. Adjustments below 1/20 s are not made, so that a constant frame rate stays
/// constant.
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

  /// The timestamps to which a writer must trim the audio; nullopt for the whole video. The end is
  /// exact for a time range, and for a frame range if the frame rate is constant.
  std::optional<PtsRange> pts_range() const;

  // Internal: for the library itself; may change.

  /// Selects the first frame of a time range whose start lies between two frames: the frame being
  /// displayed at that time, or the next one. Releases up to 309a23f0 (version 0.1.0) used
  /// `next_frame`, so jobs that they began must resume with it.
  enum class Start { frame_on_screen, next_frame };
  RangedReader(VideoReader& reader, const FrameRange& range, Start start);

  /// Whether the range starts one frame later than it would with `Start::frame_on_screen`.
  bool starts_late() const { return starts_late_; }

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
  /// Seconds that are added to each frame's time. Without them, a rounding error could make a frame
  /// that lies exactly on the range's start or end count as earlier.
  double rounding_;
  bool starts_late_ = false;
  bool over_ = false;
  std::int64_t index_ = 0;      ///< index of the next frame that `reader_` returns
  std::int64_t zero_pts_ = 0;   ///< timestamp of the video's first frame
  std::int64_t first_pts_ = 0;  ///< timestamp of the range's first frame
};

}  // namespace oasis::media
