#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checkpoint/state_dict.h"
#include "flow/prepared_conv.h"
#include "nn/parameter_store.h"

/// RAFT's shape and its layers with weights: princeton-vl/RAFT `core/extractor.py` and
/// `core/update.py`; torchvision `raft.py`. Frozen.
namespace oasis::flow {

/// The encoders' normalisation; batch norm uses its running statistics.
enum class RaftNorm { none, instance, batch };

/// The shape of one encoder of stride 8.
struct RaftEncoderConfig {
  std::array<std::int64_t, 5> layers;  ///< channels of stem, layers 1 to 3, output
  RaftNorm norm = RaftNorm::instance;
};

struct RaftConfig {
  bool bottleneck = false;  ///< bottleneck instead of residual blocks in both encoders
  RaftEncoderConfig feature;
  RaftEncoderConfig context;  ///< output = hidden + context channels
  std::int64_t corr_levels = 4;
  std::int64_t corr_radius = 4;
  std::vector<std::int64_t> motion_corr_layers;  ///< one or two convolutions
  std::array<std::int64_t, 2> motion_flow_layers{};
  std::int64_t motion_out = 0;  ///< with the two channels of raw flow
  std::int64_t hidden = 0;
  std::vector<std::pair<std::int64_t, std::int64_t>> gru_kernels;  ///< (rows, columns), in order
  std::int64_t flow_head_hidden = 0;
  std::int64_t mask_hidden = 0;  ///< 0: no mask head, bilinear upsampling

  /// raft-things, raft-sintel, torchvision's `raft_large`: 5.26 M parameters.
  static RaftConfig large();
  /// raft-small, torchvision's `raft_small`: 0.99 M parameters.
  static RaftConfig small();

  /// The least side of a (padded) frame, in pixels.
  std::int64_t least_side() const { return std::int64_t{4} << corr_levels; }
};

/// A convolution, padded so that stride 1 keeps the size, and the norm behind it, if any.
class RaftConv {
 public:
  struct Shape {
    std::int64_t in;
    std::int64_t out;
    std::pair<std::int64_t, std::int64_t> kernel;  ///< rows, columns
    std::int64_t stride = 1;
  };

  RaftConv() = default;
  /// Registers `<name>.weight` and `<name>.bias`, and `<norm_name>.*` for a batch norm.
  RaftConv(nn::ParameterStore& store, const std::string& name, const Shape& shape,
           RaftNorm norm = RaftNorm::none, const std::string& norm_name = {});

  at::Tensor operator()(const at::Tensor& x, bool relu = false) const;

  /// The convolution with the current weights. A batch norm is folded in; an instance norm is not.
  PreparedConv prepared() const;
  const at::Tensor& weight() const { return weight_; }
  const at::Tensor& bias() const { return bias_; }

 private:
  at::Tensor weight_, bias_;
  std::int64_t stride_ = 1;
  RaftNorm norm_ = RaftNorm::none;
  at::Tensor gain_, shift_, mean_, variance_;
};

/// `fnet` or `cnet`: frames `[N, 3, H, W]` in [-1, 1] -> `[N, output, H/8, W/8]`.
class RaftEncoder {
 public:
  RaftEncoder(nn::ParameterStore& store, const std::string& name, const RaftEncoderConfig& config,
              bool bottleneck);

  at::Tensor operator()(const at::Tensor& frames) const;

 private:
  /// A residual or bottleneck block: relu(shortcut(x) + branch(x)).
  struct Block {
    std::vector<RaftConv> branch;
    std::optional<RaftConv> shortcut;  ///< where the size changes
  };

  RaftConv stem_;
  std::vector<Block> blocks_;
  RaftConv output_;
};

/// The layers of the update block, which `RaftRecurrence` runs.
struct RaftUpdate {
  RaftUpdate(nn::ParameterStore& store, const RaftConfig& config);

  /// Logits of the convex upsampling `[N, 576, h, w]`; nothing without a mask head.
  std::optional<at::Tensor> mask(const at::Tensor& hidden) const;

  struct Gru {
    RaftConv z, r, q;
  };

  std::vector<RaftConv> corr_convs, flow_convs;
  RaftConv merge;
  std::vector<Gru> grus;
  std::array<RaftConv, 2> flow_head;
  std::vector<RaftConv> mask_head;  ///< none or two
};

/// A RAFT checkpoint of either naming (princeton-vl/RAFT, with or without `module.`, or
/// torchvision) under this project's names: Princeton's, with `downsample.1` for the shortcut's
/// norm. `num_batches_tracked` is dropped. Throws `oasis::Error` that begins with `what` if the two
/// copies of a shortcut's norm differ.
checkpoint::StateDict raft_weights(const checkpoint::StateDict& file, bool bottleneck,
                                   const std::string& what);

}  // namespace oasis::flow
