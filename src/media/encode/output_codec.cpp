#include "media/encode/output_codec.h"

#include "media/encode/codec_choice.h"
#include "media/file_kind.h"
#include "media/image/image_writer.h"
#include "oasis/core/error.h"

namespace oasis::media {

std::string output_codec(const std::filesystem::path& path, const WriterOptions& options,
                         const VideoInfo& input, int width, int height) {
  if (names_images(path)) return image_codec(path, options);
  if (names_y4m(path)) return choose_y4m(options, input).name;
  return choose_codec(options, input, width, height, *container_for(path.string())).name;
}

std::optional<YuvLayout> output_yuv_layout(const std::filesystem::path& path,
                                           const WriterOptions& options, const VideoInfo& input,
                                           int width, int height) {
  if (names_images(path)) return std::nullopt;
  const CodecChoice choice =
      names_y4m(path) ? choose_y4m(options, input)
                      : choose_codec(options, input, width, height, *container_for(path.string()));
  return yuv_layout_of(*picture_template(choice, width, height));
}

std::string nvenc_alternative(const std::filesystem::path& path, const WriterOptions& options,
                              const VideoInfo& input, int width, int height) {
  const std::string format = options.codec == "hevc10" ? "hevc" : options.codec;
  if (format != "h264" && format != "hevc" && format != "av1") return {};
  WriterOptions nvenc;
  nvenc.codec = format + "_nvenc";
  try {
    const CodecChoice choice =
        choose_codec(nvenc, input, width, height, *container_for(path.string()));
    return encoder_opens(choice, width, height) ? nvenc.codec : std::string();
  } catch (const Error&) {  // this FFmpeg lacks the encoder, or it does not suit this video
    return {};
  }
}

bool container_holds(const std::filesystem::path& path, const std::string& codec) {
  WriterOptions options;
  options.codec = codec;
  const auto works = [&](const std::string& name) {
    try {
      choose_codec(options, {}, 64, 64, *container_for(name));
      return true;
    } catch (const Error&) {
      return false;
    }
  };
  return works(path.string()) || !works("any.mkv");  // Matroska holds every codec
}

}  // namespace oasis::media
