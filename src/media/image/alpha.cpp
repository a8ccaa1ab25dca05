#include "media/image/alpha.h"

#include <algorithm>
#include <opencv2/imgproc.hpp>

#include "core/interrupt.h"
#include "media/color/picture_kind.h"

namespace oasis::media {
namespace {

/// Inpaints `values` `[h, w]` from an image pyramid, given `weights` in [0, 1]. A pixel of weight 1
/// keeps its value; the others are blended with the averages of ever larger neighbourhoods.
cv::Mat fill_gaps(const cv::Mat& values, const cv::Mat& weights) {
  double least = 0;
  cv::minMaxLoc(weights, &least);
  if (least == 1 || std::max(values.cols, values.rows) == 1) return values;
  const cv::Size half((values.cols + 1) / 2, (values.rows + 1) / 2);
  cv::Mat sum, weight, rest;
  cv::resize(values.mul(weights), sum, half, 0, 0, cv::INTER_AREA);
  cv::resize(weights, weight, half, 0, 0, cv::INTER_AREA);
  cv::divide(sum, cv::max(weight, 1e-6), sum);
  cv::resize(fill_gaps(sum, cv::min(4 * weight, 1)), rest, values.size(), 0, 0, cv::INTER_LINEAR);
  return rest + (values - rest).mul(weights);
}

}  // namespace

std::vector<float> read_alpha(const AVFrame& image) {
  const AVPixFmtDescriptor& descriptor = descriptor_of(image);
  const bool palette = is_palette(descriptor);
  const int component = palette ? 0 : descriptor.nb_components - 1;
  const int depth = palette ? 8 : descriptor.comp[component].depth;
  if (!palette && ((descriptor.flags & AV_PIX_FMT_FLAG_ALPHA) == 0 || depth > 16)) return {};
  const auto width = static_cast<std::size_t>(image.width);
  const std::uint32_t opaque = (1U << depth) - 1;
  std::vector<float> alpha(width * static_cast<std::size_t>(image.height));
  std::vector<std::uint16_t> codes(width);
  auto next = alpha.begin();
  for (int y = 0; y < image.height; ++y) {
    av_read_image_line2(codes.data(), const_cast<const std::uint8_t**>(image.data), image.linesize,
                        &descriptor, 0, y, component, image.width, 0, 2);
    const auto* colours = reinterpret_cast<const std::uint32_t*>(image.data[1]);
    next = std::transform(codes.begin(), codes.end(), next, [&](std::uint32_t code) {
      return static_cast<float>(palette ? colours[code] >> 24 : code) / static_cast<float>(opaque);
    });
  }
  if (std::all_of(alpha.begin(), alpha.end(), [](float value) { return value == 1; })) return {};
  return alpha;
}

bool has_transparent_frame(const std::string& path) {
  const InputHandle file = open_input(path);
  const int index = default_video_stream(*file);
  if (index < 0) return false;
  const AVCodecParameters& stored = *file->streams[index]->codecpar;
  const AVCodec* codec = avcodec_find_decoder(stored.codec_id);
  const auto* format = av_pix_fmt_desc_get(static_cast<AVPixelFormat>(stored.format));
  if (av_dict_get(file->streams[index]->metadata, "alpha_mode", nullptr, 0) != nullptr &&
      (stored.codec_id == AV_CODEC_ID_VP8 || stored.codec_id == AV_CODEC_ID_VP9)) {
    // Only libvpx decodes the alpha channel of WebM.
    codec =
        avcodec_find_decoder_by_name(stored.codec_id == AV_CODEC_ID_VP8 ? "libvpx" : "libvpx-vp9");
    if (codec == nullptr) return true;
  } else if (format == nullptr || (format->flags & AV_PIX_FMT_FLAG_ALPHA) == 0) {
    return false;
  }
  const CodecHandle decoder(avcodec_alloc_context3(codec));
  avcodec_parameters_to_context(decoder.get(), &stored);
  if (avcodec_open2(decoder.get(), codec, nullptr) < 0) return false;
  const FrameHandle frame = new_frame();
  for (const PacketHandle packet = new_packet(); av_read_frame(file.get(), packet.get()) >= 0;
       av_packet_unref(packet.get())) {
    throw_if_interrupted();
    if (packet->stream_index == index) avcodec_send_packet(decoder.get(), packet.get());
    while (avcodec_receive_frame(decoder.get(), frame.get()) == 0) {
      const std::vector<float> alpha = read_alpha(*frame);
      if (alpha.empty()) continue;
      // Lossy codecs store "opaque" inexactly, and an unused alpha channel may be zero throughout.
      const auto [least, most] = std::ranges::minmax(alpha);
      if (least < 0.95F && most > 0) return true;
    }
  }
  return false;
}

void spread_colors(Frame& image, const std::vector<float>& alpha) {
  const cv::Mat visible(image.height, image.width, CV_32F, const_cast<float*>(alpha.data()));
  // The colours of almost transparent pixels are stored inaccurately, so they get less weight.
  const cv::Mat weights = cv::min(8 * visible, 1);
  for (int channel = 0; channel < 3; ++channel) {
    cv::Mat plane(image.height, image.width, CV_32F, image.plane(channel));
    fill_gaps(plane, weights).copyTo(plane);
  }
}

}  // namespace oasis::media
