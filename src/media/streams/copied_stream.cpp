#include "media/streams/copied_stream.h"

#include <cstdint>
#include <string>

#include "media/av_versions.h"
#include "media/streams/copied_metadata.h"

namespace oasis::media {
namespace {

/// Whether FFmpeg treats the codec as experimental in MP4, although players support it.
bool is_taken_for_experimental(AVCodecID codec) {
  return codec == AV_CODEC_ID_FLAC || codec == AV_CODEC_ID_TRUEHD || codec == AV_CODEC_ID_OPUS;
}

/// Describes cover art as an attached file, which is how Matroska stores it.
void describe_cover_file(const AVStream& source, AVStream& target) {
  const AVPacket& frame = source.attached_pic;
  AVCodecParameters& parameters = *target.codecpar;
  parameters.codec_type = AVMEDIA_TYPE_ATTACHMENT;
  parameters.codec_id = source.codecpar->codec_id;
  parameters.extradata = padded_copy(frame.data, frame.size);
  parameters.extradata_size = frame.size;
  const bool png = parameters.codec_id == AV_CODEC_ID_PNG;
  av_dict_set(&target.metadata, "filename", png ? "cover.png" : "cover.jpg",
              AV_DICT_DONT_OVERWRITE);
  av_dict_set(&target.metadata, "mimetype", png ? "image/png" : "image/jpeg",
              AV_DICT_DONT_OVERWRITE);
}

}  // namespace

void describe_copy(const AVStream& source, AVStream& target, AVFormatContext& output) {
  avcodec_parameters_copy(target.codecpar, source.codecpar);
  copy_side_data(source, target);
  // Keep the codec tag (FourCC) only if it means the same codec in the output container.
  const std::uint32_t tag = source.codecpar->codec_tag;
  const bool same = output.oformat->codec_tag != nullptr &&
                    av_codec_get_id(output.oformat->codec_tag, tag) == source.codecpar->codec_id;
  target.codecpar->codec_tag = same ? tag : 0;
  target.time_base = source.time_base;
  if (is_taken_for_experimental(source.codecpar->codec_id)) {
    output.strict_std_compliance = FF_COMPLIANCE_EXPERIMENTAL;
  }
}

AVStream* add_cover(const AVStream& source, AVFormatContext& output) {
  AVStream& target = *avformat_new_stream(&output, nullptr);
  copy_tags(source.metadata, &target.metadata);
  if (std::string(output.oformat->name) == "matroska") {
    describe_cover_file(source, target);
  } else {
    describe_copy(source, target, output);
    // With any further disposition flag, the cover would become a video track.
    target.disposition = AV_DISPOSITION_ATTACHED_PIC;
  }
  return &target;
}

}  // namespace oasis::media
