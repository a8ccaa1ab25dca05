#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <memory>
#include <optional>

#include "oasis/model/clip_model.h"

namespace oasis::model {

/// Input pixels of an automatic tile of the DiT, whose global heads take time by their square.
inline constexpr std::int64_t kMostDitPixels = std::int64_t{480} * 272;

/// What `LatentModel::latent_of` needs for one clip.
struct LatentCost {
  std::int64_t latent_bytes = 0;    ///< of its result
  std::int64_t cached_bytes = 0;    ///< that stay allocated afterwards
  std::int64_t working_bytes = 0;   ///< at its fullest, besides those
  std::int64_t largest_tensor = 0;  ///< as `ClipModel::largest_tensor`
};

/// Two models that compute the same as one if they run in turn. That one must outlive them.
struct SplitModel {
  std::unique_ptr<ClipModel> restorer;  ///< of clips, at scale 1
  std::unique_ptr<ClipModel> upscaler;  ///< of the restored frames, each by itself
};

/// A `ClipModel` whose `upscale(lq)` is `decode(latent_of(lq), lq)`. The two stages can be tiled
/// separately: the DiT gains from a wide view, and the decoder needs most of the memory.
class LatentModel {
 public:
  static constexpr std::int64_t kStride = 2;  ///< input pixels per latent pixel along a side

  virtual ~LatentModel() = default;

  /// False if the decoder ignores the latent.
  virtual bool has_latent() const = 0;

  /// lq as for `ClipModel::upscale` -> `[B, C, T, h / kStride, w / kStride]`.
  virtual at::Tensor latent_of(const at::Tensor& lq) = 0;

  virtual at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq) = 0;

  /// Empty unless the decoder upscales each frame by itself.
  virtual std::optional<SplitModel> split() = 0;

  virtual LatentCost latent_cost(std::int64_t frames, std::int64_t height,
                                 std::int64_t width) const = 0;
};

}  // namespace oasis::model
