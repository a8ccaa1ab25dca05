#include "media/decode/packet_reader.h"

extern "C" {
#include <libavutil/opt.h>
}

#include <cmath>
#include <string_view>

namespace oasis::media {

PacketReader::PacketReader(const std::string& path)
    : input_(open_input(path)), timeline_(*input_) {}

void PacketReader::leave_out(int stream) {
  left_out_.insert(stream);
  if (stream >= static_cast<int>(input_->nb_streams)) return;
  if (!timeline_.follows(stream)) input_->streams[stream]->discard = AVDISCARD_ALL;
}

int PacketReader::read(AVPacket& packet) {
  while (true) {
    const int error = av_read_frame(input_.get(), &packet);
    if (error < 0) return error;
    if (packet.pos >= 0) last_.position = packet.pos;
    last_.size = packet.size;
    last_.is_short = (packet.flags & AV_PKT_FLAG_CORRUPT) != 0;
    const AVStream& stream = *input_->streams[packet.stream_index];
    if (timeline_.may_jump() && stream.codecpar->codec_id == AV_CODEC_ID_AAC) {
      aac_clocks_[stream.index].complete(stream, packet);
    }
    if (timeline_.place(packet) && !left_out_.contains(packet.stream_index)) return 0;
    av_packet_unref(&packet);
  }
}

bool PacketReader::seek(double seconds, std::int64_t position) {
  const bool by_position = position >= 0 && timeline_.may_jump();
  const std::int64_t time = std::llround(seconds * AV_TIME_BASE) + timeline_.start();
  const std::int64_t place = by_position ? position : time;
  const int flags = by_position ? AVSEEK_FLAG_BYTE : 0;
  if (avformat_seek_file(input_.get(), -1, INT64_MIN, place, place, flags) < 0) return false;
  last_ = {};
  return true;
}

bool PacketReader::is_truncated() const {
  if (last_.is_short || has_ended_prematurely(*input_)) return true;
  if (input_->pb == nullptr || last_.position < 0 || avio_feof(input_->pb) == 0) return false;
  const std::string_view format = input_->iformat->name;
  const std::int64_t end = avio_tell(input_->pb);
  if (format == "yuv4mpegpipe") return end > last_.position + last_.size;
  // A transport stream consists of packets of one size, and may start inside one.
  std::int64_t size = 0;
  return format == "mpegts" && av_opt_get_int(input_->priv_data, "ts_packetsize", 0, &size) >= 0 &&
         size > 0 && end % size != 0 && (end - last_.position) % size != 0;
}

void PacketReader::for_each_packet(const std::function<void(const AVPacket&)>& take) {
  const PacketHandle packet = new_packet();
  for (int errors = 0; errors <= kMaxReadErrors;) {
    const int error = read(*packet);
    if (error == AVERROR_EOF) return;
    errors = error < 0 ? errors + 1 : 0;
    if (error == 0) take(*packet);
    av_packet_unref(packet.get());
  }
}

}  // namespace oasis::media
