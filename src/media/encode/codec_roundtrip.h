#pragma once

#include <cstdint>
#include <opencv2/core/mat.hpp>
#include <optional>
#include <string>
#include <vector>

namespace oasis::media {

/// How a clip is coded. Everything that is not named here is the encoder library's default.
struct CodecRoundtripOptions {
  std::string encoder = "libx264";  ///< `libx264` (preset medium) or `mpeg4` (qmin 2, qmax 31)
  std::int64_t bit_rate = 30000;    ///< bits per second, on average
  int frames_per_second = 1;        ///< 1: `bit_rate` is the bits of a frame
  /// swscale's plain bilinear conversion truncates on the way back and darkens coloured pictures by
  /// about 1.2 of 255; with this it rounds.
  bool unbiased = false;
  std::optional<double> crf = {};  ///< libx264's constant rate factor, which replaces `bit_rate`
};

/// A clip after encoding and decoding.
struct CodecRoundtripResult {
  std::vector<cv::Mat> frames;  ///< as many as went in, in the same order, all of one size
  std::int64_t bits = 0;        ///< of all packets, without a container
};

/// Encodes a clip of RGB pictures (CV_8UC3) to Y'CbCr 4:2:0 (BT.601, limited range) and decodes it
/// again, in memory: the video compression of training degradations (RealBasicVSR, mmagic
/// `RandomVideoCompression`).
///
/// The stream has the size of the first frame and the others are scaled to it (bilinear); odd sizes
/// are padded (`pad_even`) and cut off again. Encoder and decoder run in this thread alone, with
/// settings under which x264 repeats itself: equal input and options give equal samples, on every
/// call and in every process of one build and CPU type. May be called from several threads at once.
///
/// Throws `Error`: `usage` for options out of range or an encoder this FFmpeg does not have,
/// `failed` for a clip without frames, or when FFmpeg fails.
CodecRoundtripResult codec_roundtrip(const std::vector<cv::Mat>& clip,
                                     const CodecRoundtripOptions& options);

/// The picture with its last row and column repeated where its size is odd.
cv::Mat pad_even(const cv::Mat& picture);

/// True when this FFmpeg has the encoder of that name.
bool has_encoder(const std::string& encoder);

}  // namespace oasis::media
