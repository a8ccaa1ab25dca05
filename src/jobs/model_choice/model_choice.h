#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "infer/run/models.h"
#include "jobs/file_options.h"
#include "jobs/size_request.h"
#include "oasis/media/frame.h"

namespace oasis::jobs {

/// A selected model. Only one that the user did not name has a reason.
struct ModelChoice {
  std::string name;    ///< The model's name, as `--model` takes it.
  std::string reason;  ///< Shown to the user, such as "the sharpest model, about 40 s".
  std::string other;   ///< A hint about other models and their benefits; may be empty.
};

/// The work that a model is selected for.
struct ModelTask {
  model::LoadOptions loading;
  Size source;
  std::optional<Size> output;            ///< the requested size; none: the model's scale decides
  std::int64_t frames = 0;               ///< 0 if unknown
  std::function<media::Frame()> sample;  ///< Reads a typical frame.
  std::function<DistillationJob()> distillation = {};
};

/// Whether an x2 model reaches the requested size.
bool prefers_x2(Size source, std::optional<Size> output);

/// Parses the value of `--model`. "auto" is a name if the user has a model of that name.
ModelRequest parse_model_request(const std::string& name);

/// Selects the model for `options.model`.
/// - Automatic: the sharpest published model, if it finishes within `options.within` (default: ten
///   minutes); else a fast general one, after a denoiser if the sample is noisy; else the bundled
///   one. Published x2 models come before the x4 ones if `prefers_x2`.
/// - Default: the model set with `oasis-models default`; on a GPU, a finished stage 2; an
///   installed, trained, full-size OASIS; else the bundled model, or the automatic choice with
///   `options.within` or the default `auto`.
///
/// With `options.denoise`, both consider only models that satisfy `takes_denoise`. If a server does
/// not start sending a model within three seconds, logs how to install it manually, and considers
/// only installed models from then on. Warns if the choice is too slow for `options.within`.
ModelChoice select_model(const FileOptions& options, const ModelTask& task);

/// Returns the default model if `select_model` would take it without the user naming it, and
/// without timing any model; otherwise an empty string. It can change while `request_key` stays the
/// same.
std::string implicit_default(const FileOptions& options, bool on_gpu);

/// Returns a hash of `options.model` that is the same on every machine. It covers the weights of a
/// named model, whose `model_identity` is `named`, and those of the user's default.
std::string request_key(const FileOptions& options, const std::string& named);

/// Estimates the standard deviation of a frame's noise, in 8-bit code values, by Immerkaer's method
/// ("Fast Noise Variance Estimation", 1996) on blocks of 16x16 pixels. The method mistakes texture
/// for noise, so the lower quartile of the blocks is used. Returns 0 for frames below 18x18.
double noise_level(const media::Frame& frame);

}  // namespace oasis::jobs
