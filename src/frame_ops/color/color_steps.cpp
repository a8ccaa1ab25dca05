#include "frame_ops/color/color_steps.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/cpu_clones.h"
#include "frame_ops/custom_kernels.h"
#include "kernels/color_fix_math.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

constexpr std::int64_t kColorRowsPerTask = 16;

bool is_plain_float(const at::Tensor& x) {
  return x.scalar_type() == at::kFloat && !x.requires_grad() && x.numel() > 0;
}

/// Returns the integer scale from `cells` to `pixels`. Throws if shapes or devices do not match.
std::int64_t cell_scale(const at::Tensor& cells, const at::Tensor& pixels) {
  if (cells.dim() == 3 && pixels.dim() == 3 && cells.numel() > 0 &&
      cells.device() == pixels.device()) {
    const std::int64_t scale = pixels.size(2) / cells.size(2);
    if (scale > 0 && pixels.size(0) == cells.size(0) && pixels.size(1) == scale * cells.size(1) &&
        pixels.size(2) == scale * cells.size(2)) {
      return scale;
    }
  }
  throw Error(fmt::format(
      "colour correction needs frames [C, h, w] and [C, s h, s w] on one device, not [{}] and [{}]",
      fmt::join(cells.sizes(), ", "), fmt::join(pixels.sizes(), ", ")));
}

OASIS_CLONES_EXACT void accumulate_clamped(const float* pixels, std::int64_t count,
                                           float* __restrict sums) {
  for (std::int64_t x = 0; x < count; ++x) sums[x] += kernels::unit_clamped(pixels[x]);
}

at::Tensor cell_errors_by_rows(const at::Tensor& cells, const at::Tensor& pixels,
                               std::int64_t scale) {
  const std::int64_t width = cells.size(2), wide = pixels.size(2);
  at::Tensor errors = cells.clone(at::MemoryFormat::Contiguous);
  const float* from = pixels.const_data_ptr<float>();
  float* to = errors.mutable_data_ptr<float>();
  const auto rows = [&](std::int64_t begin, std::int64_t end) {
    std::vector<float> columns(static_cast<std::size_t>(wide));
    for (std::int64_t row = begin; row < end; ++row) {
      std::ranges::fill(columns, 0.0F);
      for (std::int64_t y = scale * row; y < scale * (row + 1); ++y) {
        accumulate_clamped(from + y * wide, wide, columns.data());
      }
      const float* column = columns.data();
      for (std::int64_t x = 0; x < width; ++x) {
        float sum = 0;
        for (std::int64_t i = 0; i < scale; ++i) sum += *column++;
        to[row * width + x] -= sum / static_cast<float>(scale * scale);
      }
    }
  };
  at::parallel_for(0, cells.size(0) * cells.size(1), kColorRowsPerTask, rows);
  return errors;
}

OASIS_CLONES_EXACT void binomial_row(const float* before, const float* middle, const float* after,
                                     std::int64_t count, float* __restrict out) {
  for (std::int64_t x = 0; x < count; ++x) {
    out[x] = kernels::binomial_of(before[x], middle[x], after[x]);
  }
}

at::Tensor binomial_blur_by_rows(const at::Tensor& planes, std::int64_t reach) {
  const std::int64_t height = planes.size(-2), width = planes.size(-1);
  at::Tensor blurred = at::empty(planes.sizes(), planes.options());
  const float* from = planes.const_data_ptr<float>();
  float* to = blurred.mutable_data_ptr<float>();
  const auto rows = [&](std::int64_t begin, std::int64_t end) {
    std::vector<float> padded(static_cast<std::size_t>(width + 2 * reach));
    float* middle = padded.data() + reach;
    for (std::int64_t row = begin; row < end; ++row) {
      const std::int64_t y = row % height;
      binomial_row(from + (row - std::min(reach, y)) * width, from + row * width,
                   from + (row + std::min(reach, height - 1 - y)) * width, width, middle);
      std::fill_n(padded.data(), reach, middle[0]);
      std::fill_n(middle + width, reach, middle[width - 1]);
      binomial_row(padded.data(), middle, middle + reach, width, to + row * width);
    }
  };
  at::parallel_for(0, planes.numel() / width, kColorRowsPerTask, rows);
  return blurred;
}

/// Applies the filter [1 2 1] / 4, dilated by `reach`, along `axis`. The input must be padded by
/// `reach` at both ends of that axis.
at::Tensor binomial_along(const at::Tensor& padded, std::int64_t axis, std::int64_t reach) {
  const std::int64_t size = padded.size(axis) - 2 * reach;
  return 0.5 * padded.narrow(axis, reach, size) +
         0.25 * (padded.narrow(axis, 0, size) + padded.narrow(axis, 2 * reach, size));
}

