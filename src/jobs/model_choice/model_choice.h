#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "jobs/models.h"
#include "jobs/size_request.h"
#include "oasis/media/frame.h"

namespace oasis::jobs {

/// The model for a video for which none was named.
struct ModelChoice {
  std::string name;    ///< in the catalogue
  std::string reason;  ///< "the sharpest model, about 40 s"
  std::string other;   ///< what to ask for instead, and what it gives; empty: nothing worth it
};

/// The options that bear on the choice.
struct ModelWishes {
  std::optional<Size> output = {};  ///< the requested size; none: the model's scale decides
  bool prescale = false;            ///< see `SizeRequest`
  bool denoise = false;             ///< a denoising strength was requested
};

/// Whether an x2 model reaches the requested size.
bool prefers_x2(Size source, std::optional<Size> output);

/// In this order: what `oasis-models default` was told; on a GPU, `runs/stage2/model`; a trained
/// OASIS of full size, if one is installed; the sharpest published model, if it finishes the video
/// `within` so many seconds (none: ten minutes); a fast general one, behind a denoiser if `first`
/// is noisy; the bundled one. Published x2 models come before the x4 ones where `prefers_x2`. With
/// `wishes.denoise` only models that `takes_denoise` are considered. `frames`: of the video, 0 if
/// not known.
///
/// Downloads published models. After a server has not begun to send one within three seconds, it
/// says which file to put where, and considers only what is installed. Warns if the chosen model
/// is not expected to finish `within` the time.
ModelChoice choose_model(const media::Frame& first, std::int64_t frames,
                         const model::LoadOptions& options, std::optional<double> within = {},
                         const ModelWishes& wishes = {});

/// Says on the log which model was chosen, and why; returns its name.
std::string tell(const ModelChoice& choice);

/// Standard deviation of a frame's noise, in code values of 8 bits: the lower quartile over blocks
/// of 16x16 pixels of Immerkaer's estimate ("Fast Noise Variance Estimation", 1996), which takes
/// texture for noise; the quartile lies where there is little. 0 for frames below 18x18.
double noise_level(const media::Frame& frame);

}  // namespace oasis::jobs
