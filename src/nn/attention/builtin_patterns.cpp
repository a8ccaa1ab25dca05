#include "nn/attention/builtin_patterns.h"

#include <ATen/ATen.h>

#include <algorithm>
#include <memory>

#include "nn/attention/dense_attention.h"
#include "nn/attention/mask/tiled_attention.h"
#include "nn/attention/routed_attention.h"
#include "nn/attention/window_attention.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

class GlobalPattern final : public AttentionPattern {
 public:
  at::Tensor mask(const TokenCoordinates& /*query*/, const TokenCoordinates& /*key*/,
                  const TokenGrid& /*grid*/) const override {
    return at::scalar_tensor(true, at::kBool);
  }

  at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                    const TokenGrid& grid) const override {
    check_attention_inputs(q, k, v, grid);
    return dense_attention(q, k, v);
  }

  double pairs(const TokenGrid& grid) const override {
    return static_cast<double>(grid.count()) * static_cast<double>(grid.count());
  }
};

class IntraFramePattern final : public AttentionPattern {
 public:
  at::Tensor mask(const TokenCoordinates& query, const TokenCoordinates& key,
                  const TokenGrid& /*grid*/) const override {
    return query.frame == key.frame;
  }

  /// Runs dense attention on each frame by folding the frames into the batch dimension.
  at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                    const TokenGrid& grid) const override {
    check_attention_inputs(q, k, v, grid);
    const auto frames = [&](const at::Tensor& x) {
      return x.reshape({x.size(0) * grid.frames, grid.per_frame(), x.size(2), x.size(3)});
    };
    return dense_attention(frames(q), frames(k), frames(v)).reshape(q.sizes());
  }

  double pairs(const TokenGrid& grid) const override {
    return static_cast<double>(grid.count()) * static_cast<double>(grid.per_frame());
  }
};

class WindowPattern final : public AttentionPattern {
 public:
  explicit WindowPattern(const AttentionWindow& window) : window_(window) { check_window(window); }

  const AttentionWindow& window() const { return window_; }

  at::Tensor mask(const TokenCoordinates& query, const TokenCoordinates& key,
                  const TokenGrid& /*grid*/) const override {
    return ((query.frame - key.frame).abs() <= window_.frames / 2) &
           ((query.row - key.row).abs() <= window_.rows / 2) &
           ((query.col - key.col).abs() <= window_.cols / 2);
  }

  at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                    const TokenGrid& grid) const override {
    if (!has_window_kernels(q.device())) return AttentionPattern::attend(q, k, v, grid);
    check_attention_inputs(q, k, v, grid);
    // The default 3x5x5 window is small enough to stay on the window kernels even for heads that
    // neither the masked kernel nor tensor cores support.
    if (window_ != AttentionWindow{} ||
        window_runs_as_mask(window_, q.device(), q.scalar_type(), q.size(3))) {
      if (auto out = tiled_.attend(*this, q, k, v, grid)) return *out;
    }
    return window_attention(q, k, v, grid, window_);
  }

  double pairs(const TokenGrid& grid) const override {
    return axis_pairs(grid.frames, window_.frames) * axis_pairs(grid.rows, window_.rows) *
           axis_pairs(grid.cols, window_.cols);
  }

 private:
  /// Returns the number of pairs of positions on one axis that are at most window / 2 apart.
  static double axis_pairs(std::int64_t extent, std::int64_t window) {
    const auto reach = std::min(window / 2, extent - 1);
    return static_cast<double>(extent * (2 * reach + 1) - reach * (reach + 1));
  }

  AttentionWindow window_;
  mutable TiledAttention tiled_;
};

template <class Pattern>
std::unique_ptr<AttentionPattern> make_plain_pattern(const std::vector<std::int64_t>& parameters) {
  require_no_parameters(parameters);
  return std::make_unique<Pattern>();
}

std::unique_ptr<AttentionPattern> make_window_pattern(const std::vector<std::int64_t>& sizes) {
  if (sizes.empty()) return std::make_unique<WindowPattern>(AttentionWindow{});
  if (sizes.size() != 3) {
    throw Error(ExitCode::usage, "expected window:FRAMESxROWSxCOLS, for example window:3x7x7");
  }
  return std::make_unique<WindowPattern>(AttentionWindow{sizes[0], sizes[1], sizes[2]});
}

}  // namespace

std::map<std::string, PatternFactory> builtin_patterns() {
  return {{"global", make_plain_pattern<GlobalPattern>},
          {"intra", make_plain_pattern<IntraFramePattern>},
          {"window", make_window_pattern}};
}

bool is_builtin_pattern(const std::string& entry) {
  static const auto builtin = builtin_patterns();
  return builtin.contains(entry.substr(0, entry.find(':')));
}

std::optional<AttentionWindow> window_of(const AttentionPattern& pattern) {
  const auto* window = dynamic_cast<const WindowPattern*>(&pattern);
  if (window == nullptr) return std::nullopt;
  return window->window();
}

bool window_runs_as_mask(const AttentionWindow& window, c10::Device device, at::ScalarType dtype,
                         std::int64_t head_dim) {
  return (window != AttentionWindow{} || head_dim < 64) &&
         has_tile_kernels(device, dtype, head_dim);
}

void require_no_parameters(const std::vector<std::int64_t>& parameters) {
  if (!parameters.empty()) throw Error(ExitCode::usage, "this pattern takes no parameters");
}

}  // namespace oasis::nn
