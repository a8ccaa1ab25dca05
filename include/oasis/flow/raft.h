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

/// How frames are padded to multiples of 8, as in RAFT's `core/utils/utils.py`.
enum class PadMode {
  none,    ///< no padding; the sides must be multiples of 8
  sintel,  ///< half on each side; an odd pixel goes to the right or bottom
  kitti,   ///< horizontally like `sintel`, vertically only at the bottom
};

struct RaftOptions {
  /// Refinement iterations. Video super-resolution code uses 20; RAFT's Sintel evaluation uses 32.
  std::int64_t iterations = 20;
  PadMode pad = PadMode::sintel;  ///< pads to multiples of 8; the flow is cropped back
  /// The size limit of the all-pairs correlation volume. Above it, each iteration computes only the
  /// correlations that it needs, in time and memory linear in the pixel count.
  std::int64_t most_corr_bytes = 1 << 30;
  /// The maximum number of flows per batch, counted over all clips and both directions. Batches are
  /// smaller if their correlation volumes would exceed `most_corr_bytes`.
  std::int64_t flows_at_once = 64;
  /// If true, SIGINT or SIGTERM (caught by OASIS's signal handlers) makes RAFT throw `oasis::Error`
  /// before its next encoder pass or iteration. Leave it false inside a training step, which must
  /// finish.
  bool interruptible = false;
};

/// The optical flow network RAFT (Teed and Deng, ECCV 2020), large or small, frozen and in float32.
/// It follows `core/raft.py` of princeton-vl/RAFT and `raft.py` of torchvision. Frames must be on
/// the network's device and, after padding, at least 64x64 pixels; smaller ones throw
/// `oasis::Error` (usage).
class Raft : public FlowEstimator {
 public:
  /// A flow at full and at 1/8 resolution.
  struct Flow {
    at::Tensor full;  ///< [N, 2, H, W], pixels
    at::Tensor low;   ///< [N, 2, h, w], pixels of 1/8 resolution
  };

  /// Loads raft-things, raft-small or torchvision's weights onto the device of `options`. Throws
  /// `oasis::Error` if the file is none of these.
  static std::unique_ptr<Raft> from_file(const std::string& path,
                                         const c10::TensorOptions& options = {});

  RaftOptions& run_options() { return run_; }

  /// Returns the flow from `image1` to `image2`, both `[N, 3, H, W]` in [-1, 1]. `Flow::full` has
  /// the images' size; `Flow::low` is 1/8 of their padded size.
  Flow flow(const at::Tensor& image1, const at::Tensor& image2) const;

  /// Returns the forward and backward flows between neighbouring frames. This is faster than
  /// calling `flow` for each pair, because each frame is encoded only once.
  ClipFlows estimate(const at::Tensor& clip) override;

  // Internal: for the library itself; may change.

  struct Features;
  explicit Raft(const RaftConfig& config, const c10::TensorOptions& options = {});
  /// Loads a state dict with the parameter names of princeton-vl/RAFT or of torchvision. If a name
  /// or shape does not match, it throws `oasis::Error`, whose message begins with `what`.
  void load(const checkpoint::StateDict& weights, const std::string& what);
  const RaftConfig& config() const;
  /// The parameters, named as in princeton-vl/RAFT. A residual shortcut's normalisation layer is
  /// named `downsample.1`.
  const nn::NamedTensors& parameters() const;
  /// Computes the features of `frames`, `[N, 3, H, W]` in [-1, 1]. H and W must be multiples of 8
  /// and at least `config().least_side()`.
  Features encode(const at::Tensor& frames) const;
  /// Returns the flow from `first` to `second`, both results of `encode`, without padding or
  /// cropping. RAFT's context features come from `first` only.
  Flow flow(const Features& first, const Features& second) const;

 private:
  struct Layers;
  std::shared_ptr<const Layers> layers_;
  RaftOptions run_;
};

}  // namespace oasis::flow
