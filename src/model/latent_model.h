#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <memory>
#include <optional>

#include "oasis/model/clip_model.h"

namespace oasis::model {

/// The largest area, in input pixels, of an automatically chosen DiT tile. The time of the global
/// attention heads grows with the square of this area.
inline constexpr std::int64_t kMostDitPixels = std::int64_t{480} * 272;

/// The memory that `LatentModel::latent_of` needs for one clip.
struct LatentCost {
  std::int64_t latent_bytes = 0;    ///< The size of the returned latent.
  std::int64_t cached_bytes = 0;    ///< Memory that stays allocated after the call.
  std::int64_t working_bytes = 0;   ///< Peak memory in addition to the two above.
  std::int64_t largest_tensor = 0;  ///< as `ClipModel::largest_tensor`
};

/// A model split in two: `restorer` followed by `upscaler` computes the same as the original model,
/// which must outlive both.
struct SplitModel {
  std::unique_ptr<ClipModel> restorer;  ///< Restores clips without changing their size.
  std::unique_ptr<ClipModel> upscaler;  ///< Upscales each restored frame independently.
};

/// A `ClipModel` whose `upscale(lq)` is `decode(latent_of(lq), lq)`. The two stages can be tiled
/// separately: the DiT gains from a wide view, and the decoder needs most of the memory.
class LatentModel {
 public:
  static constexpr std::int64_t kStride = 2;  ///< input pixels per latent pixel along a side

  virtual ~LatentModel() = default;

  /// False if the decoder ignores the latent.
  virtual bool has_latent() const = 0;

  /// Returns the restored latent `[B, C, T, h / kStride, w / kStride]`. `lq` is as for
  /// `ClipModel::upscale`.
  virtual at::Tensor latent_of(const at::Tensor& lq) = 0;

  virtual at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq) = 0;

  /// Splits the model in two, or returns nothing unless the decoder upscales frames independently.
  virtual std::optional<SplitModel> split() = 0;

  virtual LatentCost latent_cost(std::int64_t frames, std::int64_t height,
                                 std::int64_t width) const = 0;
};

}  // namespace oasis::model
