#include "media/streams/copied_stream.h"

#include <cstdint>
#include <string>

#include "media/av_versions.h"
#include "media/streams/copied_metadata.h"

namespace oasis::media {
namespace {

/// Codecs that FFmpeg calls experimental in MP4, though players know them by now.
bool is_taken_for_experimental(AVCodecID codec) {
  return codec == AV_CODEC_ID_FLAC || codec == AV_CODEC_ID_TRUEHD || codec == AV_CODEC_ID_OPUS;
}

/// Matroska keeps a cover as an attached file.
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
  // A tag is kept only where it means the same codec in the other container.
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
    target.disposition = AV_DISPOSITION_ATTACHED_PIC;  // with others it would be a track
  }
  return &target;
}

}  // namespace oasis::media
