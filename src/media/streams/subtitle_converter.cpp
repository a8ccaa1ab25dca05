#include <cstring>
#include <string>
#include <vector>

#include "media/streams/container_fit.h"
#include "media/streams/packet_converter.h"

namespace oasis::media {
namespace {

bool is_text(AVCodecID codec) {
  const AVCodecDescriptor* descriptor = avcodec_descriptor_get(codec);
  return descriptor != nullptr && (descriptor->props & AV_CODEC_PROP_TEXT_SUB) != 0;
}

/// Returns the text subtitle codec for a container. The muxers' defaults are either missing or
/// supported by few players.
AVCodecID text_codec_of(const AVOutputFormat& container) {
  if (is_mp4_family(container)) return AV_CODEC_ID_MOV_TEXT;
  return std::string(container.name) == "webm" ? AV_CODEC_ID_WEBVTT : AV_CODEC_ID_SUBRIP;
}

class SubtitleConverter final : public PacketConverter {
 public:
  SubtitleConverter(CodecHandle decoder, CodecHandle encoder)
      : decoder_(std::move(decoder)), encoder_(std::move(encoder)), text_(1 << 20) {}

  void describe(AVStream& target) const override {
    avcodec_parameters_from_context(target.codecpar, encoder_.get());
    target.time_base = decoder_->pkt_timebase;
  }

  void convert(AVPacket* packet, std::deque<PacketHandle>& out) override {
    if (packet == nullptr) return;
    AVSubtitle subtitle = {};
    int complete = 0;
    if (avcodec_decode_subtitle2(decoder_.get(), &subtitle, &complete, packet) < 0 ||
        complete == 0) {
      return;
    }
    // The packet's timestamps are reused, so the subtitle starts with no further offset.
    subtitle.start_display_time = 0;
    const int size = subtitle.num_rects == 0
                         ? 0
                         : avcodec_encode_subtitle(encoder_.get(), text_.data(),
                                                   static_cast<int>(text_.size()), &subtitle);
    avsubtitle_free(&subtitle);
    if (size <= 0) return;
    PacketHandle coded = new_packet();
    if (av_new_packet(coded.get(), size) < 0) throw std::bad_alloc();
    std::memcpy(coded->data, text_.data(), static_cast<std::size_t>(size));
    coded->pts = packet->pts;
    coded->dts = packet->dts;
    coded->duration = packet->duration;
    coded->flags = AV_PKT_FLAG_KEY;
    out.push_back(std::move(coded));
  }

 private:
  CodecHandle decoder_, encoder_;
  std::vector<std::uint8_t> text_;  ///< the buffer for one encoded packet
};

}  // namespace

std::unique_ptr<PacketConverter> make_subtitle_converter(const AVStream& source,
                                                         const AVOutputFormat& container) {
  const AVCodec* to = avcodec_find_encoder(text_codec_of(container));
  if (to == nullptr || !is_text(source.codecpar->codec_id)) return nullptr;
  CodecHandle decoder = decoder_for(source);
  if (!decoder) return nullptr;
  CodecHandle encoder(avcodec_alloc_context3(to));
  encoder->time_base = {1, 1000};
  if (decoder->subtitle_header != nullptr) {
    // The header holds the styles and the frame size in ASS format.
    encoder->subtitle_header = padded_copy(decoder->subtitle_header, decoder->subtitle_header_size);
    encoder->subtitle_header_size = decoder->subtitle_header_size;
  }
  if (avcodec_open2(encoder.get(), to, nullptr) < 0) return nullptr;
  return std::make_unique<SubtitleConverter>(std::move(decoder), std::move(encoder));
}

}  // namespace oasis::media
