#pragma once

#include <deque>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "media/image/exr_image.h"
#include "media/image/source_profiles.h"
#include "media/part_path.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// What images under a name are coded as, in words of `WriterOptions::codec`, or `jpeg`. Throws
/// `Error` (`usage`) for a codec or encoder options that do not fit.
std::string image_codec(const std::filesystem::path& path, const WriterOptions& options);

/// Writes frames as `000001.png`, `000002.png`, ... or under `WriterOptions::named_like` into a
/// folder (`.exr` with that codec), or a single one as one file, PNG or JPEG.
class ImageWriter final : public VideoWriter {
 public:
  ImageWriter(const std::filesystem::path& path, const WriterOptions& options,
              const VideoInfo& input, int width, int height);

  void write(const Frame& frame) override;
  void finish() override;
  void finish_parts() override { wait_for_images(0); }
  std::int64_t frames_kept() const override { return kept_; }
  const std::string& codec() const override { return codec_; }

 private:
  void take_up_images(const WriterOptions& options, const VideoInfo& input);
  /// `index` counts the frames from 0, or the files of `named_like_` if there are any.
  std::filesystem::path image_path(std::size_t index) const;
  /// Waits until at most `pending` images are unfinished, and rethrows their errors.
  void wait_for_images(std::size_t pending);

  std::string codec_;
  std::optional<ExrImages> exr_;
  bool single_;
  PartPath part_;
  int bit_depth_;
  ColorInfo color_;
  Rational sample_aspect_;
  SourceProfiles profiles_;
  std::vector<std::filesystem::path> named_like_;
  int crf_;
  int width_, height_;
  int count_ = 0;
  int kept_ = 0;
  std::size_t threads_;
  /// PNG files that are being written, oldest first. They end before `part_` is destroyed.
  std::deque<std::future<void>> pending_;
};

}  // namespace oasis::media
