#pragma once

namespace oasis::model {

/// Selects the input of the projector, which maps LQ frames to the DiT's latent.
enum class ProjectorMode {
  native_2x,     ///< the LQ frames, pixel-unshuffled by 2: 48 channels per four frames
  upsampled_8x,  ///< bicubic x4, then pixel-unshuffled by 8: 768 channels per four frames
};

}  // namespace oasis::model
