extern "C" {
#include <libavutil/audio_fifo.h>
#include <libavutil/opt.h>
#include <libswresample/swresample.h>
}

#include <algorithm>
#include <string>
#include <tuple>

#include "core/interrupt.h"
#include "media/streams/packet_converter.h"

namespace oasis::media {
namespace {

/// The bit rate per channel, in bit/s, at which the loss is inaudible.
constexpr std::int64_t kBitRate = 96000;

struct FreeFifo {
  void operator()(AVAudioFifo* fifo) const { av_audio_fifo_free(fifo); }
};

CodecHandle try_encoder(const AVCodec& codec, const AVChannelLayout& layout, int rate,
                        AVSampleFormat format) {
  CodecHandle encoder(avcodec_alloc_context3(&codec));
  av_channel_layout_copy(&encoder->ch_layout, &layout);
  encoder->sample_rate = rate;
  encoder->sample_fmt = format;
  encoder->time_base = {1, rate};
  encoder->bit_rate = kBitRate * layout.nb_channels;
  encoder->flags |= AV_CODEC_FLAG_GLOBAL_HEADER;
  return avcodec_open2(encoder.get(), &codec, nullptr) < 0 ? nullptr : std::move(encoder);
}

/// Opens an audio encoder, with the source's channel layout and sample rate if the codec supports
/// them.
CodecHandle open_sound_encoder(AVCodecID id, const AVCodecParameters& source) {
  const AVCodec* codec = avcodec_find_encoder(id);
  if (codec == nullptr || source.ch_layout.nb_channels < 1) return nullptr;
  AVChannelLayout layouts[] = {source.ch_layout, {}, {}};
  av_channel_layout_default(&layouts[1], source.ch_layout.nb_channels);
  av_channel_layout_default(&layouts[2], 2);
  for (const AVChannelLayout& layout : layouts) {
    if (layout.order == AV_CHANNEL_ORDER_UNSPEC) continue;
    for (const int rate : {source.sample_rate, 48000}) {
      for (const AVSampleFormat format : {AV_SAMPLE_FMT_FLTP, AV_SAMPLE_FMT_FLT}) {
        if (auto encoder = try_encoder(*codec, layout, rate, format)) return encoder;
      }
    }
  }
  return nullptr;
}

/// Opens a FLAC encoder if the source is lossless and FLAC supports its channels and sample rate.
/// Otherwise returns null.
CodecHandle open_lossless_encoder(const AVCodecParameters& source) {
  const AVCodecDescriptor* about = avcodec_descriptor_get(source.codec_id);
  const AVCodec* codec = avcodec_find_encoder(AV_CODEC_ID_FLAC);
  if (about == nullptr || (about->props & AV_CODEC_PROP_LOSSLESS) == 0 || codec == nullptr) {
    return nullptr;
  }
  AVChannelLayout layout = source.ch_layout;
  if (layout.order != AV_CHANNEL_ORDER_NATIVE) {
    av_channel_layout_default(&layout, source.ch_layout.nb_channels);
  }
  const bool is_short = av_get_bytes_per_sample(static_cast<AVSampleFormat>(source.format)) == 2;
  return try_encoder(*codec, layout, source.sample_rate,
                     is_short ? AV_SAMPLE_FMT_S16 : AV_SAMPLE_FMT_S32);
}

class SoundConverter final : public PacketConverter {
 public:
  SoundConverter(CodecHandle decoder, CodecHandle encoder)
      : decoder_(std::move(decoder)),
        encoder_(std::move(encoder)),
        decoded_(new_frame()),
        fifo_(av_audio_fifo_alloc(encoder_->sample_fmt, encoder_->ch_layout.nb_channels, 1)) {}

  void describe(AVStream& target) const override {
    avcodec_parameters_from_context(target.codecpar, encoder_.get());
    target.time_base = encoder_->time_base;
  }

  void convert(AVPacket* packet, std::deque<PacketHandle>& out) override {
    avcodec_send_packet(decoder_.get(), packet);
    while (avcodec_receive_frame(decoder_.get(), decoded_.get()) == 0) {
      fill_long_gap(*decoded_, out);
      resample(decoded_.get());
      av_frame_unref(decoded_.get());
      encode_blocks(encoder_->frame_size, out);
    }
    if (packet != nullptr) return;
    drain_resampler();
    encode_blocks(encoder_->frame_size, out);
    encode_blocks(1, out);
    encode(nullptr, out);
  }

 private:
  void drain_resampler() {
    if (resampler_) resample(nullptr);
    resampler_.reset();
  }

  /// The end timestamp of the samples queued so far, in the encoder's time base.
  std::int64_t position() const { return next_pts_ + av_audio_fifo_size(fifo_.get()); }

  /// Fills a long gap before `frame` with silence, one second at a time. The resampler would buffer
  /// the whole gap at once.
  void fill_long_gap(AVFrame& frame, std::deque<PacketHandle>& out) {
    if (frame.pts == AV_NOPTS_VALUE) return;
    const int second = encoder_->sample_rate;
    const std::int64_t due = av_rescale_q(frame.pts, decoder_->pkt_timebase, encoder_->time_base);
    if (due - position() <= second) return;
    constexpr std::int64_t kLongestGap = 21600;  // seconds; a longer gap means a corrupt timestamp
    if (due - position() > kLongestGap * second) {
      frame.pts = AV_NOPTS_VALUE;
      return;
    }
    drain_resampler();
    const FrameHandle silence = new_block(second);
    av_samples_set_silence(silence->extended_data, 0, second, encoder_->ch_layout.nb_channels,
                           encoder_->sample_fmt);
    while (due - position() > second) {
      throw_if_interrupted();
      av_audio_fifo_write(fifo_.get(), reinterpret_cast<void**>(silence->extended_data), second);
      encode_blocks(encoder_->frame_size, out);
    }
  }

