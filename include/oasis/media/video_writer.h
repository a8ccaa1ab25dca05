#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

namespace oasis {
class OutputClaim;
}

namespace oasis::media {

/// Half-open span of times in the reader's time base.
struct PtsRange {
  std::int64_t begin = 0;
  std::int64_t end = 0;
};

struct WriterOptions {
  /// `h264`, `hevc`, `hevc10`, `av1`, `vp9`, `prores`, `ffv1`, `png` or `png16`; on an NVIDIA card
  /// `h264_nvenc`, `hevc_nvenc` or `av1_nvenc` (the last two in the source's depth); for a folder
  /// also `exr`. Empty: by container and depth (`vp9` for WebM, `png` for a folder, `hevc10` for a
  /// source of more than 8 bits, `hevc` above 4096 pixels a side, else `h264`).
  std::string codec;
  int crf = -1;  ///< constant quality where the codec loses any: smaller is better; -1: a default
  bool overwrite = false;
  /// The source whose other streams (sound, subtitles, further video), chapters and tags are
  /// copied; empty, or not a media file: pictures only.
  std::filesystem::path source;
  /// Only this part of the source is written: times are shifted so that `begin` becomes 0, and
  /// copied streams and chapters are cut to it.
  std::optional<PtsRange> range;
  /// A folder to keep finished work in, so that a later writer with the same options and input can
  /// go on from it, even if this process is killed; empty: none. Left to the caller to remove. A
  /// video is then coded in parts of `part_frames` frames, each with an encoder of its own (so each
  /// starts with a key frame), and put together by `finish()` without coding again. Images stay in
  /// `PATH.part`.
  std::filesystem::path parts;
  int part_frames = 64;
  /// Number in the video of the first frame, if it is not 0: parts end where those of the whole do.
  std::int64_t first_frame = 0;
  /// What `VideoWriter::claim` has returned for the same path; null: the writer claims it.
  std::shared_ptr<OutputClaim> claim;
  /// A word of 16 letters that the finished output carries, to be known again by; empty: none.
  std::string mark = {};
  /// Options of FFmpeg's encoder, as `preset=slow:tune=film`; they go before what is set here.
  std::string encoder_options = {};
  /// The `parts` folders of other writers whose work will be joined with this one's. The writer
  /// fails as early as it can if their packets cannot share a stream with its own.
  std::vector<std::filesystem::path> peer_parts = {};
  /// Of a video's encoder. The output of x264, x265 and libvpx depends on their number.
  int threads = 4;
  /// The images of a folder are named like these files, which `Frame::pts` indexes. Empty: they are
  /// numbered.
  std::vector<std::filesystem::path> named_like = {};
};

/// Writes a video by file name (`.mp4`, `.mkv`, `.mov`, `.webm`), or PNG images into a folder (a
/// name without extension, or an existing folder), or one image (`.png`).
///
/// Everything goes to `PATH.part` and gets its name in `finish()`, so a file under the final name
/// is always complete, and what it replaces stays until then; equal frames and options give equal
/// bytes. The depth, matrix, range, sample
/// aspect and times of the input are kept.
///
/// A `.y4m` file, a named pipe and `-`, which is standard output, get uncompressed Y4M: video only,
/// at a constant frame rate, and without `codec`, `crf`, `encoder_options` or `parts`. If the
/// reader of a pipe closes it and SIGPIPE is ignored, `write` throws `Error` (`failed`).
class VideoWriter {
 public:
  /// Does what can be done before the size of the output is known: checks that `path` may be
  /// written, as `create` does, and keeps other runs away from it while the result lives. A pipe
  /// needs no claim, and gives null.
  static std::shared_ptr<OutputClaim> claim(const std::filesystem::path& path,
                                            const WriterOptions& options);

  /// `input` is the reader's `info()`: times of frames are in its time base; frames have the size
  /// `out_width` x `out_height`. Throws `Error`: `usage` for an unknown container or codec, a path
  /// that exists without `overwrite`, that is the source or holds it, that another run writes, or a
  /// folder with files of others; `failed` when it cannot be written.
  static std::unique_ptr<VideoWriter> create(const std::filesystem::path& path,
                                             const WriterOptions& options, const VideoInfo& input,
                                             int out_width, int out_height);
  /// Removes the `.part` unless `finish()` has returned (images that `WriterOptions::parts` tells
  /// to keep stay).
  virtual ~VideoWriter() = default;

  /// Leading frames that an earlier writer left complete in `WriterOptions::parts`: the first frame
  /// to write is the one after them.
  virtual std::int64_t frames_kept() const { return 0; }

  /// Appends a frame. Times must grow from frame to frame; throws `Error` (`failed`) otherwise.
  virtual void write(const Frame& frame) = 0;

  /// Flushes encoder and copied streams, closes, syncs to disk and renames. Once, after the last
  /// frame.
  virtual void finish() = 0;

  /// In the place of `finish`, when another writer is to put `WriterOptions::parts` together:
  /// completes the last of them.
  virtual void finish_parts() {}

  /// In the place of `finish`, when the work ends early: what has been written becomes
  /// `NAME.unfinished.EXT` beside the output, which players take. Empty if there is nothing to
  /// keep, or if `WriterOptions::parts` keeps it.
  virtual std::filesystem::path leave_unfinished() { return {}; }

  /// The codec in use, as `WriterOptions::codec` names it.
  virtual const std::string& codec() const = 0;

  /// What was lost (streams that the container cannot hold); each was logged once.
  const std::vector<std::string>& warnings() const { return warnings_; }

 protected:
  void warn(const std::string& message);

 private:
  std::vector<std::string> warnings_;
};

}  // namespace oasis::media
