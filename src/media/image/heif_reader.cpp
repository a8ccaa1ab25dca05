#include "media/image/heif_reader.h"

extern "C" {
#include <libavutil/imgutils.h>
}

#include <fmt/format.h>
#include <libheif/heif.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <vector>

#include "media/stored_bytes.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

struct ReleaseHeif {
  void operator()(heif_context* file) const { heif_context_free(file); }
  void operator()(const heif_image_handle* handle) const { heif_image_handle_release(handle); }
  void operator()(const heif_image* image) const { heif_image_release(image); }
  void operator()(heif_color_profile_nclx* colors) const { heif_nclx_color_profile_free(colors); }
};
template <typename T>
using HeifObject = std::unique_ptr<T, ReleaseHeif>;

void check(const heif_error& error, const std::filesystem::path& path) {
  if (error.code == heif_error_Ok) return;
  throw Error(ExitCode::unreadable_input,
              fmt::format("cannot read {}: {} (libheif {}, whose decoders may be separate "
                          "packages, such as libheif-plugin-libde265)",
                          path.string(), error.message, heif_get_version()));
}

/// The name of an FFmpeg pixel format, and the libheif channel for each of its planes.
struct Planes {
  std::string format;
  std::vector<heif_channel> channels;
};

bool is_monochrome(const heif_image& image) {
  return heif_image_get_colorspace(&image) == heif_colorspace_monochrome;
}

/// Decodes the image as monochrome or planar RGB. libheif's Y'CbCr output is not used, because only
/// some versions keep the file's matrix and range.
HeifObject<heif_image> decode_heif(const heif_image_handle& handle,
                                   const std::filesystem::path& path) {
  const auto decode_as = [&](heif_colorspace space, heif_chroma chroma) {
    heif_image* decoded = nullptr;
    check(heif_decode_image(&handle, &decoded, space, chroma, nullptr), path);
    return HeifObject<heif_image>(decoded);
  };
  auto image = decode_as(heif_colorspace_undefined, heif_chroma_undefined);
  const bool planar_rgb = heif_image_get_colorspace(image.get()) == heif_colorspace_RGB &&
                          heif_image_get_chroma_format(image.get()) == heif_chroma_444;
  if (planar_rgb || is_monochrome(*image)) return image;
  image.reset();
  return decode_as(heif_colorspace_RGB, heif_chroma_444);
}

Planes planes_of(const heif_image& image) {
  const bool alpha = heif_image_has_channel(&image, heif_channel_Alpha) != 0;
  Planes planes{alpha ? "gbrap" : "gbrp", {heif_channel_G, heif_channel_B, heif_channel_R}};
  if (is_monochrome(image)) {
    planes = {"gray", {heif_channel_Y}};
    if (alpha) planes = {"gbrap", {heif_channel_Y, heif_channel_Y, heif_channel_Y}};
  }
  const int bits = heif_image_get_bits_per_pixel_range(&image, planes.channels.front());
  if (bits > 8) planes.format += fmt::format("{}le", bits);
  if (alpha) planes.channels.push_back(heif_channel_Alpha);
  return planes;
}

FrameHandle copy_planes(const heif_image& image, const std::filesystem::path& path) {
  const Planes planes = planes_of(image);
  const AVPixelFormat format = av_get_pix_fmt(planes.format.c_str());
  if (format == AV_PIX_FMT_NONE) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} has an unsupported layout ({}); convert it to PNG or JPEG first",
                            path.string(), planes.format));
  }
  const heif_channel first = planes.channels.front();
  FrameHandle frame = new_picture(format, heif_image_get_width(&image, first),
                                  heif_image_get_height(&image, first));
  for (int i = 0; i < static_cast<int>(planes.channels.size()); ++i) {
    const heif_channel channel = planes.channels[static_cast<std::size_t>(i)];
    int stride = 0;
    const std::uint8_t* data = heif_image_get_plane_readonly(&image, channel, &stride);
    av_image_copy_plane(frame->data[i], frame->linesize[i], data, stride,
                        av_image_get_linesize(format, frame->width, i),
                        heif_image_get_height(&image, channel));
  }
  return frame;
}

