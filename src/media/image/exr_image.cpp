#include "media/image/exr_image.h"

#include <fmt/format.h>

#include <string>

#include "core/files/write_file.h"
#include "media/av_handles.h"
#include "media/color/color_conversion.h"
#include "media/encode/encoder_options.h"
#include "media/image/result_image.h"
#include "oasis/core/error.h"

namespace oasis::media {

ExrImages::ExrImages(const WriterOptions& options) {
  route_av_log();
  choice_.name = "exr";
  choice_.encoder = avcodec_find_encoder_by_name("exr");
  if (choice_.encoder == nullptr) {
    throw Error(ExitCode::usage, "codec exr is not available: this FFmpeg was built without it");
  }
  choice_.options = parse_encoder_options(options.encoder_options, *choice_.encoder);
}

void ExrImages::write(const std::filesystem::path& path, const Frame& frame, const ColorInfo& color,
                      Rational sample_aspect, const std::string& trailer) const {
  const FrameHandle image = new_picture(AV_PIX_FMT_GBRPF32LE, frame.width, frame.height);
  image->color_trc = AVCOL_TRC_LINEAR;
  constexpr int unstated = 2;
  ColorConverter().to_picture(frame, *image,
                              color.transfer == unstated ? AVCOL_TRC_BT709 : color.transfer);
  const CodecHandle encoder(avcodec_alloc_context3(choice_.encoder));
  encoder->width = frame.width;
  encoder->height = frame.height;
  encoder->pix_fmt = AV_PIX_FMT_GBRPF32LE;
  encoder->time_base = {1, 25};
  if (sample_aspect != Rational{1, 1}) encoder->sample_aspect_ratio = to_av(sample_aspect);
  set_encoder_options(*encoder, choice_);
  encoder->thread_count = 1;  // there is one image
  const PacketHandle packet = new_packet();
  int error = avcodec_open2(encoder.get(), choice_.encoder, nullptr);
  if (error >= 0) error = avcodec_send_frame(encoder.get(), image.get());
  if (error >= 0) error = avcodec_receive_packet(encoder.get(), packet.get());
  if (error < 0) throw Error(fmt::format("cannot encode {}: {}", path.string(), av_message(error)));
  std::string bytes(reinterpret_cast<const char*>(packet->data),
                    static_cast<std::size_t>(packet->size));
  sign_exr(bytes);
  write_file(path, bytes + trailer);
}

}  // namespace oasis::media
