#include "media/video_probe.h"

#include <set>
#include <string>
#include <string_view>
#include <system_error>

#include "media/av_handles.h"
#include "media/file_kind.h"
#include "media/image/heif_reader.h"
#include "media/stream_address.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// Returns the demuxer that recognizes a file with confidence, or null. Only probes the file,
/// without running the demuxer.
const AVInputFormat* probe_demuxer(const std::filesystem::path& path) {
  route_av_log();
  AVIOContext* opened = nullptr;
  if (avio_open(&opened, file_address(path).c_str(), AVIO_FLAG_READ) < 0) return nullptr;
  const std::unique_ptr<AVIOContext, FreeAt<avio_closep>> file(opened);
  const AVInputFormat* demuxer = nullptr;
  const int score =
      av_probe_input_buffer2(file.get(), &demuxer, path.filename().c_str(), nullptr, 0, 0);
  return score >= AVPROBE_SCORE_RETRY ? demuxer : nullptr;
}

bool is_video_demuxer(const AVInputFormat& demuxer) {
  static const std::set<std::string_view> others = {
      // Still images.
      "image2", "image2pipe", "ico", "fits", "alias_pix", "brender_pix", "txd", "frm", "msp",
      // Text art.
      "tty", "bin", "xbin", "adf", "idf",
      // Playlists and scripts: opening one opens the files and URLs in it.
      "concat", "hls", "dash", "imf", "sdp", "vobsub", "avisynth", "vapoursynth"};
  const std::string_view name = demuxer.name;
  return !name.ends_with("_pipe") && !others.contains(name);
}

}  // namespace

bool holds_video(const std::filesystem::path& path) {
  std::error_code error;
  const std::string extension = extension_of(path);
  if (path.filename().string().starts_with('.') || extension == ".part" ||
      extension == ".packets" || !std::filesystem::is_regular_file(path, error)) {
    return false;
  }
  const AVInputFormat* demuxer = probe_demuxer(path);
  if (demuxer == nullptr || !is_video_demuxer(*demuxer) || !heif_kind(path).empty()) return false;
  try {
    const InputHandle file = open_input(path.string());
    const int index = default_video_stream(*file);
    return index >= 0 && file->streams[index]->codecpar->width > 0;
  } catch (const Error&) {
    return false;
  }
}

}  // namespace oasis::media
