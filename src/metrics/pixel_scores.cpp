#include "metrics/pixel_scores.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <numeric>
#include <vector>

#include "core/cpu_clones.h"
#include "core/luma.h"
#include "metrics/value_named.h"

namespace oasis::metrics {
namespace {

// A scored plane from R, G and B, all in [0, 1].
struct Plane {
  std::array<double, 3> weights;
  double offset = 0;
};

std::vector<Plane> planes_of(ScoreChannels channels) {
  switch (channels) {
    case ScoreChannels::rgb:
      return {{{1, 0, 0}}, {{0, 1, 0}}, {{0, 0, 1}}};
    case ScoreChannels::y_yiq:
      return {{{kLumaRed, kLumaGreen, kLumaBlue}}};
    case ScoreChannels::y_bt601:
      return {{{65.481 / 255, 128.553 / 255, 24.966 / 255}, 16.0 / 255}};
    case ScoreChannels::dove_y:
      return {{{0.257, 0.504, 0.098}, 0.0625}};
  }
  return {};
}

// Both write code values 0..255 of a plane's row; the row's r, g and b reach from 0 to `white`.
template <typename Sample>
OASIS_CLONES_EXACT void plane_row(const Sample* r, const Sample* g, const Sample* b,
                                  std::int64_t count, const Plane& plane, float white,
                                  float* __restrict out) {
  const double scale = 255.0 / static_cast<double>(white);
  const auto wr = static_cast<float>(plane.weights[0] * scale);
  const auto wg = static_cast<float>(plane.weights[1] * scale);
  const auto wb = static_cast<float>(plane.weights[2] * scale);
  const auto offset = static_cast<float>(plane.offset * 255.0);
  for (std::int64_t x = 0; x < count; ++x) out[x] = wr * r[x] + wg * g[x] + wb * b[x] + offset;
}

// Rounded half to even, with IQA-PyTorch's float32 arithmetic before the rounding.
template <typename Sample>
OASIS_CLONES_EXACT void rounded_plane_row(const Sample* r, const Sample* g, const Sample* b,
                                          std::int64_t count, const Plane& plane, float white,
                                          float* __restrict out) {
  const auto wr = static_cast<float>(plane.weights[0]);
  const auto wg = static_cast<float>(plane.weights[1]);
  const auto wb = static_cast<float>(plane.weights[2]);
  const auto offset = static_cast<float>(plane.offset);
  for (std::int64_t x = 0; x < count; ++x) {
    const float y = wr * (r[x] / white) + wg * (g[x] / white) + wb * (b[x] / white) + offset;
    out[x] = std::nearbyint(255.0F * y);
  }
}

OASIS_CLONES_EXACT void widen_row(const std::uint8_t* codes, std::int64_t count,
                                  float* __restrict out) {
  for (std::int64_t x = 0; x < count; ++x) out[x] = codes[x];
}

/// Rows of R, G and B.
using RgbRow = std::array<const float*, 3>;

/// The scored planes of one frame `[3, H, W]`.
class FramePlanes {
 public:
  FramePlanes(const at::Tensor& frame, const ScoreOptions& options)
      : white(frame.scalar_type() == at::kByte ? 255.0F : 1.0F),
        planes(planes_of(options.channels)) {
    const std::int64_t border = options.crop_border;
    rows = frame.size(1) - 2 * border;
    cols = frame.size(2) - 2 * border;
    if (border < 0 || rows < 1 || cols < 1) {
      throw Error(
          ExitCode::usage,
          fmt::format("a border of {} pixels cannot be cropped from {}x{}; choose a smaller one",
                      border, frame.size(2), frame.size(1)));
    }
    rgb_ = frame.narrow(1, border, rows).narrow(2, border, cols);
    if (rgb_.stride(2) != 1) rgb_ = rgb_.contiguous();
  }

  std::int64_t count() const { return static_cast<std::int64_t>(planes.size()); }

