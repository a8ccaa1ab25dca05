#include "media/encode/codec_roundtrip.h"

extern "C" {
#include <libavutil/opt.h>
}

#include <fmt/format.h>

#include <opencv2/core.hpp>

#include "media/av_handles.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// One thread does not suffice for x264: its macroblock tree follows stale memory at some widths
/// unless the assembly that depends on the processor is off.
constexpr const char* kRepeatableX264 =
    "threads=1:lookahead-threads=1:sliced-threads=0:cpu-independent=1";

/// Of mpeg4's rate control, in bits; the value PyAV gives.
constexpr int kBitRateTolerance = 128000;

void check_options(const CodecRoundtripOptions& options) {
  if (options.encoder != "libx264" && options.encoder != "mpeg4") {
    throw Error(ExitCode::usage,
                fmt::format("codec '{}' is unknown: choose libx264 or mpeg4", options.encoder));
  }
  if (options.bit_rate < 1 || options.frames_per_second < 1) {
    throw Error(ExitCode::usage,
                fmt::format("a clip cannot be encoded at {} bits and {} frames per second",
                            options.bit_rate, options.frames_per_second));
  }
}

/// An RGB24 picture's memory.
cv::Mat view_of(const AVFrame& picture) {
  return {picture.height, picture.width, CV_8UC3, picture.data[0],
          static_cast<std::size_t>(picture.linesize[0])};
}

/// Converts format and size by swscale, bilinear.
class Scaler {
 public:
  explicit Scaler(bool unbiased)
      : flags_(SWS_BILINEAR | (unbiased ? SWS_ACCURATE_RND | SWS_FULL_CHR_H_INT : 0)) {}

  void convert(const AVFrame& from, AVFrame& to) {
    context_.reset(sws_getCachedContext(context_.release(), from.width, from.height,
                                        static_cast<AVPixelFormat>(from.format), to.width,
                                        to.height, static_cast<AVPixelFormat>(to.format), flags_,
                                        nullptr, nullptr, nullptr));
    if (!context_ || sws_scale(context_.get(), from.data, from.linesize, 0, from.height, to.data,
                               to.linesize) != to.height) {
      throw Error(fmt::format("swscale cannot convert a frame of {}x{} to {}x{}", from.width,
                              from.height, to.width, to.height));
    }
  }

 private:
  int flags_;
  ScalerHandle context_;
};

/// Encoder and decoder back to back; pictures come out in display order.
class Loop {
 public:
  Loop(int width, int height, const CodecRoundtripOptions& options)
      : packet_(new_packet()), decoded_(new_frame()), back_(options.unbiased) {
    open_encoder(width, height, options);
    open_decoder();
  }

  /// Null: no more pictures.
  void encode(const AVFrame* picture) {
    check(avcodec_send_frame(encoder_.get(), picture), "encode");
    int error = 0;
    while ((error = avcodec_receive_packet(encoder_.get(), packet_.get())) == 0) {
      bits_ += 8 * static_cast<std::int64_t>(packet_->size);
      check(avcodec_send_packet(decoder_.get(), packet_.get()), "decode");
      av_packet_unref(packet_.get());
      drain_decoder();
    }
    if (error != AVERROR(EAGAIN) && error != AVERROR_EOF) check(error, "encode");
    if (picture != nullptr) return;
    check(avcodec_send_packet(decoder_.get(), nullptr), "decode");
    drain_decoder();
  }

  const std::vector<cv::Mat>& frames() const { return frames_; }
  std::int64_t bits() const { return bits_; }

 private:
  static void check(int error, const char* what) {
    if (error < 0) throw Error(fmt::format("cannot {} a clip: {}", what, av_message(error)));
  }

