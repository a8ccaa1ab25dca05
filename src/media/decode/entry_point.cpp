#include "media/decode/entry_point.h"

#include <algorithm>
#include <deque>
#include <string_view>
#include <utility>
#include <vector>

#include "core/interrupt.h"
#include "core/progress.h"
#include "media/av_versions.h"
#include "media/decode/packet_classifier.h"
#include "media/decode/packet_reader.h"
#include "media/decode/skip_frames.h"

namespace oasis::media {
namespace {

constexpr std::int64_t kMostReordered = 16;  ///< frames, in H.264 and HEVC

struct EntryCandidate {
  EntryPoint entry;
  PacketHandle packet;
};

/// Whether a packet decodes to an undamaged progressive frame without any other packet.
bool decodes_alone(const AVStream& stream, const AVPacket& packet) {
  const CodecHandle decoder = decoder_for(stream);
  if (!decoder || avcodec_send_packet(decoder.get(), &packet) < 0) return false;
  avcodec_send_packet(decoder.get(), nullptr);
  const FrameHandle frame = new_frame();
  return avcodec_receive_frame(decoder.get(), frame.get()) == 0 && frame->decode_error_flags == 0 &&
         !is_interlaced(*frame);
}

/// Inserts a timestamp into the sorted `times`. Returns false if it is a duplicate, or further out
/// of order than a codec can reorder frames.
bool insert_timestamp(std::vector<std::int64_t>& times, std::int64_t pts) {
  const auto later = std::ranges::lower_bound(times, pts);
  if (later != times.end() && (*later == pts || times.end() - later > kMostReordered)) return false;
  times.insert(later, pts);
  return true;
}

}  // namespace

std::optional<EntryPoint> find_entry_point(const std::string& path, const VideoInfo& info,
                                           const FrameRange& range) {
  PacketReader reader(path);
  const std::string_view format = reader.file().iformat->name;
  if (!format.starts_with("mov,") && !format.starts_with("matroska")) return std::nullopt;
  if (default_video_stream(reader.file()) != info.stream_index) return std::nullopt;
  for (int i = 0; i < static_cast<int>(reader.file().nb_streams); ++i) {
    if (i != info.stream_index) reader.leave_out(i);
  }
  const AVStream& stream = *reader.file().streams[info.stream_index];
  const auto is_after_start = [&](std::int64_t frame, std::int64_t pts) {
    return frame > range.first_frame &&
           static_cast<double>(pts - info.start_pts) * info.time_base.value() >= range.first_second;
  };

  PacketClassifier classifier(*stream.codecpar);
  std::vector<std::int64_t> times;  // of the frames so far, in display order
  // A candidate's number is known only once no later packet can be displayed before it.
  std::deque<EntryCandidate> pending;
  EntryCandidate found;
  PacketHandle packet = new_packet();
  Progress progress("counting", "frames", estimate_first_frame(info, range));
  for (std::int64_t index = 0; reader.read(*packet) == 0; ++index, av_packet_unref(packet.get())) {
    throw_if_interrupted();
    const PacketKind kind = classifier.classify(*packet);
    const std::int64_t pts = packet->pts, count = std::ssize(times);
    if (kind == PacketKind::irregular || reader.timeline().has_jumped()) break;
    if (pts < info.start_pts && count <= kMostReordered) continue;   // The decoder dropped it.
    const bool is_cut = (packet->flags & AV_PKT_FLAG_DISCARD) != 0;  // by an edit list
    if (is_cut || !insert_timestamp(times, pts)) break;
    if (!pending.empty() && index > pending.front().entry.packet + kMostReordered) {
      EntryPoint& entry = pending.front().entry;
      entry.frame = std::ranges::lower_bound(times, entry.pts) - times.begin();
      if (is_after_start(entry.frame, entry.pts)) break;
      found = std::move(pending.front());
      pending.pop_front();
    }
    if (pending.empty() && is_after_start(count, pts)) break;
    progress.update(count);
    if (kind == PacketKind::entry_point && count > 0 && pts == times.back()) {
      pending.push_back({{.packet = index, .pts = pts}, std::exchange(packet, new_packet())});
    }
  }
  progress.finish_if_shown();
  if (!found.packet || !decodes_alone(stream, *found.packet)) return std::nullopt;
  return found.entry;
}

}  // namespace oasis::media
