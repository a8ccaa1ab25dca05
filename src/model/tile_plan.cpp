#include "oasis/model/tile_plan.h"

#include <ATen/ops/tensor.h>

#include <algorithm>

#include "model/tiles.h"
#include "oasis/model/clip_model.h"

namespace oasis::model {
namespace {

/// The shortest side with which `count` tiles cover `length`, a multiple of the model's step.
std::int64_t least_tile_side(const ClipRules& rules, std::int64_t length, std::int64_t count,
                             std::int64_t overlap) {
  const std::int64_t shared =
      padded_size(std::max(overlap, rules.tile_overlap), rules.size_step, 0);
  const std::int64_t covering = (length + (count - 1) * shared + count - 1) / count;
  // `plan_axis` shares at most half a tile.
  const std::int64_t least = std::max({kSmallestAutomaticTile, rules.min_size, 2 * shared});
  return std::min(length, padded_size(covering, rules.size_step, least));
}

}  // namespace

std::int64_t padded_size(std::int64_t size, std::int64_t step, std::int64_t min_size) {
  return (std::max(size, min_size) + step - 1) / step * step;
}

std::vector<Span> plan_axis(std::int64_t length, std::int64_t tile, std::int64_t overlap,
                            std::int64_t step) {
  if (tile >= length) return {{0, length}};
  // In units of `step`, so that every start is a multiple of it.
  const std::int64_t units = length / step;
  const std::int64_t tile_units = tile / step;
  const std::int64_t shared = std::min((overlap + step - 1) / step, tile_units / 2);
  const std::int64_t stride = std::max<std::int64_t>(1, tile_units - shared);
  const std::int64_t gaps = (units - tile_units + stride - 1) / stride;
  std::vector<Span> spans;
  for (std::int64_t i = 0; i <= gaps; ++i) {
    spans.push_back({(units - tile_units) * i / gaps * step, tile});
  }
  return spans;
}

TilePlan plan_tiles(Size frame, Size tile, std::int64_t overlap, std::int64_t size_step,
                    std::int64_t min_size) {
  TilePlan plan;
  plan.frame = frame;
  plan.padded = {padded_size(frame.width, size_step, min_size),
                 padded_size(frame.height, size_step, min_size)};
  const std::int64_t smallest = padded_size(1, size_step, min_size);
  const auto fit = [&](std::int64_t wanted, std::int64_t side, std::int64_t whole) {
    if (wanted <= 0 || wanted >= side) return whole;
    return std::min(whole, std::max(smallest, wanted / size_step * size_step));
  };
  const Size fitted{fit(tile.width, frame.width, plan.padded.width),
                    fit(tile.height, frame.height, plan.padded.height)};
  plan.rows = plan_axis(plan.padded.height, fitted.height, overlap, size_step);
  plan.cols = plan_axis(plan.padded.width, fitted.width, overlap, size_step);
  return plan;
}

double fade_in_weight(std::int64_t i, std::int64_t overlap) {
  return static_cast<double>(i + 1) / static_cast<double>(overlap + 1);
}

std::vector<std::vector<double>> blend_weights(const std::vector<Span>& spans,
                                               std::int64_t length) {
  std::vector<std::vector<double>> weights;
  std::vector<double> sums(static_cast<size_t>(length), 0.0);
  for (size_t s = 0; s < spans.size(); ++s) {
    const Span& span = spans[s];
    const std::int64_t before =
        s == 0 ? 0 : std::max<std::int64_t>(0, spans[s - 1].end() - span.first);
    const std::int64_t after =
        s + 1 == spans.size() ? 0 : std::max<std::int64_t>(0, span.end() - spans[s + 1].first);
    std::vector<double> weight(static_cast<size_t>(span.count), 1.0);
    for (std::int64_t i = 0; i < span.count; ++i) {
      double& value = weight[static_cast<size_t>(i)];
      if (i < before) value = std::min(value, fade_in_weight(i, before));
      const std::int64_t from_end = span.count - 1 - i;
      if (from_end < after) value = std::min(value, fade_in_weight(from_end, after));
      sums[static_cast<size_t>(span.first + i)] += value;
    }
    weights.push_back(std::move(weight));
  }
  for (size_t s = 0; s < spans.size(); ++s) {
    for (size_t i = 0; i < weights[s].size(); ++i) {
      weights[s][i] /= sums[static_cast<size_t>(spans[s].first) + i];
    }
  }
  return weights;
}

TilePlan tiles_for(const ClipRules& rules, Size frame, Size tile, std::int64_t overlap) {
  return plan_tiles(frame, rules.per_pixel_local ? Size{} : tile,
                    std::max(overlap, rules.tile_overlap), rules.size_step, rules.min_size);
}

std::vector<std::int64_t> tile_sides(const ClipRules& rules, std::int64_t side,
                                     std::int64_t overlap) {
  const std::int64_t length = padded_size(side, rules.size_step, rules.min_size);
  const std::int64_t shortest = least_tile_side(rules, length, length, overlap);
  std::vector<std::int64_t> sides{length};
  for (std::int64_t count = 2; sides.back() > shortest; ++count) {
    const std::int64_t next = least_tile_side(rules, length, count, overlap);
    if (next < sides.back()) sides.push_back(next);
  }
  return sides;
}

TilePlan with_least_tiles(const ClipRules& rules, const TilePlan& plan, std::int64_t overlap) {
  const auto side = [&](const std::vector<Span>& spans, std::int64_t length) {
    const auto count = static_cast<std::int64_t>(spans.size());
    return std::min(spans.front().count, least_tile_side(rules, length, count, overlap));
  };
  const Size tile{side(plan.cols, plan.padded.width), side(plan.rows, plan.padded.height)};
  return tiles_for(rules, plan.frame, tile, overlap);
}

std::vector<at::Tensor> tile_weights(const TilePlan& plan, c10::Device device, std::int64_t scale) {
  const auto axis = [device, scale](std::vector<Span> spans, std::int64_t length) {
    for (Span& span : spans) span = {scale * span.first, scale * span.count};
    std::vector<at::Tensor> shares;
    for (const auto& weights : blend_weights(spans, scale * length)) {
      shares.push_back(at::tensor(weights, at::kFloat).to(device));
    }
    return shares;
  };
  std::vector<at::Tensor> result;
  const auto columns = axis(plan.cols, plan.padded.width);
  for (const at::Tensor& row : axis(plan.rows, plan.padded.height)) {
    for (const at::Tensor& column : columns) result.push_back(row.unsqueeze(1).mul(column));
  }
  return result;
}

}  // namespace oasis::model
