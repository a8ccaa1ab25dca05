#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oasis/media/frame_range.h"
#include "oasis/media/video_reader.h"

namespace oasis::eval {

/// How a clip is read.
struct StreamOptions {
  media::FrameRange frames;  ///< counted from 0
  int threads = 1;           ///< for decoding and conversion
  bool take_bt601 = false;   ///< for files without a matrix
  /// Only these frames of the clip, counted from 0 and rising; empty: all of `frames`.
  std::vector<std::int64_t> places = {};
  int pair_matrix = 0;  ///< for files without a matrix, before `take_bt601`; 0: none
};

/// The frames of a clip as tensors; while one is used the next is decoded.
class FrameStream {
 public:
  /// Throws `oasis::Error` (unreadable_input) as `media::VideoReader::open` does.
  FrameStream(const std::filesystem::path& path, const StreamOptions& options);
  FrameStream(FrameStream&&) = delete;  // its thread knows where it lies

  const media::VideoInfo& info() const { return reader_->info(); }

  /// Sets `StreamOptions::places` before the first frame is taken, and skips to that frame.
  void choose(std::vector<std::int64_t> places);

  /// The next frame `[3, H, W]`, RGB: uint8 of sources of 8 bits, else float32 in [0, 1]. Nothing
  /// at the end. Throws `oasis::Error` (unreadable_input) where the clip is damaged.
  std::optional<at::Tensor> next();

 private:
  std::optional<at::Tensor> read();
  void skip_unwanted();
  std::int64_t next_place() const;

  std::filesystem::path path_;
  std::unique_ptr<media::VideoReader> reader_;
  StreamOptions options_;
  std::int64_t index_ = 0;  ///< of the reader's next frame
  std::size_t taken_ = 0;
  std::future<std::optional<at::Tensor>> ahead_;
};

/// Exactly how many frames of a clip lie in the range, by decoding them. Throws `oasis::Error`
/// (unreadable_input) for a damaged one.
std::int64_t count_frames(const std::filesystem::path& path, const StreamOptions& options);

// Frames `[..., H, W]` of either form as one of them:
at::Tensor to_unit_range(const at::Tensor& frames);   ///< float32 in [0, 1]
at::Tensor to_code_values(const at::Tensor& frames);  ///< 0 to 255, not rounded
at::Tensor to_bytes(const at::Tensor& frames);        ///< uint8

/// A view of a frame without `border` pixels on each side. Throws `oasis::Error` if none are left.
at::Tensor crop_border(const at::Tensor& frame, std::int64_t border);

/// A frame of either form resized to `height` x `width`: bicubic (a = -0.75) where it grows, the
/// mean of the covered pixels where it shrinks.
at::Tensor resize_frame(const at::Tensor& frame, std::int64_t height, std::int64_t width);

}  // namespace oasis::eval