  /// A row of the frame, from 0 to `white`; `memory`: 3 * `cols` values, where it may lie.
  RgbRow row(std::int64_t y, float* memory) const {
    RgbRow result{};
    for (std::int64_t c = 0; c < 3; ++c) {
      const std::int64_t start = c * rgb_.stride(0) + y * rgb_.stride(1);
      auto& channel = result[static_cast<std::size_t>(c)];
      if (rgb_.scalar_type() == at::kFloat) {
        channel = rgb_.const_data_ptr<float>() + start;
      } else {
        channel = memory + c * cols;
        widen_row(rgb_.const_data_ptr<std::uint8_t>() + start, cols, memory + c * cols);
      }
    }
    return result;
  }

  /// A row of a plane in code values, `cols` of them; `rounded`: to whole numbers.
  void read(std::int64_t y, const Plane& plane, bool rounded, float* codes) const {
    const auto read_from = [&]<typename Sample>(const Sample* red) {
      red += y * rgb_.stride(1);
      const Sample* const green = red + rgb_.stride(0);
      const Sample* const blue = green + rgb_.stride(0);
      (rounded ? rounded_plane_row<Sample> : plane_row<Sample>)(red, green, blue, cols, plane,
                                                                white, codes);
    };
    rgb_.scalar_type() == at::kFloat ? read_from(rgb_.const_data_ptr<float>())
                                     : read_from(rgb_.const_data_ptr<std::uint8_t>());
  }

  std::int64_t rows = 0;
  std::int64_t cols = 0;
  float white;
  std::vector<Plane> planes;

