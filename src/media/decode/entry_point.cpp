#include "media/decode/entry_point.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <vector>

#include "core/interrupt.h"
#include "core/progress.h"
#include "media/av_versions.h"
#include "media/decode/packet_classifier.h"

namespace oasis::media {
namespace {

constexpr std::int64_t kMostReordered = 16;  ///< frames, in H.264 and HEVC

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

bool is_after_start(const FrameRange& range, std::int64_t frame, double seconds) {
  return frame > range.first_frame && seconds >= range.first_second;
}

AVIndexEntry index_entry(const PacketReader& reader, AVStream& stream, std::int64_t pts) {
  pts += av_rescale_q(reader.timeline().start(), {1, AV_TIME_BASE}, stream.time_base);
  const auto* entry = avformat_index_get_entry_from_timestamp(&stream, pts, AVSEEK_FLAG_BACKWARD);
  return entry != nullptr ? *entry : AVIndexEntry{};
}

bool is_matroska(const AVFormatContext& file) {
  return std::string_view(file.iformat->name).starts_with("matroska");
}

}  // namespace

std::optional<EntryPoint> EntryPoints::before(const FrameRange& range,
                                              const VideoInfo& info) const {
  const auto first = std::ranges::find(first_times, info.start_pts);
  if (first == first_times.end()) return std::nullopt;
  std::optional<EntryPoint> found;
  for (EntryPoint entry : points) {
    entry.key.number -= first - first_times.begin();
    const double seconds = static_cast<double>(entry.key.pts - *first) * info.time_base.value();
    if (is_after_start(range, entry.key.number, seconds)) break;
    if (entry.key.number > 0) found = entry;
  }
  return found;
}

bool has_entry_points(const AVFormatContext& file) {
  return (is_matroska(file) || std::string_view(file.iformat->name).starts_with("mov,")) &&
         default_video_stream(file) >= 0;
}

EntryPoints find_entry_points(PacketReader& reader, const FrameRange& range,
                              const std::function<void(const AVPacket&)>& take) {
  AVStream& stream = *reader.file().streams[default_video_stream(reader.file())];
  const double tick = av_q2d(stream.time_base), rate = av_q2d(stream.avg_frame_rate);
  const double by_time = std::isfinite(rate) ? std::clamp(range.first_second * rate, 0., 1e15) : 0;
  Progress progress("counting", "frames",
                    std::max<std::int64_t>(range.first_frame, std::llround(by_time)));
  PacketClassifier classifier(*stream.codecpar);
  std::vector<std::int64_t> times;  // of the frames so far, in display order
  std::vector<EntryPoint> points;
  std::int64_t index = -1;
  double passed = 0;
  for (const PacketHandle packet = new_packet(); reader.read(*packet) == 0;
       av_packet_unref(packet.get())) {
    throw_if_interrupted();
    take(*packet);
    const std::int64_t pts = packet->pts, count = std::ssize(times);
    const double end = static_cast<double>(pts) + static_cast<double>(packet->duration);
    passed = std::max(passed, end * av_q2d(reader.file().streams[packet->stream_index]->time_base));
    if (packet->stream_index != stream.index) continue;
    ++index;
    const PacketKind kind = classifier.classify(*packet);
    if (kind == PacketKind::irregular || reader.timeline().has_jumped()) break;
    const bool is_cut = (packet->flags & AV_PKT_FLAG_DISCARD) != 0;  // by an edit list
    if (is_cut && count <= kMostReordered && (count == 0 || pts < times.front())) continue;
    if (is_cut || !insert_timestamp(times, pts)) break;
    if (kind == PacketKind::entry_point && count > 0 && pts == times.back()) {
      points.push_back({{0, pts, packet->pos}, index, passed, index_entry(reader, stream, pts)});
    }
    progress.update(count);
    // Later packets cannot be displayed before this frame.
    const std::int64_t last = count - kMostReordered - 1;
    if (last >= 0 &&
        is_after_start(range, last, static_cast<double>(times[last] - times.front()) * tick)) {
      break;
    }
  }
  progress.finish_if_shown();
  while (!points.empty() && points.back().packet + kMostReordered >= index) points.pop_back();
  for (EntryPoint& entry : points) {
    entry.key.number = std::ranges::lower_bound(times, entry.key.pts) - times.begin();
  }
  return {points, {times.begin(), times.begin() + std::min(std::ssize(times), kMostReordered + 1)}};
}

std::optional<PacketReader> open_at(const std::string& path, const EntryPoint& entry,
                                    AVPacket& packet) {
  PacketReader reader(path);
  if (!has_entry_points(reader.file())) return std::nullopt;
  AVStream& stream = *reader.file().streams[default_video_stream(reader.file())];
  // A file without cues, such as a browser's recording, would be read from its start again.
  if (is_matroska(reader.file()) && entry.indexed.pos > 0) {
    av_add_index_entry(&stream, entry.indexed.pos, entry.indexed.timestamp, 0, 0, AVINDEX_KEYFRAME);
  }
  const KeyFrame& key = entry.key;
  if (!reader.seek(static_cast<double>(key.pts) * av_q2d(stream.time_base), key.position)) {
    return std::nullopt;
  }
  do {
    throw_if_interrupted();
    av_packet_unref(&packet);
    if (reader.read(packet) < 0) return std::nullopt;
  } while (packet.stream_index != stream.index || packet.pos < key.position);
  if (packet.pos != key.position || packet.pts != key.pts || !decodes_alone(stream, packet)) {
    return std::nullopt;
  }
  return reader;
}

}  // namespace oasis::media
