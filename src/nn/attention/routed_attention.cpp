#include "nn/attention/routed_attention.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>

#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

/// `pattern.attend`, with the result of a user's fast path checked.
at::Tensor attend_checked(const AttentionPattern& pattern, const at::Tensor& q, const at::Tensor& k,
                          const at::Tensor& v, const TokenGrid& grid) {
  at::Tensor out = pattern.attend(q, k, v, grid);
  if (!out.defined() || out.sizes() != q.sizes() || out.scalar_type() != q.scalar_type() ||
      out.device() != q.device()) {
    throw Error(
        fmt::format("attention pattern '{}': attend() must return a tensor with the shape [{}], "
                    "data type and device of the queries",
                    pattern.name(), fmt::join(q.sizes(), ", ")));
  }
  return out;
}

}  // namespace

void check_window(const AttentionWindow& window) {
  for (const auto extent : {window.frames, window.rows, window.cols}) {
    if (extent < 1 || extent % 2 == 0) {
      throw Error(
          ExitCode::usage,
          fmt::format(
              "attention window {} x {} x {}: every size must be odd and positive; an even size P "
              "has no centre, and offsets up to P / 2 (eq. 6) would span P + 1 tokens",
              window.frames, window.rows, window.cols));
    }
  }
}

void check_attention_inputs(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                            const TokenGrid& grid) {
  if (q.dim() != 4 || q.sizes() != k.sizes() || q.sizes() != v.sizes()) {
    throw Error("attention: q, k and v must have one shape [batch, tokens, heads, dim]");
  }
  if (q.scalar_type() != k.scalar_type() || q.scalar_type() != v.scalar_type()) {
    throw Error("attention: q, k and v must have one data type");
  }
  if (q.size(1) != grid.count()) {
    throw Error(fmt::format("attention: {} tokens do not fill a grid of {} x {} x {}", q.size(1),
                            grid.frames, grid.rows, grid.cols));
  }
}

at::Tensor routed_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                            const TokenGrid& grid, const std::vector<std::string>& patterns,
                            const AttentionWindow& window) {
  check_attention_inputs(q, k, v, grid);
  if (q.size(2) != static_cast<std::int64_t>(patterns.size())) {
    throw Error(fmt::format(
        "routed attention: {} heads but {} patterns; the head map belongs to another model",
        q.size(2), patterns.size()));
  }
  check_window(window);
  std::vector<at::Tensor> parts;
  for (std::size_t first = 0; first < patterns.size();) {
    auto end = first + 1;
    while (end < patterns.size() && patterns[end] == patterns[first]) ++end;
    const auto run = [&](const at::Tensor& x) {
      return x.narrow(2, static_cast<std::int64_t>(first), static_cast<std::int64_t>(end - first));
    };
    parts.push_back(
        attend_checked(resolve_pattern(patterns[first], window), run(q), run(k), run(v), grid));
    first = end;
  }
  return parts.size() == 1 ? parts.front() : at::cat(parts, 2);
}

}  // namespace oasis::nn