template <bool clamps>
OASIS_CLONES_EXACT void add_interpolated(const float* pixels, const float* upper,
                                         const float* lower, float fraction, std::int64_t count,
                                         float* __restrict out) {
  for (std::int64_t x = 0; x < count; ++x) {
    const float shift = kernels::interpolated(upper[x], lower[x], fraction);
    const float sum = kernels::unit_clamped(pixels[x]) + shift;
    out[x] = clamps ? kernels::unit_clamped(sum) : sum;
  }
}

/// Interpolates rows of the low-resolution `cells` to the output width, and caches the last two.
class WidenedCells {
 public:
  WidenedCells(const at::Tensor& cells, int scale)
      : cells_(cells.const_data_ptr<float>()), width_(static_cast<int>(cells.size(2))) {
    for (int x = 0; x < scale * width_; ++x) {
      columns_.push_back(kernels::cells_around(x, scale, width_));
    }
    for (Kept& kept : kept_) kept.values.resize(columns_.size());
  }

  /// `index` counts rows across all planes: plane * height + y.
  const float* row(std::int64_t index) {
    Kept& kept = kept_[index % 2];
    if (std::exchange(kept.index, index) != index) {
      const float* from = cells_ + index * width_;
      std::ranges::transform(columns_, kept.values.begin(), [from](const kernels::CellPair& pair) {
        return kernels::interpolated(from[pair.first], from[pair.second], pair.fraction);
      });
    }
    return kept.values.data();
  }

 private:
  struct Kept {
    std::int64_t index = -1;
    std::vector<float> values;
  };

  const float* cells_;
  int width_;
  std::vector<kernels::CellPair> columns_;
  Kept kept_[2];
};

at::Tensor add_cells_by_rows(const at::Tensor& cells, const at::Tensor& pixels, int scale,
                             bool clamps) {
  const std::int64_t height = pixels.size(1), width = pixels.size(2);
  at::Tensor sum = at::empty(pixels.sizes(), pixels.options());
  const float* from = pixels.const_data_ptr<float>();
  float* to = sum.mutable_data_ptr<float>();
  const auto add = clamps ? add_interpolated<true> : add_interpolated<false>;
  const auto rows = [&](std::int64_t begin, std::int64_t end) {
    WidenedCells widened(cells, scale);
    for (std::int64_t row = begin; row < end; ++row) {
      const std::int64_t plane = row / height * cells.size(1);
      const kernels::CellPair pair = kernels::cells_around(static_cast<int>(row % height), scale,
                                                           static_cast<int>(cells.size(1)));
      add(from + row * width, widened.row(plane + pair.first), widened.row(plane + pair.second),
          pair.fraction, width, to + row * width);
    }
  };
  at::parallel_for(0, pixels.size(0) * height, kColorRowsPerTask, rows);
  return sum;
}

}  // namespace

at::Tensor cell_errors(const at::Tensor& cells, const at::Tensor& pixels) {
  const std::int64_t scale = cell_scale(cells, pixels);
  if (is_plain_float(cells) && is_plain_float(pixels)) {
    if (cells.is_cpu()) return cell_errors_by_rows(cells, pixels.contiguous(), scale);
    if (auto fused = try_cell_errors(cells, pixels)) return *fused;
  }
  return cells - at::avg_pool2d(pixels.clamp(0, 1), {scale, scale});
}

at::Tensor binomial_blur(const at::Tensor& planes, std::int64_t reach) {
  if (is_plain_float(planes)) {
    if (planes.is_cpu()) return binomial_blur_by_rows(planes.contiguous(), reach);
    if (auto fused = try_binomial_blur(planes, reach)) return *fused;
  }
  const at::Tensor padded = at::replication_pad2d(planes, {reach, reach, reach, reach});
  return binomial_along(binomial_along(padded, -1, reach), -2, reach);
}

at::Tensor add_cells(const at::Tensor& cells, const at::Tensor& pixels, bool clamps) {
  const auto scale = static_cast<int>(cell_scale(cells, pixels));
  if (is_plain_float(cells) && is_plain_float(pixels)) {
    if (cells.is_cpu()) {
      return add_cells_by_rows(cells.contiguous(), pixels.contiguous(), scale, clamps);
    }
    if (auto fused = try_add_cells(cells, pixels, clamps)) return *fused;
  }
  const at::Tensor shift = at::_upsample_bilinear2d_aa(cells.unsqueeze(0), pixels.sizes().slice(1),
                                                       /*align_corners=*/false);
  const at::Tensor sum = pixels.clamp(0, 1).add_(shift.squeeze(0));
  return clamps ? sum.clamp_(0, 1) : sum;
}

}  // namespace oasis::frame_ops
