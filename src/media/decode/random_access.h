#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <vector>

#include "oasis/media/video_reader.h"

namespace oasis::media {

class StreamReader;
struct NativeFrame;

/// A frame at which decoding can begin.
struct KeyFrame {
  std::int64_t number = 0;  ///< the zero-based frame index in display order
  std::int64_t pts = 0;     ///< in the reader's time base
  /// The byte offset of its packet, which identifies the frame after a seek.
  std::int64_t position = 0;
};

/// A video reader with frame-accurate seeking: it yields the same frames as sequential decoding.
///
/// Containers do not store frame numbers, so decoding starts at a key frame whose number was
/// recorded in an earlier pass. Key frames are identified by byte position, because timestamps may
/// be missing or duplicated. The leading frames of an open GOP depend on the previous GOP and are
/// skipped.
class RandomAccessReader {
 public:
  /// `key_frames` are those recorded by an earlier pass over the file. Throws as
  /// `VideoReader::open` does.
  RandomAccessReader(const std::filesystem::path& path, const ReaderOptions& options,
                     std::vector<KeyFrame> key_frames = {});
  ~RandomAccessReader();

  const VideoReader& video() const { return *reader_; }
  /// See `StreamReader::met_interlacing`.
  bool met_interlacing() const;
  /// The known key frames in ascending order, at least 12 frames apart: those passed to the
  /// constructor, and those found while reading sequentially from the start.
  const std::vector<KeyFrame>& key_frames() const { return key_frames_; }

  /// The number of the frame that `next` gives.
  std::int64_t number() const { return number_; }
  /// Decodes the next frame. Returns false at the end of the video.
  bool next(Frame& frame);
  /// The same, but leaves a YUV 4:2:0 frame unconverted.
  bool next(NativeFrame& native);
  /// Positions the reader at frame `number`, by decoding forward or by seeking to a closer key
  /// frame. False if the video ends before it.
  bool go_to(std::int64_t number);

 private:
  void open();
  /// Seeks to a key frame at or before `number`; false if none can be found.
  bool seek_before(std::int64_t number);
  /// Decodes up to the next frame in `key_frames_` and adopts its number; false at the end.
  bool find_number();

  std::filesystem::path path_;
  ReaderOptions options_;
  std::vector<KeyFrame> key_frames_;
  std::unique_ptr<VideoReader> reader_;
  /// Points to `reader_` for a video file; null for an image sequence.
  StreamReader* stream_ = nullptr;
  std::int64_t number_ = 0;
  /// Whether all frames so far were read in order from the start, which makes timestamps reliable.
  bool in_sequence_ = true;
  std::int64_t last_key_position_ = -1;
};

/// Returns the last of `key_frames` at or before frame `number`, or null if there is none.
const KeyFrame* key_frame_before(const std::vector<KeyFrame>& key_frames, std::int64_t number);

}  // namespace oasis::media