  void open_encoder(int width, int height, const CodecRoundtripOptions& options) {
    const AVCodec* codec = avcodec_find_encoder_by_name(options.encoder.c_str());
    if (codec == nullptr) {
      throw Error(ExitCode::usage,
                  fmt::format("this FFmpeg was built without the encoder {}", options.encoder));
    }
    encoder_.reset(avcodec_alloc_context3(codec));
    encoder_->width = width;
    encoder_->height = height;
    encoder_->pix_fmt = AV_PIX_FMT_YUV420P;
    encoder_->time_base = {1, options.frames_per_second};
    encoder_->framerate = {options.frames_per_second, 1};
    encoder_->thread_count = 1;
    // Also moves the header's bytes out of the first packet, where x264 would count them.
    encoder_->flags |= AV_CODEC_FLAG_GLOBAL_HEADER;
    encoder_->bit_rate = options.crf ? 0 : options.bit_rate;
    encoder_->bit_rate_tolerance = kBitRateTolerance;
    if (options.encoder == "libx264") {
      av_opt_set(encoder_->priv_data, "x264-params", kRepeatableX264, 0);
    }
    if (options.crf) {
      check(av_opt_set_double(encoder_->priv_data, "crf", *options.crf, 0), "encode");
    }
    check(avcodec_open2(encoder_.get(), codec, nullptr), "encode");
  }

  void open_decoder() {
    const AVCodec* codec = avcodec_find_decoder(encoder_->codec_id);
    if (codec == nullptr) throw Error("this FFmpeg cannot decode what it encodes");
    decoder_.reset(avcodec_alloc_context3(codec));
    decoder_->thread_count = 1;
    decoder_->extradata = padded_copy(encoder_->extradata, encoder_->extradata_size);
    decoder_->extradata_size = encoder_->extradata_size;
    check(avcodec_open2(decoder_.get(), codec, nullptr), "decode");
  }

  void drain_decoder() {
    int error = 0;
    while ((error = avcodec_receive_frame(decoder_.get(), decoded_.get())) == 0) {
      const FrameHandle rgb = new_picture(AV_PIX_FMT_RGB24, encoder_->width, encoder_->height);
      back_.convert(*decoded_, *rgb);
      frames_.push_back(view_of(*rgb).clone());
      av_frame_unref(decoded_.get());
    }
    if (error != AVERROR(EAGAIN) && error != AVERROR_EOF) check(error, "decode");
  }

  CodecHandle encoder_;
  CodecHandle decoder_;
  PacketHandle packet_;
  FrameHandle decoded_;
  Scaler back_;
  std::vector<cv::Mat> frames_;
  std::int64_t bits_ = 0;
};

}  // namespace

CodecRoundtripResult codec_roundtrip(const std::vector<cv::Mat>& clip,
                                     const CodecRoundtripOptions& options) {
  route_av_log();
  check_options(options);
  if (clip.empty()) throw Error("a clip without frames cannot be encoded");
  const cv::Size size = clip.front().size(), coded_size = pad_even(clip.front()).size();
  Loop loop(coded_size.width, coded_size.height, options);
  Scaler scaler(options.unbiased);
  for (std::size_t i = 0; i < clip.size(); ++i) {
    const cv::Mat padded = pad_even(clip[i]);
    const FrameHandle rgb = new_picture(AV_PIX_FMT_RGB24, padded.cols, padded.rows);
    padded.copyTo(view_of(*rgb));
    // A new picture each time: the encoder may hold on to the ones before.
    const FrameHandle coded = new_picture(AV_PIX_FMT_YUV420P, coded_size.width, coded_size.height);
    scaler.convert(*rgb, *coded);
    coded->pts = static_cast<std::int64_t>(i);
    loop.encode(coded.get());
  }
  loop.encode(nullptr);
  CodecRoundtripResult result;
  result.bits = loop.bits();
  for (const cv::Mat& frame : loop.frames()) result.frames.push_back(frame({{0, 0}, size}));
  if (result.frames.size() != clip.size()) {
    throw Error(fmt::format("{} frames were encoded with {}, but {} were decoded", clip.size(),
                            options.encoder, result.frames.size()));
  }
  return result;
}

cv::Mat pad_even(const cv::Mat& picture) {
  if (picture.rows % 2 == 0 && picture.cols % 2 == 0) return picture;
  cv::Mat padded;
  cv::copyMakeBorder(picture, padded, 0, picture.rows % 2, 0, picture.cols % 2,
                     cv::BORDER_REPLICATE | cv::BORDER_ISOLATED);
  return padded;
}

bool has_encoder(const std::string& encoder) {
  return avcodec_find_encoder_by_name(encoder.c_str()) != nullptr;
}

}  // namespace oasis::media
