#include "media/color/color_conversion.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <opencv2/core.hpp>

#include "media/color/hdr_metadata.h"
#include "media/color/video_to_bytes.h"
#include "oasis/core/error.h"
#include "media/color/picture_kind.h"

namespace oasis::media {
namespace {

std::string name_of_matrix(int matrix) {
  if (matrix == kDolbyMatrix) return "Dolby Vision without a compatible base layer (profile 5)";
  const char* name = av_color_space_name(static_cast<AVColorSpace>(matrix));
  return fmt::format("{} (matrix {} of ITU-T H.273)", name != nullptr ? name : "?", matrix);
}

/// Whether each component can be read by itself, as a whole number or a float.
bool has_plain_samples(const AVFrame& picture) {
  constexpr auto odd = AV_PIX_FMT_FLAG_BAYER | AV_PIX_FMT_FLAG_BITSTREAM;
  return (descriptor_of(picture).flags & odd) == 0 && picture.format != AV_PIX_FMT_XYZ12LE &&
         picture.format != AV_PIX_FMT_XYZ12BE;
}

FrameHandle with_plain_samples(const AVFrame& picture) {
  const AVPixFmtDescriptor& descriptor = descriptor_of(picture);
  FrameHandle plain = new_frame();
  plain->format = is_gray(descriptor) ? AV_PIX_FMT_GRAY16 : AV_PIX_FMT_GBRP16;
  plain->width = picture.width;
  plain->height = picture.height;
  plain->colorspace = picture.colorspace;
  plain->color_range = is_gray(descriptor) ? picture.color_range : AVCOL_RANGE_JPEG;
  const ScalerHandle scaler(
      sws_getContext(picture.width, picture.height, static_cast<AVPixelFormat>(picture.format),
                     picture.width, picture.height, static_cast<AVPixelFormat>(plain->format),
                     SWS_BICUBIC | SWS_ACCURATE_RND, nullptr, nullptr, nullptr));
  if (!scaler || sws_scale_frame(scaler.get(), plain.get(), &picture) < 0) {
    throw Error(
        ExitCode::unreadable_input,
        fmt::format("pixel format {} cannot be converted; convert the video to yuv420p first",
                    descriptor.name));
  }
  return plain;
}

/// Hands `use` the samples of a component from `x` on where they lie side by side, each in bytes of
/// its own, as zimg has them or in one byte; else returns false.
template <typename Use>
bool with_side_by_side(const AVFrame& picture, const AVPixFmtDescriptor& descriptor, int component,
                       int x, int y, const Use& use) {
  const AVComponentDescriptor& place = descriptor.comp[component];
  const int bytes = place.depth > 8 ? 2 : 1;
  constexpr auto other = AV_PIX_FMT_FLAG_BE | AV_PIX_FMT_FLAG_FLOAT | AV_PIX_FMT_FLAG_PAL;
  const bool plain = (descriptor.flags & other) == 0 && place.shift == 0 && place.step == bytes &&
                     place.depth >= 8 && place.depth <= 16;
  if (!plain || std::endian::native != std::endian::little) return false;
  std::uint8_t* samples = picture.data[place.plane] +
                          static_cast<std::ptrdiff_t>(y) * picture.linesize[place.plane] +
                          place.offset + static_cast<std::ptrdiff_t>(x) * bytes;
  bytes == 2 ? use(reinterpret_cast<std::uint16_t*>(samples)) : use(samples);
  return true;
}

}  // namespace

/// The few lines of a picture that zimg sees at a time. `width` and `height` are those of both
/// pictures of a conversion, rounded up to whole chroma samples and to what zimg needs at least.
struct ColorConverter::Window {
  static zimgxx::zimage_format described(const Format& format, int width, int height) {
    zimgxx::zimage_format result;
    result.width = static_cast<unsigned>(width);
    result.height = static_cast<unsigned>(height);
    result.pixel_type = format.depth == 32 ? ZIMG_PIXEL_FLOAT : ZIMG_PIXEL_WORD;
    result.depth = static_cast<unsigned>(format.depth);
    result.subsample_w = static_cast<unsigned>(format.log2_chroma_width);
    result.subsample_h = static_cast<unsigned>(format.log2_chroma_height);
    result.color_family = format.gray          ? ZIMG_COLOR_GREY
                          : format.matrix == 0 ? ZIMG_COLOR_RGB
                                               : ZIMG_COLOR_YUV;
    result.matrix_coefficients = static_cast<zimg_matrix_coefficients_e>(format.matrix);
    result.transfer_characteristics = static_cast<zimg_transfer_characteristics_e>(format.transfer);
    result.pixel_range = format.full_range ? ZIMG_RANGE_FULL : ZIMG_RANGE_LIMITED;
    // FFmpeg counts the same places from 1 on.
    result.chroma_location =
        static_cast<zimg_chroma_location_e>(std::max(0, format.chroma_location - 1));
    return result;
  }