/// Only monochrome can have limited range: libheif leaves it as stored, but always returns RGB in
/// full range.
bool has_limited_range(const heif_image& image, const heif_color_profile_nclx* of_file) {
  if (!is_monochrome(image)) return false;
  heif_color_profile_nclx* decoded = nullptr;
  heif_image_get_nclx_color_profile(&image, &decoded);
  const HeifObject<heif_color_profile_nclx> of_image(decoded);
  const heif_color_profile_nclx* colors = of_image ? of_image.get() : of_file;
  return colors != nullptr && colors->full_range_flag == 0;
}

void set_colors(const heif_image_handle& handle, const heif_image& image, AVFrame& frame) {
  heif_color_profile_nclx* stated = nullptr;
  heif_image_handle_get_nclx_color_profile(&handle, &stated);
  const HeifObject<heif_color_profile_nclx> colors(stated);
  frame.color_range = has_limited_range(image, stated) ? AVCOL_RANGE_MPEG : AVCOL_RANGE_JPEG;
  if (colors) {
    frame.color_primaries = static_cast<AVColorPrimaries>(colors->color_primaries);
    frame.color_trc = static_cast<AVColorTransferCharacteristic>(colors->transfer_characteristics);
  }
  const std::size_t size = heif_image_handle_get_raw_color_profile_size(&handle);
  if (size == 0) return;
  AVFrameSideData* profile = av_frame_new_side_data(&frame, AV_FRAME_DATA_ICC_PROFILE, size);
  if (profile != nullptr) heif_image_handle_get_raw_color_profile(&handle, profile->data);
}

std::string read_exif_block(const heif_image_handle& handle) {
  heif_item_id id = 0;
  if (heif_image_handle_get_list_of_metadata_block_IDs(&handle, "Exif", &id, 1) != 1) return {};
  std::string notes(heif_image_handle_get_metadata_size(&handle, id), '\0');
  if (heif_image_handle_get_metadata(&handle, id, notes.data()).code != heif_error_Ok) return {};
  // The block starts with a 4-byte offset to the EXIF data, counted from the end of that field.
  const std::size_t begin = 4 + static_cast<std::size_t>(stored_number(notes, 0, 4, false));
  return begin < notes.size() ? notes.substr(begin) : std::string();
}

}  // namespace

std::string heif_kind(const std::filesystem::path& path) {
  // The `ftyp` brands are from ISO/IEC 23008-12 and the AVIF specification.
  constexpr std::array<std::string_view, 9> heic = {"heic", "heix", "heim", "heis", "hevc",
                                                    "hevx", "mif1", "mif2", "msf1"};
  const std::string start = first_bytes(path, 12);
  if (start.find("ftyp") != 4) return {};
  const std::string brand = start.substr(8);
  if (brand == "avif" || brand == "avis") return "AVIF";
  return std::find(heic.begin(), heic.end(), brand) != heic.end() ? "HEIC" : "";
}

void read_heif_header(const std::filesystem::path& path, PictureHeader& header) {
  const HeifObject<heif_context> file(heif_context_alloc());
  heif_image_handle* first = nullptr;
  if (heif_context_read_from_file(file.get(), path.c_str(), nullptr).code != heif_error_Ok ||
      heif_context_get_primary_image_handle(file.get(), &first).code != heif_error_Ok) {
    return;
  }
  const HeifObject<heif_image_handle> handle(first);
  header.width = heif_image_handle_get_width(first);
  header.height = heif_image_handle_get_height(first);
  header.has_exif = !read_exif_block(*handle).empty();
}

HeifImage read_heif(const std::filesystem::path& path) {
  const HeifObject<heif_context> file(heif_context_alloc());
  check(heif_context_read_from_file(file.get(), path.c_str(), nullptr), path);
  heif_image_handle* first = nullptr;
  check(heif_context_get_primary_image_handle(file.get(), &first), path);
  const HeifObject<heif_image_handle> handle(first);
  const HeifObject<heif_image> image = decode_heif(*handle, path);
  HeifImage result{copy_planes(*image, path), read_exif_block(*handle)};
  set_colors(*handle, *image, *result.image);
  return result;
}

}  // namespace oasis::media
