#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <cstdint>
#include <vector>

#include "oasis/infer/scene_model.h"

namespace oasis::infer {

/// Whether upscaled tiles are stored in 16 bits instead of float32: on the host, and on a GPU if
/// the clip has several frames and several tiles, and a scale above 1.
bool packs_tiles(c10::Device device, std::int64_t frames, std::int64_t tiles, std::int64_t scale,
                 bool on_host);

/// The upscaled tiles of a clip. They are blended one frame at a time, on demand, so that the whole
/// clip never exists at the output size.
class ClipResult {
 public:
  /// How tiles become a frame.
  struct Layout {
    model::TilePlan tiles;
    std::int64_t scale = 1;
    c10::Device device = c10::kCPU;   ///< the device on which frames are blended
    std::vector<at::Tensor> weights;  ///< `tile_weights` on `device`; none for a single tile
  };

  ClipResult() = default;
  ClipResult(Layout layout, bool on_host);

  /// Adds the next tile in row-major order: `[3, F, H, W]`, float32, black 0 and white 1. The call
  /// may overwrite `tile`.
  void add(const at::Tensor& tile);

  /// Blends a frame, releases its tiles, and returns it as `[3, H, W]` in float32 without padding.
  /// Each frame can be taken only once.
  at::Tensor take(std::int64_t frame);

  /// Releases all but the last `count` frames, which are then numbered from 0.
  void keep_last(std::int64_t count);

  /// Tells the caching allocator that the calling thread's streams use these tiles, which were
  /// allocated on another stream.
  void adopt() const;

 private:
  at::Tensor unpacked(const at::Tensor& piece) const;

  Layout layout_;
  bool on_host_ = false;
  std::vector<std::vector<at::Tensor>> pieces_;  ///< indexed by frame, then by tile
};

}  // namespace oasis::infer