  Window(const Format& shape, const Access& samples, bool source, int width, int height,
         unsigned lines)
      : format(shape), access(samples), is_source(source) {
    const unsigned mask = zimg_select_buffer_mask(lines);
    const int kept = static_cast<int>(std::min(mask, static_cast<unsigned>(height - 1))) + 1;
    memory.create(3 * kept, FFALIGN(width, 16), CV_32F);  // lines of whole 64 bytes
    for (int c = 0; c < 3; ++c) {
      buffer.plane[c] = {memory.ptr(c * kept), static_cast<std::ptrdiff_t>(memory.step), mask};
    }
  }

  /// Moves columns [left, right) of the lines from `y` on, as many as share a line of chroma,
  /// between picture and window. Beyond the picture its last row and column are repeated.
  void move(int y, int left, int right) const {
    const int size = format.depth == 32 ? 4 : 2;  // of a sample in bytes
    for (int c = 0; c < (format.gray ? 1 : 3); ++c) {
      const int log2_width = c == 0 ? 0 : format.log2_chroma_width;
      const int log2_height = c == 0 ? 0 : format.log2_chroma_height;
      const int columns = AV_CEIL_RSHIFT(format.width, log2_width);
      const int rows = AV_CEIL_RSHIFT(format.height, log2_height);
      const int begin = left >> log2_width, end = AV_CEIL_RSHIFT(right, log2_width);
      const int below = (y + (1 << format.log2_chroma_height)) >> log2_height;
      for (int row = y >> log2_height; row < below && (is_source || row < rows); ++row) {
        auto* line = static_cast<std::uint8_t*>(
            buffer.line_at(static_cast<unsigned>(row), static_cast<unsigned>(c)));
        access(c, begin, std::min(row, rows - 1), std::min(end, columns) - begin,
               line + begin * size);
        for (int x = columns; x < end; ++x) {
          std::memcpy(line + x * size, line + (columns - 1) * size, static_cast<std::size_t>(size));
        }
      }
    }
  }

  static int on_lines(void* window, unsigned y, unsigned left, unsigned right) {
    static_cast<const Window*>(window)->move(static_cast<int>(y), static_cast<int>(left),
                                             static_cast<int>(right));
    return 0;
  }

  const Format& format;
  const Access& access;
  bool is_source;
  cv::Mat memory;
  zimgxx::zimage_buffer buffer;
};

void ColorConverter::convert(const Format& source, const Access& read, const Format& target,
                             const Access& write) {
  constexpr int least = 16;  // smaller pictures have less chroma than the kernel is long
  const int chroma_width = 1 << std::max(source.log2_chroma_width, target.log2_chroma_width);
  const int chroma_height = 1 << std::max(source.log2_chroma_height, target.log2_chroma_height);
  const int width = std::max(least, FFALIGN(source.width, chroma_width));
  const int height = std::max(least, FFALIGN(source.height, chroma_height));
  try {
    if (!graph_ || source != source_ || target != target_) {
      zimgxx::zfilter_graph_builder_params parameters;
      parameters.resample_filter_uv = ZIMG_RESIZE_BICUBIC;
      parameters.filter_param_a_uv = 0;  // with the next one: Catmull-Rom
      parameters.filter_param_b_uv = 0.5;
      graph_ = zimgxx::FilterGraph::build(Window::described(source, width, height),
                                          Window::described(target, width, height), &parameters);
      source_ = source;
      target_ = target;
    }
    Window from(source, read, true, width, height, graph_.get_input_buffering());
    Window to(target, write, false, width, height, graph_.get_output_buffering());
    cv::Mat working_memory(1, static_cast<int>(graph_.get_tmp_size()), CV_8U);
    graph_.process(from.buffer.as_const(), to.buffer, working_memory.data, Window::on_lines, &from,
                   Window::on_lines, &to);
  } catch (const zimgxx::zerror& error) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("colours encoded as {} cannot be converted ({}); first convert the "
                            "video to BT.709 or non-constant luminance BT.2020",
                            name_of_matrix(std::max(source.matrix, target.matrix)), error.msg));
  }
}

ColorConverter::Format ColorConverter::format_of(const AVFrame& picture) {
  const AVPixFmtDescriptor& descriptor = descriptor_of(picture);
  Format format;
  format.width = picture.width;
  format.height = picture.height;
  format.depth = std::max(8, sample_depth(descriptor));
  if (is_rgb(descriptor)) return format;
  format.full_range = picture.color_range == AVCOL_RANGE_JPEG;
  format.gray = is_gray(descriptor);
  format.matrix = picture.colorspace;
  format.log2_chroma_width = descriptor.log2_chroma_w;
  format.log2_chroma_height = descriptor.log2_chroma_h;
  format.chroma_location = picture.chroma_location;
  return format;
}