 private:
  at::Tensor rgb_;
};

/// As many rows as make a thread worth waking: those that have nothing to do burn processor time.
std::int64_t rows_for_a_thread(std::int64_t cols) {
  constexpr std::int64_t pixels = 1 << 16;
  return std::max<std::int64_t>(1, pixels / cols);
}

template <typename Score>
at::Tensor score_frames(const at::Tensor& pred, const at::Tensor& reference, const char* what,
                        const Score& score) {
  const auto supported = [](const at::Tensor& frames) {
    return frames.dim() == 4 && frames.size(1) == 3 && frames.device().is_cpu() &&
           (frames.scalar_type() == at::kByte || frames.scalar_type() == at::kFloat);
  };
  if (!supported(pred) || !supported(reference) || pred.sizes() != reference.sizes()) {
    throw Error(
        fmt::format("{} needs two clips [F, 3, H, W] of one size, 8 bit or float32, on the CPU; "
                    "not [{}] and [{}]",
                    what, fmt::join(pred.sizes(), ", "), fmt::join(reference.sizes(), ", ")));
  }
  at::Tensor scores = at::empty({pred.size(0)}, at::kDouble);
  for (std::int64_t frame = 0; frame < pred.size(0); ++frame) {
    scores.mutable_data_ptr<double>()[frame] = score(pred[frame], reference[frame]);
  }
  return scores;
}

/// Sums over the pixels of a row.
struct DifferenceSums {
  double plain = 0, squared = 0;
};

// Of a plane of two pictures, in code values.
OASIS_CLONES_EXACT DifferenceSums sum_differences(const RgbRow& a, float white_a, const RgbRow& b,
                                                  float white_b, std::int64_t count,
                                                  const Plane& plane) {
  const double scale_a = 255.0 / white_a;
  const double scale_b = 255.0 / white_b;
  const auto [ar, ag, ab] = a;
  const auto [br, bg, bb] = b;
  const auto [wr, wg, wb] = plane.weights;
  double sum = 0;
  double squares = 0;
#pragma omp simd reduction(+ : sum, squares)
  for (std::int64_t x = 0; x < count; ++x) {
    const double difference = wr * (ar[x] * scale_a - br[x] * scale_b) +
                              wg * (ag[x] * scale_a - bg[x] * scale_b) +
                              wb * (ab[x] * scale_a - bb[x] * scale_b);
    sum += difference;
    squares += difference * difference;
  }
  return {sum, squares};
}

// The mean squared difference in units of full scale; `centred`: after the mean difference of each
// plane was taken off. Rows are added in order, whatever the threads.
double squared_error(const FramePlanes& a, const FramePlanes& b, bool centred) {
  std::vector<DifferenceSums> sums(static_cast<std::size_t>(a.count() * a.rows));
  at::parallel_for(0, a.rows, rows_for_a_thread(a.cols), [&](std::int64_t begin, std::int64_t end) {
    std::vector<float> memory_a(static_cast<std::size_t>(3 * a.cols));
    std::vector<float> memory_b(memory_a.size());
    for (std::int64_t y = begin; y < end; ++y) {
      const RgbRow row_a = a.row(y, memory_a.data());
      const RgbRow row_b = b.row(y, memory_b.data());
      for (std::int64_t plane = 0; plane < a.count(); ++plane) {
        sums[static_cast<std::size_t>(plane * a.rows + y)] = sum_differences(
            row_a, a.white, row_b, b.white, a.cols, a.planes[static_cast<std::size_t>(plane)]);
      }
    }
  });
  const auto pixels = static_cast<double>(a.rows * a.cols);
  double error = 0;
  for (std::int64_t plane = 0; plane < a.count(); ++plane) {
    DifferenceSums total;
    for (std::int64_t y = 0; y < a.rows; ++y) {
      const DifferenceSums& row = sums[static_cast<std::size_t>(plane * a.rows + y)];
      total.plain += row.plain;
      total.squared += row.squared;
    }
    const double shift = centred ? total.plain * total.plain / pixels : 0.0;
    // Rounding must not make it negative. With the arguments in this order, NaN stays NaN.
    error += std::max(total.squared - shift, 0.0);
  }
  return error / (255.0 * 255.0 * pixels * static_cast<double>(a.count()));
}

// The same of R, G and B in bytes, to the bit: whole numbers need no planes.
OASIS_CLONES_EXACT double squared_error_of_bytes(const std::uint8_t* a, const std::uint8_t* b,
                                                 std::int64_t count) {
  constexpr std::int64_t at_once = 32768;  // 255 * 255 times this fits into 32 bits
  std::uint64_t total = 0;
  for (std::int64_t first = 0; first < count; first += at_once) {
    std::uint32_t sum = 0;
    for (std::int64_t i = first; i < std::min(first + at_once, count); ++i) {
      const int difference = a[i] - b[i];
      sum += static_cast<std::uint32_t>(difference * difference);
    }
    total += sum;
  }
  return static_cast<double>(total) / (255.0 * 255.0 * static_cast<double>(count));
}

at::Tensor decibels(const at::Tensor& pred, const at::Tensor& reference,
                    const ScoreOptions& options, bool centred) {
  const double floor = options.variant == ScoreVariant::pyiqa ? 1e-8 : 0.0;
  return score_frames(pred, reference, "PSNR", [&](const at::Tensor& a, const at::Tensor& b) {
    const bool plain = options.channels == ScoreChannels::rgb && !centred &&
                       options.crop_border == 0 && a.scalar_type() == at::kByte &&
                       b.scalar_type() == at::kByte;
    const double error =
        plain ? squared_error_of_bytes(a.contiguous().const_data_ptr<std::uint8_t>(),
                                       b.contiguous().const_data_ptr<std::uint8_t>(), a.numel())
              : squared_error({a, options}, {b, options}, centred);
    return -10.0 * std::log10(error + floor);
  });
}

constexpr std::int64_t kTaps = 11;
using Window = std::array<float, kTaps>;  // of one axis; the published one is its outer product

Window gaussian_window() {
  std::array<double, kTaps> window{};
  for (std::size_t i = 0; i < window.size(); ++i) {
    window[i] = std::exp(-std::pow(static_cast<double>(i) - kTaps / 2, 2) / (2 * 1.5 * 1.5));
  }
  const double sum = std::accumulate(window.begin(), window.end(), 0.0);
  Window result{};
  std::transform(window.begin(), window.end(), result.begin(),
                 [sum](double weight) { return static_cast<float>(weight / sum); });
  return result;
}

/// Rows of the sum of two pictures and of their difference, less a value near their means: where
/// pictures are alike, float32 keeps what little they differ by.
struct Pair {
  std::vector<float> sum, difference;
  float mean_sum = 0, mean_difference = 0;
};

OASIS_CLONES_EXACT void pair_up(const float* a, const float* b, std::int64_t count, float mean_sum,
                                float mean_difference, float* __restrict sum,
                                float* __restrict difference) {
  for (std::int64_t x = 0; x < count; ++x) {
    sum[x] = a[x] + b[x] - mean_sum;
    difference[x] = a[x] - b[x] - mean_difference;
  }
}

// Means of x and of its squares down the columns of 11 rows.
OASIS_CLONES void filter_down(const float* x, std::int64_t cols, const Window& window,
                              float* __restrict mean, float* __restrict squares) {
  const Window w = window;
  for (std::int64_t col = 0; col < cols; ++col) {
    const float centre = x[col + kTaps / 2 * cols];
    float sum = w[kTaps / 2] * centre;
    float sum_of_squares = sum * centre;
#pragma GCC unroll 5
    for (std::int64_t i = 0; i < kTaps / 2; ++i) {
      const float weight = w[static_cast<std::size_t>(i)];
      const float above = x[col + i * cols];
      const float below = x[col + (kTaps - 1 - i) * cols];
      sum += weight * (above + below);
      sum_of_squares += weight * (above * above + below * below);
    }
    mean[col] = sum;
    squares[col] = sum_of_squares;
  }
}

/// What `filter_down` made of the sum s and the difference d of two pictures.
struct Columns {
  std::vector<float> s, s_squared, d, d_squared;
};

// What `count` windows side by side lack of a similarity of 1, added up. With the means m and the
// variances v of sum and difference, Wang's two terms are 1 - m(d)^2 / ((m(s)^2 + m(d)^2) / 2 + C1)
// and the same of v(d), v(s) and C2. `most`: that the second one may lack.
OASIS_CLONES float lacking(const Columns& columns, const Pair& pair, std::int64_t count,
                           const Window& window, float most) {
  constexpr float c1 = 0.01F * 255 * 0.01F * 255;
  constexpr float c2 = 0.03F * 255 * 0.03F * 255;
  const Window w = window;
  const float* const s = columns.s.data();
  const float* const ss = columns.s_squared.data();
  const float* const d = columns.d.data();
  const float* const dd = columns.d_squared.data();
  const float shift_s = pair.mean_sum;
  const float shift_d = pair.mean_difference;
  float total = 0;
#pragma omp simd reduction(+ : total)
  for (std::int64_t x = 0; x < count; ++x) {
    float mean_s = w[kTaps / 2] * s[x + kTaps / 2];
    float mean_d = w[kTaps / 2] * d[x + kTaps / 2];
    float squares_s = w[kTaps / 2] * ss[x + kTaps / 2];
    float squares_d = w[kTaps / 2] * dd[x + kTaps / 2];
#pragma GCC unroll 5
    for (std::int64_t i = 0; i < kTaps / 2; ++i) {
      const float weight = w[static_cast<std::size_t>(i)];
      const std::int64_t left = x + i;
      const std::int64_t right = x + kTaps - 1 - i;
      mean_s += weight * (s[left] + s[right]);
      mean_d += weight * (d[left] + d[right]);
      squares_s += weight * (ss[left] + ss[right]);
      squares_d += weight * (dd[left] + dd[right]);
    }
    const float variance_s = squares_s - mean_s * mean_s;
    const float variance_d = squares_d - mean_d * mean_d;
    const float m_s = mean_s + shift_s;
    const float m_d = (mean_d + shift_d) * (mean_d + shift_d);
    const float brightness = (m_s * m_s + m_d) / 2 + c1;
    const float contrast = (variance_s + variance_d) / 2 + c2;
    const float lost = variance_d < most * contrast ? variance_d : most * contrast;
    total += (m_d * contrast + lost * brightness - m_d * lost) / (brightness * contrast);
  }
  return total;
}

/// Rows `first` to `first` + `height` of a plane of both pictures.
void read_pair(const FramePlanes& a, const FramePlanes& b, const Plane& plane, bool rounded,
               std::int64_t first, std::int64_t height, Pair& pair) {
  std::vector<float> row_a(static_cast<std::size_t>(a.cols));
  std::vector<float> row_b(row_a.size());
  pair.sum.resize(static_cast<std::size_t>(height * a.cols));
  pair.difference.resize(pair.sum.size());
  for (std::int64_t y = 0; y < height; ++y) {
    a.read(first + y, plane, rounded, row_a.data());
    b.read(first + y, plane, rounded, row_b.data());
    if (y == 0) {
      const auto mean = [&](const std::vector<float>& row) {
        return std::accumulate(row.begin(), row.end(), 0.0) / static_cast<double>(a.cols);
      };
      pair.mean_sum = static_cast<float>(mean(row_a) + mean(row_b));
      pair.mean_difference = static_cast<float>(mean(row_a) - mean(row_b));
    }
    pair_up(row_a.data(), row_b.data(), a.cols, pair.mean_sum, pair.mean_difference,
            pair.sum.data() + y * a.cols, pair.difference.data() + y * a.cols);
  }
}

// `rounded`: code values are whole numbers, and contrast lacks 1 at most, as IQA-PyTorch has it.
double similarity(const FramePlanes& a, const FramePlanes& b, bool rounded) {
  const float most = rounded ? 1.0F : std::numeric_limits<float>::infinity();
  constexpr std::int64_t rows_per_strip = 128;
  const Window window = gaussian_window();
  const std::int64_t rows = a.rows - kTaps + 1;
  const std::int64_t count = a.cols - kTaps + 1;
  const std::int64_t strips = (rows + rows_per_strip - 1) / rows_per_strip;
  const std::int64_t grain = rows_for_a_thread(a.cols) / rows_per_strip + 1;
  // Fixed strips, added in order: the same bits on any number of threads.
  std::vector<double> sums(static_cast<std::size_t>(strips * a.count()));
  at::parallel_for(0, strips * a.count(), grain, [&](std::int64_t begin, std::int64_t end) {
    const std::vector<float> line(static_cast<std::size_t>(a.cols));
    Columns columns = {line, line, line, line};
    Pair pair;
    for (std::int64_t strip = begin; strip < end; ++strip) {
      const std::int64_t first = strip % strips * rows_per_strip;
      const std::int64_t windows = std::min(rows_per_strip, rows - first);
      read_pair(a, b, a.planes[static_cast<std::size_t>(strip / strips)], rounded, first,
                windows + kTaps - 1, pair);
      for (std::int64_t row = 0; row < windows; ++row) {
        filter_down(pair.sum.data() + row * a.cols, a.cols, window, columns.s.data(),
                    columns.s_squared.data());
        filter_down(pair.difference.data() + row * a.cols, a.cols, window, columns.d.data(),
                    columns.d_squared.data());
        sums[static_cast<std::size_t>(strip)] += lacking(columns, pair, count, window, most);
      }
    }
  });
  return 1 - std::accumulate(sums.begin(), sums.end(), 0.0) /
                 static_cast<double>(rows * count * a.count());
}

}  // namespace

ScoreVariant score_variant_from(const std::string& name) {
  return value_named<ScoreVariant>(name, std::array{"pyiqa", "basicsr"});
}

ScoreChannels score_channels_from(const std::string& name) {
  if (name == "y") return ScoreChannels::y_yiq;
  return value_named<ScoreChannels>(name, std::array{"rgb", "y_yiq", "y_bt601", "dove_y"});
}

std::string describe(ScoreVariant variant) {
  return variant == ScoreVariant::pyiqa ? "IQA-PyTorch" : "BasicSR";
}

std::string describe(ScoreChannels channels) {
  constexpr std::array texts = {"RGB", "Y = 0.299 R + 0.587 G + 0.114 B", "Y of BT.601, 16 to 235",
                                "Y = 0.257 R + 0.504 G + 0.098 B + 0.0625"};
  return texts[static_cast<std::size_t>(channels)];
}

at::Tensor psnr(const at::Tensor& pred, const at::Tensor& reference, const ScoreOptions& options) {
  return decibels(pred, reference, options, /*centred=*/false);
}

at::Tensor psnr_centred(const at::Tensor& pred, const at::Tensor& reference,
                        const ScoreOptions& options) {
  return decibels(pred, reference, options, /*centred=*/true);
}

at::Tensor ssim(const at::Tensor& pred, const at::Tensor& reference, const ScoreOptions& options) {
  return score_frames(pred, reference, "SSIM", [&](const at::Tensor& a, const at::Tensor& b) {
    const FramePlanes planes(a, options);
    if (planes.rows < kTaps || planes.cols < kTaps) {
      throw Error(fmt::format("SSIM needs frames of at least 11x11 pixels, not {}x{}", planes.cols,
                              planes.rows));
    }
    return similarity(planes, {b, options}, options.variant == ScoreVariant::pyiqa);
  });
}

}  // namespace oasis::metrics
