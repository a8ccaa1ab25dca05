#pragma once

#include <filesystem>
#include <optional>
#include <vector>

#include "media/image/alpha.h"
#include "oasis/media/video_reader.h"

namespace oasis::media {

/// The images of a folder as a video of constant rate; the time base is one frame.
class ImageFolderReader final : public VideoReader {
 public:
  ImageFolderReader(const std::filesystem::path& folder, const ReaderOptions& options);

  const VideoInfo& info() const override { return info_; }
  bool next(Frame& frame) override;
  bool skip(Frame& frame) override;

 private:
  void report_gaps();
  void describe(const ReaderOptions& options);
  /// Sets `alpha_`. `first` is the alpha plane of the first image.
  void judge_alpha(const ReaderOptions& options, const std::vector<float>& first);
  /// The stored alpha plane of an image, or nullopt if the image is unreadable.
  std::optional<std::vector<float>> alpha_of(const std::filesystem::path& file) const;

  std::filesystem::path folder_;
  std::vector<std::filesystem::path> files_;
  std::size_t position_ = 0;
  VideoInfo info_;
  ClipAlpha alpha_;
  bool told_of_compositing_ = false;
};

}  // namespace oasis::media
