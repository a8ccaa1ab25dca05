#include "media/encode/spatial_metadata.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <regex>
#include <string_view>

#include "media/av_versions.h"

namespace oasis::media {
namespace {

template <typename T>
std::optional<T> copy_of(const std::uint8_t* side_data) {
  if (side_data == nullptr) return std::nullopt;
  T value{};
  std::memcpy(&value, side_data, sizeof value);
  return value;
}

template <typename T>
void attach(const T& value, AVPacketSideDataType type, AVStream& stream) {
  std::uint8_t* side_data = add_side_data(stream, type, sizeof value);
  if (side_data == nullptr) throw std::bad_alloc();
  std::memcpy(side_data, &value, sizeof value);
}

/// Reads the stereo frame packing that H.264, HEVC and MPEG-2 can signal in the bitstream.
std::optional<AVStereo3D> stereo_in_bitstream(AVFormatContext& file, const AVStream& stream) {
  const AVCodecID codec = stream.codecpar->codec_id;
  if (codec != AV_CODEC_ID_H264 && codec != AV_CODEC_ID_HEVC && codec != AV_CODEC_ID_MPEG2VIDEO) {
    return std::nullopt;
  }
  const FrameHandle frame = decode_first(file, stream, /*strict=*/false);
  const AVFrameSideData* data =
      frame ? av_frame_get_side_data(frame.get(), AV_FRAME_DATA_STEREO3D) : nullptr;
  return copy_of<AVStereo3D>(data != nullptr ? data->data : nullptr);
}

/// Whether a filter graph has one of `names`, which are separated by "|".
bool has_filter(const std::string& graph, const char* names) {
  return std::regex_search(graph, std::regex(fmt::format(R"((^|[,;\]\s])({})\b)", names)));
}

bool is_split(const AVStereo3D& stereo) {
  return stereo.type == AV_STEREO3D_SIDEBYSIDE || stereo.type == AV_STEREO3D_TOPBOTTOM;
}

/// Whether the two views are side by side or top and bottom, with the left view first.
bool is_plain_split(const AVStereo3D& stereo) {
  return is_split(stereo) && (stereo.flags & AV_STEREO3D_FLAG_INVERT) == 0;
}

}  // namespace

SpatialMetadata::SpatialMetadata(const std::string& source, const VideoInfo& input, int width) {
  const InputHandle file = open_input(source);
  if (input.stream_index >= static_cast<int>(file->nb_streams)) return;
  AVStream& stream = *file->streams[input.stream_index];
  projection_ = copy_of<AVSphericalMapping>(side_data_of(stream, AV_PKT_DATA_SPHERICAL));
  stereo_ = copy_of<AVStereo3D>(side_data_of(stream, AV_PKT_DATA_STEREO3D));
  if (!stereo_ || remove_unspecified_packing(stream)) {
    if (const auto packing = stereo_in_bitstream(*file, stream)) stereo_ = packing;
  }
  if (stereo_ && stereo_->type == AV_STEREO3D_2D) stereo_.reset();
  drop_invalidated(input, *stream.codecpar);
  if (projection_) {  // a cube map's padding is in pixels; bounds are fractions of the frame
    projection_->padding = static_cast<std::uint32_t>(
        av_rescale(projection_->padding, width, std::max(1, stream.codecpar->width)));
  }
}

void SpatialMetadata::drop_invalidated(const VideoInfo& input, const AVCodecParameters& stored) {
  const std::string moved = "the frames were rotated or rearranged";
  if (stereo_ && !is_split(*stereo_) && stereo_->type != AV_STEREO3D_FRAMESEQUENCE) {
    drop_stereo(
        fmt::format("upscaling does not preserve the layout \"{}\"; unpack the views first "
                    "with --filter stereo3d=...",
                    av_stereo3d_type_name(stereo_->type)));
  }
  if (!stereo_ && !projection_) return;
  if (input.rotation != 0 || has_filter(input.filters, "v360|transpose|rotate|hflip|vflip")) {
    drop_all(moved);
  }
  if (has_filter(input.filters, "stereo3d")) drop_stereo(moved);
  if (!has_filter(input.filters, "crop|pad")) return;
  const std::string cropped = "the frames were cropped or padded";
  drop_projection(cropped);
  if (!stereo_) return;
  // Cropping that only shortens the seam between the views, such as removing letterbox bars,
  // affects both views equally and keeps the packing valid.
  if ((stereo_->type == AV_STEREO3D_SIDEBYSIDE && input.width != stored.width) ||
      (stereo_->type == AV_STEREO3D_TOPBOTTOM && input.height != stored.height)) {
    drop_stereo(cropped);
  }
}

void SpatialMetadata::describe(AVFormatContext& output, AVStream& stream, const AVCodec& encoder) {
  const std::string_view container = output.oformat->name;
  const std::string reason =
      fmt::format("the {} container cannot hold it; an output named .mkv keeps it", container);
  if (container == "mov") drop_projection(reason);
  if (stereo_ && container != "matroska") {
    const bool in_bitstream = std::string_view(encoder.name) == "libx264";
    const bool held = container == "webm"
                          ? is_split(*stereo_)
                          : is_plain_split(*stereo_) && (container == "mp4" || in_bitstream);
    if (!held) drop_stereo(reason);
  }
  // A Matroska source's tag would override the side data. Anaglyph modes exist only as that tag.
  const AVDictionaryEntry* tag = av_dict_get(stream.metadata, "stereo_mode", nullptr, 0);
  if (tag != nullptr &&
      (container != "matroska" || !std::string_view(tag->value).starts_with("anaglyph"))) {
    av_dict_set(&stream.metadata, "stereo_mode", nullptr, 0);
  }
  if (projection_) attach(*projection_, AV_PKT_DATA_SPHERICAL, stream);
  if (stereo_ && container == "mp4") omit_eyes_box(*stereo_);
  if (stereo_) attach(*stereo_, AV_PKT_DATA_STEREO3D, stream);
  if (container == "mp4" && (projection_ || stereo_)) {  // sv3d and st3d are not ISO boxes
    output.strict_std_compliance = std::min(output.strict_std_compliance, FF_COMPLIANCE_UNOFFICIAL);
  }
}

void SpatialMetadata::describe(AVFrame& frame) const {
  if (!stereo_ || !is_plain_split(*stereo_)) return;
  AVStereo3D* packing = av_stereo3d_create_side_data(&frame);
  if (packing == nullptr) throw std::bad_alloc();
  packing->type = stereo_->type;
}

void SpatialMetadata::drop_all(const std::string& reason) {
  drop_projection(reason);
  drop_stereo(reason);
}

void SpatialMetadata::drop_projection(const std::string& reason) {
  if (projection_) losses_.push_back("the 360-degree metadata is dropped: " + reason);
  projection_.reset();
}

void SpatialMetadata::drop_stereo(const std::string& reason) {
  if (stereo_) losses_.push_back("the stereo 3D metadata is dropped: " + reason);
  stereo_.reset();
}

}  // namespace oasis::media
