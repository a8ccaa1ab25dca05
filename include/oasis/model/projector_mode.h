#pragma once

namespace oasis::model {

/// Selects the frames that the projector receives.
enum class ProjectorMode {
  native_2x,     ///< the LQ frames at their own size, unshuffled by 2: 48 inputs
  upsampled_8x,  ///< the frames after bicubic x4, unshuffled by 8: 768 inputs
};

}  // namespace oasis::model
