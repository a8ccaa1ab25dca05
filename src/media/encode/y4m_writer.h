#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "media/av_handles.h"
#include "media/color/color_conversion.h"
#include "media/encode/byte_output.h"
#include "media/encode/codec_choice.h"
#include "media/encode/constant_rate.h"
#include "media/encode/yuv_writer.h"
#include "media/part_path.h"

namespace oasis::media {

/// Writes uncompressed YUV4MPEG2 to a pipe or a file. Throws `OutputClosed` once the reader of a
/// pipe has closed it.
class Y4mWriter final : public YuvWriter {
 public:
  /// Throws `Error` (`usage`) for options that Y4M does not support, or if the output is a
  /// terminal.
  static void check(const std::filesystem::path& path, const WriterOptions& options);

  Y4mWriter(const std::filesystem::path& path, const WriterOptions& options, const VideoInfo& input,
            int width, int height);

  void write(const Frame& frame) override;
  void write_yuv(const Frame& frame, const YuvImage& image) override;
  void finish() override;
  std::filesystem::path leave_unfinished() override;
  const std::string& codec() const override { return choice_.name; }
  std::optional<YuvLayout> yuv_layout() const override { return yuv_layout_of(*template_); }

 private:
  void tell_of_losses(const WriterOptions& options, const VideoInfo& input);
  void write_picture(const Frame& frame, const AVFrame& picture);
  void repeat_last(std::int64_t times);
  void tell_of_variable_rate();
  void send_last();

  std::string name_;  ///< the output's name in messages
  CodecChoice choice_;
  FrameHandle template_;   ///< format and tags of every frame
  FrameHandle converted_;  ///< samples of the last RGB frame; null before the first
  ColorConverter converter_;
  ConstantRate rate_;
  std::unique_ptr<PartPath> part_;      ///< null for a pipe
  std::unique_ptr<ByteOutput> output_;  ///< null after `finish`
  std::string last_;                    ///< the latest frame, serialized with its FRAME header
  std::optional<std::int64_t> last_pts_;
  std::int64_t frames_ = 0;  ///< the number of input frames accepted so far
  bool told_of_rate_ = false;
  bool told_of_captions_ = false;
};

}  // namespace oasis::media
