#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

namespace oasis::media {

/// Whether interlaced video, whose frames hold two moments each, is made into whole pictures: one a
/// field, or the 24 a second of a film that was spread over fields (3:2 pulldown). A video may
/// switch between these and progressive frames at any point; its frame rate then varies.
enum class Deinterlace {
  off,
  automatic,  ///< where the file states it and the pictures show it
  on,         ///< where the pictures show it
};

/// What a reader does with an alpha channel. Frames whose alpha is 0.95 or more everywhere are
/// opaque, and keep their values. An alpha channel that is zero in the first, middle and last
/// frames is unused, as in screen captures, and is ignored; see also `ReaderOptions::scans_alpha`.
/// A TIFF's tag says whether its alpha is straight, premultiplied, or other data.
enum class Transparency {
  ignore,    ///< frames show the stored colours, also those under transparent pixels
  on_black,  ///< frames are composited on black
  keep,      ///< `Frame::alpha` is filled in, and transparent pixels take the surrounding colours
};

struct ReaderOptions {
  int threads = 0;  ///< for decoding; 0: as many as processors
  /// "cuda", "vaapi" or another device type of FFmpeg that decodes; files that it cannot decode go
  /// to the CPU, as all do if this is empty.
  std::string hardware;
  bool allow_hdr = false;                ///< deliver PQ and HLG values as they are, do not refuse
  Rational folder_frame_rate = {25, 1};  ///< of an image folder
  bool quiet = false;                    ///< log nothing; `warnings()` has it all the same
  int untagged_matrix = 0;  ///< as `ColorInfo::matrix`, of files that state none; 0: by their size
  Deinterlace deinterlace = Deinterlace::off;
  /// Filters of FFmpeg that upright pictures of a file go through, as the ffmpeg program takes them
  /// after `-vf`. Size, rate and colours in `VideoInfo` are then those of the result.
  std::string filter = {};
  /// All frames of a video whose resolution changes have one size: with this option the largest,
  /// which takes a pass over the packets of the file; without it, and from a pipe, the first.
  bool largest_size = false;
  /// The display aspect ratio of all frames of a file, before rotation and filters; 0: as the file
  /// states it at its start.
  Rational display_aspect = {};
  /// Applies after `filter`. A `format` filter without alpha gives the stored colours.
  Transparency transparency = Transparency::ignore;
  /// Whether an alpha channel is unused only if it is zero in every frame. If it is zero in the
  /// three sampled frames, the file or folder is then decoded up to its first visible pixel.
  bool scans_alpha = false;
  /// Internal: also deliver the frames that an edit list cuts off, if FFmpeg returns them.
  bool keeps_cut_frames = false;
};

/// Frames of a video file (whatever FFmpeg reads), of one image, or of a folder of images in
/// natural order (`2.png` before `10.png`).
///
/// Of several video streams the default one is read. Frames come in display order, upright. Their
/// times count from the start of the file, sound included, and only grow, wherever the file's own
/// clock begins or jumps. A frame that cannot be decoded is skipped, and `damaged()` says so: a
/// truncated file ends early, not with an error.
class VideoReader {
 public:
  /// Throws `Error` with `ExitCode::unreadable_input` when there is nothing to decode, or when the
  /// source is PQ or HLG and `allow_hdr` is not set.
  static std::unique_ptr<VideoReader> open(const std::filesystem::path& path,
                                           const ReaderOptions& options = {});
  virtual ~VideoReader() = default;

  virtual const VideoInfo& info() const = 0;

  /// Fills `frame` (reusing its memory) with the next frame; false at the end.
  virtual bool next(Frame& frame) = 0;

  /// The next frame in codes of 8 bits, rounded to nearest and clamped: `rgb` gets the planes
  /// `[3, info().height, info().width]`; of `frame` only the times are meaningful. False at the
  /// end.
  virtual bool next_bytes(Frame& frame, std::uint8_t* rgb);

  /// Passes over the next frame without converting it; only its times are filled in. False at the
  /// end.
  virtual bool skip(Frame& frame) = 0;

  /// True when something could not be decoded so far: the program exits with `partly_decoded`.
  bool damaged() const { return damaged_; }

  /// What a user should know (interlacing, dropped alpha, gaps, damage); each was logged once,
  /// unless the options said quiet.
  const std::vector<std::string>& warnings() const { return warnings_; }

 protected:
  /// Remembers a warning and logs it.
  void warn(const std::string& message);
  bool damaged_ = false;
  bool quiet_ = false;

 private:
  std::vector<std::string> warnings_;
};

}  // namespace oasis::media
