#include "nn/conv/winograd.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <vector>

namespace oasis::nn {
namespace {

/// Convolves `image` `[m + 2, m * tiles + 2, C]` as one row of Winograd tiles. The result is
/// `columns` pixels wide.
at::Tensor convolve_tiles(const at::Tensor& image, const at::Tensor& weight, std::int64_t columns) {
  const std::int64_t side = image.size(0) - 2, points = (side + 2) * (side + 2);
  const TileRow read{(image.size(1) - 2) / side, image.size(2)};
  const TileRow made{read.tiles, weight.size(0)};
  std::vector<const float*> pixels;
  for (std::int64_t y = 0; y < image.size(0); ++y) {
    for (std::int64_t x = 0; x < image.size(1); ++x)
      pixels.push_back(image[y][x].data_ptr<float>());
  }
  const at::Tensor inputs = torch::zeros({points, read.stride()});
  winograd_inputs(pixels.data(), side, read, inputs.data_ptr<float>());
  const auto matrices = [](const at::Tensor& of, const TileRow& row) {
    return of.narrow(1, 0, row.tiles * row.channels).view({-1, row.tiles, row.channels});
  };
  const at::Tensor products = torch::zeros({points, made.stride()});
  matrices(products, made)
      .copy_(at::bmm(matrices(inputs, read), winograd_filters(weight, side).to(at::kFloat)));
  const at::Tensor bias = torch::zeros({made.channels}), slope = torch::ones({made.channels});
  at::Tensor out = torch::zeros({side, columns, made.channels});
  PixelRows to;
  to.out = out.data_ptr();
  to.row_stride = out.stride(0);
  to.column_stride = out.stride(1);
  to.rows = side;
  to.columns = columns;
  to.channels = made.channels;
  to.bias = bias.const_data_ptr<float>();
  to.slope = slope.const_data_ptr<float>();
  winograd_outputs(products.const_data_ptr<float>(), side, made, to);
  return out;
}

TEST(Winograd, TilesAreAConvolution) {
  const torch::NoGradGuard no_grad;
  torch::manual_seed(5);
  struct Case {
    std::int64_t side;
    double error;  // relative, root mean square
  };
  for (const Case& with : {Case{4, 1e-6}, Case{6, 4e-6}}) {
    const std::int64_t side = with.side, columns = 5 * side - 1;
    const at::Tensor image = torch::randn({side + 2, 5 * side + 2, 96});
    const at::Tensor weight = torch::randn({80, 96, 3, 3});
    const at::Tensor seen = image.to(at::kDouble).permute({2, 0, 1}).unsqueeze(0);
    const at::Tensor expected = at::conv2d(seen, weight.to(at::kDouble))[0].permute({1, 2, 0});
    const at::Tensor error =
        convolve_tiles(image, weight, columns) - expected.narrow(1, 0, columns);
    EXPECT_LE((error.norm() / expected.norm()).item<double>(), with.error) << side;
  }
}

TEST(Winograd, ProductsNeverOverwriteInputsThatAreStillNeeded) {
  constexpr std::int64_t points = 36;
  for (const std::int64_t outputs : {16, 64, 256}) {
    const TileRow read{7, 64}, made{7, outputs};
    const PointBuffer buffer(read, made);
    for (std::int64_t point = 0; point < points; ++point) {
      EXPECT_LE((point + 1) * made.stride(), buffer.inputs_offset + point * read.stride());
    }
    EXPECT_GE(buffer.size, buffer.inputs_offset + points * read.stride());
    EXPECT_LT(buffer.size, points * (read.stride() + made.stride()));
  }
}

}  // namespace
}  // namespace oasis::nn
