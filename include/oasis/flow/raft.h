#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/TensorOptions.h>

#include <cstdint>
#include <memory>
#include <string>

#include "oasis/checkpoint/state_dict.h"
#include "oasis/flow/flow_estimator.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::flow {

struct RaftConfig;

/// Where RAFT's padder puts what is missing to multiples of 8 (`core/utils/utils.py`).
enum class PadMode {
  none,    ///< the sides must be multiples of 8
  sintel,  ///< half on each side, the odd pixel right and below
  kitti,   ///< columns as sintel, rows below only
};

/// How a `Raft` runs.
struct RaftOptions {
  std::int64_t iterations = 20;            ///< 20: the VSR repositories; 32: Sintel evaluation
  PadMode pad = PadMode::sintel;           ///< to multiples of 8; the flow is cropped again
  std::int64_t most_corr_bytes = 1 << 30;  ///< larger correlation volumes are computed in strips
  /// Of all clips, both directions; fewer where their correlation volumes would be larger than
  /// that.
  std::int64_t flows_at_once = 64;
};

/// RAFT (Teed and Deng, ECCV 2020), large or small, frozen and in float32: princeton-vl/RAFT
/// `core/raft.py`, torchvision `raft.py`. Frames must be on its device and, after padding, at least
/// 64x64 pixels; smaller ones throw `oasis::Error` (usage).
class Raft : public FlowEstimator {
 public:
  /// A flow at both resolutions.
  struct Flow {
    at::Tensor full;  ///< [N, 2, H, W], pixels
    at::Tensor low;   ///< [N, 2, h, w], pixels of 1/8 resolution
  };

  /// Loads raft-things, raft-small or torchvision's weights onto the device of `options`. Throws
  /// `oasis::Error` if the file is none of these.
  static std::unique_ptr<Raft> from_file(const std::string& path,
                                         const c10::TensorOptions& options = {});

  RaftOptions& run_options() { return run_; }

  /// The flow from image1 to image2 `[N, 3, H, W]` in [-1, 1], padded and cropped; `low` is that of
  /// the padded size.
  Flow flow(const at::Tensor& image1, const at::Tensor& image2) const;

  /// Each frame is encoded once for its four pairings.
  ClipFlows estimate(const at::Tensor& clip) override;

  // Internal: for the library itself; may change.

  struct Features;
  explicit Raft(const RaftConfig& config, const c10::TensorOptions& options = {});
  /// Strict; both published namings. Throws `oasis::Error` that begins with `what`.
  void load(const checkpoint::StateDict& weights, const std::string& what);
  const RaftConfig& config() const;
  /// Princeton's names, with `downsample.1` for the shortcut's norm.
  const nn::NamedTensors& parameters() const;
  /// frames `[N, 3, H, W]` in [-1, 1], sides multiples of 8 and at least `config().least_side()`.
  Features encode(const at::Tensor& frames) const;
  /// The flow from the frames of `first` to those of `second`, not padded or cropped.
  Flow flow(const Features& first, const Features& second) const;

 private:
  struct Layers;
  std::shared_ptr<const Layers> layers_;
  RaftOptions run_;
};

}  // namespace oasis::flow
