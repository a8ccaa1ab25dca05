#include "media/color/video_to_bytes.h"

#include <algorithm>
#include <array>
#include <vector>

#include "core/cpu_clones.h"
#include "core/luma.h"

namespace oasis::media {
namespace {

/// The Y'CbCr to RGB coefficients for 8-bit code values, with Cb and Cr centred on 0. For example,
/// R = `y` * Y' + `offset` + `r_cr` * Cr.
struct CodeMatrix {
  float y, offset, r_cr, g_cb, g_cr, b_cb;
};

/// Derives the matrix from the luma weights of R and B (ITU-T H.273, equations 38 to 40).
CodeMatrix code_matrix(double kr, double kb, bool full_range) {
  const double luma = full_range ? 1 : 255.0 / 219;
  const double chroma = full_range ? 2 : 2 * 255.0 / 224;
  const double r_cr = chroma * (1 - kr), b_cb = chroma * (1 - kb), kg = 1 - kr - kb;
  return {static_cast<float>(luma),
          static_cast<float>(full_range ? 0 : -16 * luma),
          static_cast<float>(r_cr),
          static_cast<float>(-b_cb * kb / kg),
          static_cast<float>(-r_cr * kr / kg),
          static_cast<float>(b_cb)};
}

/// Interpolates a chroma row (Catmull-Rom) a quarter of the way from `rows[1]` to `rows[2]`, and
/// centres its values on 0. Pads `out` by mirroring: one sample before it and two after it.
OASIS_CLONES void between_rows(const std::array<const std::uint8_t*, 4>& rows, int count,
                               float* __restrict out) {
  const std::uint8_t *a = rows[0], *b = rows[1], *c = rows[2], *d = rows[3];
  for (int x = 0; x < count; ++x) {
    const int sum = 111 * b[x] + 29 * c[x] - 9 * a[x] - 3 * d[x] - 128 * 128;
    out[x] = static_cast<float>(sum) * (1 / 128.0F);
  }
  out[-1] = out[0];
  out[count] = out[count - 1];
  out[count + 1] = out[count - 2];
}

/// Upsamples a chroma row to one sample per pixel: even pixels copy a sample, and odd pixels are
/// interpolated halfway between two.
OASIS_CLONES void between_columns(const float* samples, std::ptrdiff_t count,
                                  float* __restrict out) {
  for (std::ptrdiff_t x = 0; x < count; ++x) {
    out[2 * x] = samples[x];
    out[2 * x + 1] =
        9 / 16.0F * (samples[x] + samples[x + 1]) - 1 / 16.0F * (samples[x - 1] + samples[x + 2]);
  }
}

[[gnu::always_inline]] inline std::uint8_t code_of(float value) {
  return static_cast<std::uint8_t>(std::min(std::max(value + 0.5F, 0.0F), 255.0F));
}

OASIS_CLONES void convert_row(const std::uint8_t* luma, const float* cb, const float* cr,
                              const CodeMatrix& matrix, int count, std::uint8_t* __restrict r,
                              std::uint8_t* __restrict g, std::uint8_t* __restrict b) {
  const auto [y, offset, r_cr, g_cb, g_cr, b_cb] = matrix;
  for (int x = 0; x < count; ++x) {
    const float gray = y * static_cast<float>(luma[x]) + offset;
    r[x] = code_of(gray + r_cr * cr[x]);
    g[x] = code_of(gray + g_cb * cb[x] + g_cr * cr[x]);
    b[x] = code_of(gray + b_cb * cb[x]);
  }
}

void convert_frame(const AVFrame& frame, const CodeMatrix& matrix, std::uint8_t* rgb) {
  const int width = frame.width, columns = width / 2, rows = frame.height / 2;
  const std::ptrdiff_t plane = static_cast<std::ptrdiff_t>(width) * frame.height;
  std::vector<float> samples(static_cast<std::size_t>(columns) + 3);
  std::array<std::vector<float>, 2> colours;
  for (int y = 0; y < frame.height; ++y) {
    const int towards = y % 2 == 0 ? -1 : 1;
    for (std::size_t c = 0; c < 2; ++c) {
      const auto row = [&](int i) {  // mirrored at the edges
        const int inside = i < 0 ? -1 - i : i < rows ? i : 2 * rows - 1 - i;
        return frame.data[c + 1] + static_cast<std::ptrdiff_t>(inside) * frame.linesize[c + 1];
      };
      const int near = y / 2;
      between_rows({row(near - towards), row(near), row(near + towards), row(near + 2 * towards)},
                   columns, samples.data() + 1);
      colours[c].resize(static_cast<std::size_t>(width));
      between_columns(samples.data() + 1, columns, colours[c].data());
    }
    const auto* luma = frame.data[0] + static_cast<std::ptrdiff_t>(y) * frame.linesize[0];
    std::uint8_t* const out = rgb + static_cast<std::ptrdiff_t>(y) * width;
    convert_row(luma, colours[0].data(), colours[1].data(), matrix, width, out, out + plane,
                out + 2 * plane);
  }
}

}  // namespace

bool video_to_bytes(const AVFrame& frame, std::uint8_t* rgb) {
  const bool planes = frame.format == AV_PIX_FMT_YUV420P || frame.format == AV_PIX_FMT_YUVJ420P;
  const bool whole =
      frame.width % 2 == 0 && frame.height % 2 == 0 && std::min(frame.width, frame.height) >= 8;
  if (!planes || !whole || frame.chroma_location > AVCHROMA_LOC_LEFT) return false;
  const bool full_range = frame.color_range == AVCOL_RANGE_JPEG;
  switch (frame.colorspace) {
    case AVCOL_SPC_BT709:
      convert_frame(frame, code_matrix(0.2126, 0.0722, full_range), rgb);
      return true;
    case AVCOL_SPC_BT470BG:
    case AVCOL_SPC_SMPTE170M:
      convert_frame(frame, code_matrix(kLumaRed, kLumaBlue, full_range), rgb);
      return true;
    default:
      return false;
  }
}

}  // namespace oasis::media
