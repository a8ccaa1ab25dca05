#include "media/decode/older_numbering.h"

#include <system_error>

#include "core/interrupt.h"
#include "media/decode/entry_point.h"
#include "media/decode/packet_classifier.h"
#include "media/decode/skip_frames.h"
#include "media/decode/stream_reader.h"
#include "media/stored_bytes.h"
#include "media/stream_address.h"

namespace oasis::media {

bool had_cut_frames(const std::filesystem::path& path) {
  if (avcodec_version() >= AV_VERSION_INT(61, 19, 100)) return false;
  std::error_code error;
  if (!is_regular_file(path, error) || !first_bytes(path, 8).ends_with("ftyp")) return false;
  route_av_log();
  AVFormatContext* opened = nullptr;
  if (avformat_open_input(&opened, file_address(path).c_str(), nullptr, nullptr) < 0) return false;
  const InputHandle file(opened);
  const int video = default_video_stream(*file);
  if (video < 0 || file->streams[video]->codecpar->codec_id != AV_CODEC_ID_AV1) return false;
  for (int i = 0; const auto* entry = avformat_index_get_entry(file->streams[video], i); ++i) {
    if ((entry->flags & AVINDEX_DISCARD_FRAME) != 0) return true;
  }
  return false;
}

std::unique_ptr<VideoReader> open_with_cut_frames(const std::filesystem::path& path,
                                                  const ReaderOptions& options) {
  return std::make_unique<StreamReader>(path.string(), options, /*keeps_cut_frames=*/true);
}

bool had_faulty_seek(const std::filesystem::path& path, const VideoInfo& info,
                     const FrameRange& range) {
  if (info.codec_name != "hevc" || !info.filters.empty() || is_pipe(path)) return false;
  if (estimate_first_frame(info, range) == 0) return false;
  PacketReader reader(path.string());
  if (!has_entry_points(reader.file())) return false;
  PacketClassifier classifier(*reader.file().streams[info.stream_index]->codecpar);
  for (const PacketHandle packet = new_packet(); reader.read(*packet) == 0;
       av_packet_unref(packet.get())) {
    throw_if_interrupted();
    if (packet->stream_index != info.stream_index) continue;
    if (classifier.classify(*packet) == PacketKind::irregular) return true;
    if (AV_VERSION_MAJOR(avcodec_version()) < 62) break;  // Only the first packet matters.
  }
  return false;
}

}  // namespace oasis::media
