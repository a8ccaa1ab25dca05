#include "media/encode/codec_name.h"

#include <map>

#include "config/words.h"

namespace oasis::media {

std::string plain_codec_name(std::string name) {
  static const std::map<std::string, std::string> others = {
      {"avc", "h264"},
      {"x264", "h264"},
      {"libx264", "h264"},
      {"h265", "hevc"},
      {"x265", "hevc"},
      {"libx265", "hevc"},
      {"h265_nvenc", "hevc_nvenc"},
      {"vp09", "vp9"},
      {"libvpx-vp9", "vp9"},
      {"av01", "av1"},
      {"libaom-av1", "av1"},
      {"prores_ks", "prores"},
      {"jpg", "jpeg"},
  };
  std::erase(name, '.');
  name = config::small_letters(name);
  const auto found = others.find(name);
  return found == others.end() ? name : found->second;
}

std::string codec_with_options(const WriterOptions& options) {
  return options.encoder_options.empty() ? options.codec
                                         : options.codec + " " + options.encoder_options;
}

}  // namespace oasis::media
