#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <memory>
#include <string>

#include "checkpoint/state_dict.h"
#include "model/model_folder.h"
#include "model/realesrgan/architecture.h"
#include "oasis/model/clip_model.h"

namespace oasis::realesrgan {

/// A published network that enlarges each frame of a clip by itself.
class FrameNetwork : public model::ClipModel {
 public:
  at::Tensor upscale(const at::Tensor& lq) override;
  c10::Device device() const override { return options_.device; }
  model::ClipRules rules() const override;
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override;
  std::int64_t largest_tensor(std::int64_t frames, std::int64_t height,
                              std::int64_t width) const override;
  std::string description() const override { return card_.name; }

  /// Operations (two per multiply-add) for one LQ pixel.
  virtual double flops_per_pixel() const = 0;

 protected:
  FrameNetwork(const model::ModelCard& card, const Architecture& architecture,
               const model::LoadOptions& options)
      : card_(card), architecture_(architecture), options_(options) {}

  /// From [0, 1] to [-1, 1].
  static constexpr float kSignedGain = 2, kSignedOffset = -1;

  /// picture `[h, w, 3]`, RGB in [0, 1], in the model's precision -> result `[3, s h, s w]`,
  /// float32 in [-1, 1], not clamped.
  virtual void enlarge(const at::Tensor& picture, const at::Tensor& result) const = 0;

  /// Bytes that `enlarge` holds at its fullest, its result not counted.
  virtual std::int64_t frame_bytes(std::int64_t height, std::int64_t width) const = 0;

  /// The same on a GPU where the custom kernels follow each convolution. Such a convolution
  /// allocates only its sums, and a contiguous copy of an input that is part of a wider image.
  virtual std::int64_t fused_frame_bytes(std::int64_t height, std::int64_t width) const = 0;

  const Architecture& layout() const { return architecture_; }
  c10::ScalarType precision() const { return options_.precision; }

 private:
  model::ModelCard card_;
  Architecture architecture_;
  model::LoadOptions options_;
};

/// The network that the card names. `oasis::Error` for an unknown one, and for weights of another
/// architecture or scale.
std::unique_ptr<FrameNetwork> make_frame_network(const model::ModelCard& card,
                                                 const checkpoint::StateDict& weights,
                                                 model::LoadOptions options);

/// Loads a folder whose model.yaml names such a network, or a weight file.
std::unique_ptr<FrameNetwork> load_frame_network(const model::ModelFolder& folder,
                                                 const model::LoadOptions& options);

/// The networks, each in the file of its name, for weights that `detect_architecture` has checked.
std::unique_ptr<FrameNetwork> make_rrdb_net(const model::ModelCard& card,
                                            const Architecture& architecture,
                                            const checkpoint::StateDict& weights,
                                            const model::LoadOptions& options);
std::unique_ptr<FrameNetwork> make_compact_net(const model::ModelCard& card,
                                               const Architecture& architecture,
                                               const checkpoint::StateDict& weights,
                                               const model::LoadOptions& options);
std::unique_ptr<FrameNetwork> make_span_net(const model::ModelCard& card,
                                            const Architecture& architecture,
                                            const checkpoint::StateDict& weights,
                                            const model::LoadOptions& options);

/// `tensor` with zeros behind it along every axis, up to `shape`.
at::Tensor zero_padded(const at::Tensor& tensor, at::IntArrayRef shape);

}  // namespace oasis::realesrgan
