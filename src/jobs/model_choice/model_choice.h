#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "jobs/models.h"
#include "jobs/size_request.h"
#include "oasis/media/frame.h"

namespace oasis::jobs {

/// The model that is chosen automatically when the user names none.
struct ModelChoice {
  std::string name;    ///< The model's name, as `--model` takes it.
  std::string reason;  ///< Shown to the user, such as "the sharpest model, about 40 s".
  std::string other;   ///< A hint about other models and their benefits; may be empty.
};

/// The options that affect the choice of the model.
struct ModelWishes {
  std::optional<Size> output = {};  ///< the requested size; none: the model's scale decides
  bool prescale = false;            ///< see `SizeRequest`
  bool denoise = false;             ///< a denoising strength was requested
  bool published = false;           ///< `--model auto`: skip the user's default and trained models
};

/// Whether an x2 model reaches the requested size.
bool prefers_x2(Size source, std::optional<Size> output);

/// Whether `name` is "auto", and the user has no model of that name.
bool means_auto(const std::string& name);

/// Returns the user's default, else their trained OASIS, else the bundled one. It downloads and
/// times nothing. Returns nothing if the default is `auto`, which means `choose_model`.
std::optional<ModelChoice> default_choice(c10::Device device);

/// Chooses the first of these that applies: the model set with `oasis-models default`; on a GPU,
/// a finished stage 2; an installed, trained, full-size OASIS; the sharpest published model, if it
/// finishes the video in `within` seconds (default: ten minutes); a fast general model, after a
/// denoiser if `first` is noisy; the bundled model. Published x2 models come before the x4 ones if
/// `prefers_x2`. With `wishes.denoise`, only models that satisfy `takes_denoise` are considered.
/// `frames` is the video's length, or 0 if unknown.
///
/// Downloads published models. If a server does not start sending within three seconds, logs how to
/// install the file manually, and considers only installed models from then on. Warns if the chosen
/// model is not expected to finish in `within` seconds.
ModelChoice choose_model(const media::Frame& first, std::int64_t frames,
                         const model::LoadOptions& options, std::optional<double> within = {},
                         const ModelWishes& wishes = {});

/// Logs which model was chosen and why, and returns its name.
std::string tell(const ModelChoice& choice);

/// Estimates the standard deviation of a frame's noise, in 8-bit code values, by Immerkaer's method
/// ("Fast Noise Variance Estimation", 1996) on blocks of 16x16 pixels. The method mistakes texture
/// for noise, so the lower quartile of the blocks is used. Returns 0 for frames below 18x18.
double noise_level(const media::Frame& frame);

}  // namespace oasis::jobs