  /// Creates a resampler for the frame's format, which may change within a broadcast, unless the
  /// current one matches. Returns false on failure.
  bool match(AVFrame& frame) {
    const std::tuple kind(frame.format, frame.sample_rate, frame.ch_layout.nb_channels);
    if (resampler_ && kind == kind_) return true;
    drain_resampler();
    kind_ = kind;
    SwrContext* context = nullptr;
    swr_alloc_set_opts2(&context, &encoder_->ch_layout, encoder_->sample_fmt, encoder_->sample_rate,
                        &frame.ch_layout, static_cast<AVSampleFormat>(frame.format),
                        frame.sample_rate, 0, nullptr);
    resampler_.reset(context);
    // The resampler fills gaps with silence and drops overlapping samples. The output starts at
    // time 0, because MP4 misplaces audio that has an encoder delay and starts late.
    if (context != nullptr) {
      av_opt_set_double(context, "async", 1, 0);
      av_opt_set_int(context, "first_pts",
                     av_rescale(position(), frame.sample_rate, encoder_->sample_rate), 0);
    }
    if (context == nullptr || swr_init(context) < 0) resampler_.reset();
    return resampler_ != nullptr;
  }

  /// Resamples `frame` into `fifo_`. A null `frame` flushes the resampler.
  void resample(AVFrame* frame) {
    if (frame != nullptr && !match(*frame)) return;
    if (frame != nullptr && frame->pts != AV_NOPTS_VALUE) {
      // The resampler's timestamps are in units of 1 / (input rate * output rate) seconds.
      const AVRational unit = {1, frame->sample_rate};
      const std::int64_t time = av_rescale_q(frame->pts, decoder_->pkt_timebase, unit);
      swr_next_pts(resampler_.get(), time * encoder_->sample_rate);
    }
    const int available =
        swr_get_out_samples(resampler_.get(), frame == nullptr ? 0 : frame->nb_samples);
    if (available <= 0) return;
    const FrameHandle block = new_block(available);
    const int count = swr_convert(
        resampler_.get(), block->extended_data, available,
        frame == nullptr ? nullptr : const_cast<const std::uint8_t**>(frame->extended_data),
        frame == nullptr ? 0 : frame->nb_samples);
    if (count > 0) {
      av_audio_fifo_write(fifo_.get(), reinterpret_cast<void**>(block->extended_data), count);
    }
  }

  FrameHandle new_block(int samples) const {
    FrameHandle block = new_frame();
    block->format = encoder_->sample_fmt;
    block->sample_rate = encoder_->sample_rate;
    block->nb_samples = samples;
    av_channel_layout_copy(&block->ch_layout, &encoder_->ch_layout);
    if (av_frame_get_buffer(block.get(), 0) < 0) throw std::bad_alloc();
    return block;
  }

  /// Encodes what is in `fifo_`, until fewer than `least` samples are left.
  void encode_blocks(int least, std::deque<PacketHandle>& out) {
    const int size = std::max(1, encoder_->frame_size);
    while (av_audio_fifo_size(fifo_.get()) >= std::max(1, least)) {
      const FrameHandle block = new_block(std::min(size, av_audio_fifo_size(fifo_.get())));
      av_audio_fifo_read(fifo_.get(), reinterpret_cast<void**>(block->extended_data),
                         block->nb_samples);
      block->pts = next_pts_;
      next_pts_ += block->nb_samples;
      encode(block.get(), out);
    }
  }

  void encode(const AVFrame* block, std::deque<PacketHandle>& out) {
    avcodec_send_frame(encoder_.get(), block);
    PacketHandle packet = new_packet();
    while (avcodec_receive_packet(encoder_.get(), packet.get()) == 0) {
      out.push_back(std::move(packet));
      packet = new_packet();
    }
  }

  CodecHandle decoder_, encoder_;
  FrameHandle decoded_;
  std::unique_ptr<AVAudioFifo, FreeFifo> fifo_;
  std::unique_ptr<SwrContext, FreeAt<swr_free>> resampler_;
  /// The input format, sample rate and channel count of `resampler_`.
  std::tuple<int, int, int> kind_;
  std::int64_t next_pts_ = 0;  ///< the timestamp of the first sample in `fifo_`
};

}  // namespace

std::unique_ptr<PacketConverter> make_sound_converter(const AVStream& source,
                                                      const AVCodecParameters& wanted,
                                                      const AVOutputFormat& container) {
  const std::string name = container.name;
  CodecHandle decoder = decoder_for(source);
  CodecHandle encoder = name == "matroska" ? open_lossless_encoder(wanted) : nullptr;
  if (!encoder) {
    encoder = open_sound_encoder(name == "webm" ? AV_CODEC_ID_OPUS : AV_CODEC_ID_AAC, wanted);
  }
  if (!decoder || !encoder) return nullptr;
  return std::make_unique<SoundConverter>(std::move(decoder), std::move(encoder));
}

}  // namespace oasis::media
