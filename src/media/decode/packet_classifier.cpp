#include "media/decode/packet_classifier.h"

#include <algorithm>
#include <compare>
#include <new>

#include "media/decode/nal_units.h"

namespace oasis::media {
namespace {

enum class NalUnit : std::uint8_t { other, slice, idr, cra, recovery_point, sps, pps, splice };

/// See ITU-T H.264, table 7-1 and annex D.
NalUnit h264_unit(std::string_view unit) {
  const int type = unit[0] & 0x1f;
  if (type == 1) return NalUnit::slice;
  if (type == 5) return NalUnit::idr;
  if (type == 7) return NalUnit::sps;
  if (type == 8) return NalUnit::pps;
  // The two bits are recovery_frame_cnt = 0 and exact_match_flag, which mark an open GOP.
  const bool recovers = type == 6 && unit.size() > 3 && unit[1] == 6 && (unit[3] & 0xc0) == 0xc0;
  return recovers ? NalUnit::recovery_point : NalUnit::other;
}

/// See ITU-T H.265, table 7-1.
NalUnit hevc_unit(std::string_view unit) {
  const int type = unit[0] >> 1 & 0x3f;
  if (type <= 9) return NalUnit::slice;
  if (type <= 18 || type == 36 || type == 37) return NalUnit::splice;  // Decoders drop frames here.
  if (type <= 20) return NalUnit::idr;
  if (type == 21) return NalUnit::cra;
  if (type == 33) return NalUnit::sps;
  return type == 34 ? NalUnit::pps : NalUnit::other;
}

/// Whether a packet is a superframe, or sets show_existing_frame or show_frame.
bool shows_vp9_frame(const AVPacket& packet) {
  const bool profile3 = (packet.data[0] & 0x30) == 0x30;  // Its header has one more bit.
  return (packet.data[packet.size - 1] & 0xe0) == 0xc0 ||
         (packet.data[0] & (profile3 ? 0x05 : 0x0a)) != 0;
}

}  // namespace

PacketClassifier::PacketClassifier(const AVCodecParameters& codec)
    : codec_(codec),
      parser_(av_parser_init(codec.codec_id)),
      parsed_(avcodec_alloc_context3(nullptr)) {
  if (!parsed_) throw std::bad_alloc();
  avcodec_parameters_to_context(parsed_.get(), &codec);
  if (parser_) parser_->flags |= PARSER_FLAG_COMPLETE_FRAMES;
}

bool PacketClassifier::parse(const AVPacket& packet) {
  std::uint8_t* data = nullptr;
  int size = 0;
  av_parser_parse2(parser_.get(), parsed_.get(), &data, &size, packet.data, packet.size, packet.pts,
                   packet.dts, packet.pos);
  return parser_->field_order <= AV_FIELD_PROGRESSIVE &&
         parser_->picture_structure != AV_PICTURE_STRUCTURE_TOP_FIELD &&
         parser_->picture_structure != AV_PICTURE_STRUCTURE_BOTTOM_FIELD;
}

bool PacketClassifier::is_in_order(std::int64_t pts, bool is_idr) {
  constexpr std::size_t kCompared = 16;
  const int order = parser_->output_picture_number;
  if (is_idr) recent_.clear();
  for (const Picture& earlier : recent_) {
    if ((pts <=> earlier.pts) != (order <=> earlier.order)) return false;
  }
  if (recent_.size() == kCompared) recent_.pop_front();
  recent_.push_back({pts, order});
  return true;
}

PacketKind PacketClassifier::classify_nal_units(const AVPacket& packet) {
  std::string_view data(reinterpret_cast<const char*>(packet.data), packet.size);
  std::set<NalUnit> units;
  std::set<std::string> parameter_sets;
  while (!data.empty()) {
    const std::string_view unit = take_unit(data, nal_length_bytes(codec_));
    if (unit.empty()) continue;
    const NalUnit type = codec_.codec_id == AV_CODEC_ID_H264 ? h264_unit(unit) : hevc_unit(unit);
    units.insert(type);
    if (type == NalUnit::sps || type == NalUnit::pps) parameter_sets.emplace(unit);
  }
  const bool is_idr = units.contains(NalUnit::idr), is_cra = units.contains(NalUnit::cra);
  const bool has_slice = is_idr || is_cra || units.contains(NalUnit::slice);
  if (!has_slice || units.contains(NalUnit::splice) || !is_in_order(packet.pts, is_idr))
    return PacketKind::irregular;
  const bool is_key = is_idr || is_cra || units.contains(NalUnit::recovery_point);
  if (!std::ranges::includes(parameter_sets_, parameter_sets)) {
    if (packets_ > 1 && !(is_key && units.contains(NalUnit::sps))) return PacketKind::irregular;
    parameters_changed_ = packets_ > 1;
    parameter_sets_ = parameter_sets;
  }
  // A decoder that skips to this packet knows only the parameter sets of the file's start.
  const bool is_complete = !parameters_changed_ || parameter_sets == parameter_sets_;
  return is_key && is_complete ? PacketKind::entry_point : PacketKind::frame;
}

PacketKind PacketClassifier::classify(const AVPacket& packet) {
  ++packets_;
  const PacketKind kind = classify_by_codec(packet);
  // Decoders differ in which frames they drop from a stream that starts inside a GOP.
  return packets_ == 1 && kind == PacketKind::frame ? PacketKind::irregular : kind;
}

PacketKind PacketClassifier::classify_by_codec(const AVPacket& packet) {
  if (packet.size == 0 || packet.pts == AV_NOPTS_VALUE ||
      (packet.flags & AV_PKT_FLAG_CORRUPT) != 0 ||
      av_packet_get_side_data(&packet, AV_PKT_DATA_NEW_EXTRADATA, nullptr) != nullptr) {
    return PacketKind::irregular;
  }
  if (codec_.codec_id == AV_CODEC_ID_PRORES) {
    constexpr int kInterlaceMode = 20;  // the byte of the frame header that holds it
    const bool progressive =
        packet.size > kInterlaceMode && (packet.data[kInterlaceMode] & 0x0c) == 0;
    return progressive ? PacketKind::entry_point : PacketKind::irregular;
  }
  const AVCodecDescriptor* about = avcodec_descriptor_get(codec_.codec_id);
  const bool is_intra = about != nullptr && (about->props & AV_CODEC_PROP_INTRA_ONLY) != 0;
  if (is_intra || codec_.codec_id == AV_CODEC_ID_FFV1) return PacketKind::frame;
  if (!parser_ || !parse(packet)) return PacketKind::irregular;
  const bool is_key = (packet.flags & AV_PKT_FLAG_KEY) != 0 && parser_->key_frame != 0 &&
                      parser_->pict_type == AV_PICTURE_TYPE_I;
  const PacketKind kind = is_key ? PacketKind::entry_point : PacketKind::frame;
  constexpr int kLargestUncodedFrame = 8;  // bytes of an MPEG-4 header without an image
  constexpr int kVp8ShowFrame = 0x10;
  switch (codec_.codec_id) {
    case AV_CODEC_ID_H264:
    case AV_CODEC_ID_HEVC:
      return classify_nal_units(packet);
    case AV_CODEC_ID_MPEG2VIDEO:
    case AV_CODEC_ID_MPEG4:
      // Exactly the B-frames are displayed before an earlier packet.
      latest_pts_ = std::max(latest_pts_, packet.pts);
      if ((parser_->pict_type == AV_PICTURE_TYPE_B) != (packet.pts < latest_pts_))
        return PacketKind::irregular;
      if (codec_.codec_id == AV_CODEC_ID_MPEG2VIDEO) return PacketKind::frame;
      return packet.size > kLargestUncodedFrame ? kind : PacketKind::irregular;
    case AV_CODEC_ID_VP8:
      return (packet.data[0] & kVp8ShowFrame) != 0 ? kind : PacketKind::irregular;
    case AV_CODEC_ID_VP9:
      return shows_vp9_frame(packet) ? kind : PacketKind::irregular;
    case AV_CODEC_ID_AV1:
      return kind;
    default:
      return PacketKind::irregular;
  }
}

}  // namespace oasis::media