void ColorConverter::from_picture(const AVFrame& picture, int depth, const Access& write) {
  const AVPixFmtDescriptor& descriptor = descriptor_of(picture);
  if (!has_plain_samples(picture)) {
    return from_picture(*with_plain_samples(picture), depth, write);
  }
  const Format source = format_of(picture);
  const bool palette = is_palette(descriptor);
  const Access read = [&](int component, int x, int y, int count, void* samples) {
    auto* codes = static_cast<std::uint16_t*>(samples);
    const auto copy = [&](const auto* stored) { std::copy_n(stored, count, codes); };
    if (with_side_by_side(picture, descriptor, component, x, y, copy)) return;
    const int stored = palette ? 0 : component;
    av_read_image_line2(samples, const_cast<const std::uint8_t**>(picture.data), picture.linesize,
                        &descriptor, x, y, stored, count, 0, source.depth == 32 ? 4 : 2);
    const int stored_depth = descriptor.comp[stored].depth;
    if (palette) {
      const auto* colours = reinterpret_cast<const std::uint32_t*>(picture.data[1]);
      for (int i = 0; i < count; ++i) {
        codes[i] = static_cast<std::uint8_t>(colours[codes[i]] >> (16 - 8 * component));
      }
    } else if (stored_depth < source.depth) {  // RGB of few bits
      const int top = (1 << source.depth) - 1, stored_top = (1 << stored_depth) - 1;
      for (int i = 0; i < count; ++i) {
        codes[i] = static_cast<std::uint16_t>((codes[i] * top + stored_top / 2) / stored_top);
      }
    }
  };
  Format target;
  target.width = picture.width;
  target.height = picture.height;
  target.depth = depth;
  convert(source, read, target, write);
}

void ColorConverter::to_frame(const AVFrame& picture, Frame& frame) {
  frame.resize(picture.width, picture.height);
  from_picture(picture, 32, [&](int component, int x, int y, int count, const void* samples) {
    std::memcpy(frame.plane(component) + static_cast<std::ptrdiff_t>(y) * frame.width + x, samples,
                sizeof(float) * static_cast<std::size_t>(count));
  });
}

void ColorConverter::to_bytes(const AVFrame& picture, std::uint8_t* rgb) {
  if (video_to_bytes(picture, rgb)) return;
  from_picture(picture, 8, [&](int component, int x, int y, int count, const void* samples) {
    const auto* codes = static_cast<const std::uint16_t*>(samples);
    const std::ptrdiff_t row = static_cast<std::ptrdiff_t>(component) * picture.height + y;
    std::copy(codes, codes + count, rgb + row * picture.width + x);
  });
}

void ColorConverter::to_picture(const Frame& frame, AVFrame& picture, int transfer) {
  if (frame.width != picture.width || frame.height != picture.height) {
    throw Error(fmt::format("got a frame of {}x{}, expected {}x{}", frame.width, frame.height,
                            picture.width, picture.height));
  }
  // FFmpeg adds the bits of samples to those that are there.
  for (const AVBufferRef* buffer : picture.buf) {
    if (buffer != nullptr) std::memset(buffer->data, 0, buffer->size);
  }
  Format source;
  source.width = frame.width;
  source.height = frame.height;
  source.transfer = transfer;
  Format target = format_of(picture);
  if (transfer != AVCOL_TRC_UNSPECIFIED) target.transfer = picture.color_trc;
  const AVPixFmtDescriptor& descriptor = descriptor_of(picture);
  convert(
      source,
      [&](int component, int x, int y, int count, void* samples) {
        std::memcpy(samples,
                    frame.plane(component) + static_cast<std::ptrdiff_t>(y) * frame.width + x,
                    sizeof(float) * static_cast<std::size_t>(count));
      },
      target,
      [&](int component, int x, int y, int count, const void* samples) {
        const auto copy = [&](auto* stored) {
          std::copy_n(static_cast<const std::uint16_t*>(samples), count, stored);
        };
        if (with_side_by_side(picture, descriptor, component, x, y, copy)) return;
        av_write_image_line2(samples, picture.data, picture.linesize, &descriptor, x, y, component,
                             count, target.depth == 32 ? 4 : 2);
      });
}

void to_rgb_bytes(const Frame& frame, std::uint8_t* rgb) {
  const int count = static_cast<int>(frame.rgb.size());
  const cv::Mat values(1, count, CV_32F, const_cast<float*>(frame.rgb.data()));
  cv::Mat codes(1, count, CV_8U, rgb);
  values.convertTo(codes, CV_8U, 255);
}

}  // namespace oasis::media
