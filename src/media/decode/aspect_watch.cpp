#include "media/decode/aspect_watch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>

#include "media/decode/display_aspect.h"
#include "media/decode/nal_units.h"

namespace oasis::media {
namespace {

/// The bytes of a key frame that state its size and aspect ratio; empty if it has none.
std::string_view sequence_header(const AVCodecParameters& codec, const AVPacket& packet) {
  std::size_t size = 0;
  if (const auto* announced = av_packet_get_side_data(&packet, AV_PKT_DATA_NEW_EXTRADATA, &size)) {
    return {reinterpret_cast<const char*>(announced), size};
  }
  constexpr int kSearchedBytes = 4096;
  std::string_view data(reinterpret_cast<const char*>(packet.data),
                        static_cast<std::size_t>(std::min(packet.size, kSearchedBytes)));
  if (codec.codec_id == AV_CODEC_ID_DVVIDEO) {
    constexpr std::size_t kVideoControlPack = 453;
    return data.substr(std::min(kVideoControlPack, data.size()), 3);
  }
  while (!data.empty()) {
    const std::string_view unit = take_unit(data, nal_length_bytes(codec));
    if (unit.empty()) continue;
    const auto type = static_cast<std::uint8_t>(unit.front());
    if (codec.codec_id == AV_CODEC_ID_H264) {
      if ((type & 0x1f) == 7) return unit;  // sequence parameter set
    } else if (codec.codec_id == AV_CODEC_ID_HEVC) {
      if (type >> 1 == 33) return unit;  // sequence parameter set
    } else if (codec.codec_id == AV_CODEC_ID_MPEG4) {
      if (type >> 4 == 2) return unit;  // video object layer
    } else if (type == 0xb3) {
      return unit.substr(0, 5);  // omits the bit rate, which varies in broadcasts
    }
  }
  return {};
}

std::optional<AVRational> decoded_aspect(const AVStream& stream, const AVPacket& packet) {
  const CodecHandle decoder = decoder_for(stream);
  if (!decoder) return std::nullopt;
  decoder->sample_aspect_ratio = {0, 1};
  const FrameHandle frame = new_frame();
  avcodec_send_packet(decoder.get(), &packet);
  avcodec_send_packet(decoder.get(), nullptr);
  if (avcodec_receive_frame(decoder.get(), frame.get()) == 0) {
    return display_aspect_of(frame->sample_aspect_ratio, frame->width, frame->height);
  }
  // A packet with a single field decodes to no frame, so use the decoder's parameters.
  if (decoder->sample_aspect_ratio.num <= 0 || decoder->height <= 0) return std::nullopt;
  return display_aspect_of(decoder->sample_aspect_ratio, decoder->width, decoder->height);
}

}  // namespace

bool AspectWatch::can_watch(AVCodecID codec) {
  return codec == AV_CODEC_ID_MPEG1VIDEO || codec == AV_CODEC_ID_MPEG2VIDEO ||
         codec == AV_CODEC_ID_MPEG4 || codec == AV_CODEC_ID_H264 || codec == AV_CODEC_ID_HEVC ||
         codec == AV_CODEC_ID_DVVIDEO;
}

void AspectWatch::add(const AVPacket& packet) {
  const double tick = av_q2d(stream_.time_base);
  const std::int64_t pts = packet.pts != AV_NOPTS_VALUE ? packet.pts : packet.dts;
  const double time = pts != AV_NOPTS_VALUE ? static_cast<double>(pts) * tick : next_;
  next_ = std::max(next_, time + static_cast<double>(packet.duration) * tick);
  if ((packet.flags & AV_PKT_FLAG_KEY) == 0) return;
  const std::string header(sequence_header(*stream_.codecpar, packet));
  if (!header_) {
    first_.reset(av_packet_clone(&packet));
    if (!first_) throw std::bad_alloc();
    header_ = header;
  }
  if (header.empty() || header == *header_) return;
  if (first_) start_section(*header_, *first_, 0);
  first_.reset();
  start_section(header, packet, time);
  header_ = header;
}

void AspectWatch::start_section(const std::string& header, const AVPacket& packet, double time) {
  const auto [known, is_new] = aspects_.try_emplace(header);
  std::optional<AVRational>& aspect = known->second;
  if (is_new) aspect = decoded_aspect(stream_, packet);
  if (!aspect) return;
  if (!sections_.empty()) {
    if (av_cmp_q(sections_.back().aspect, *aspect) == 0) return;
    sections_.back().end = time;
  }
  sections_.push_back({time, time, *aspect});
}

std::vector<AspectSection> AspectWatch::sections() const {
  const bool changes = std::ranges::any_of(sections_, [this](const AspectSection& section) {
    return !is_same_aspect(section.aspect, sections_.front().aspect);
  });
  if (!changes) return {};
  std::vector<AspectSection> all = sections_;
  const std::int64_t indexed = stream_.nb_frames > 0 ? stream_.duration : 0;
  all.back().end = std::max(next_, static_cast<double>(indexed) * av_q2d(stream_.time_base));
  return all;
}

}  // namespace oasis::media
