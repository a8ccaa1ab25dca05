#include "model/oasis/projector.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "model/bicubic_x4.h"
#include "nn/gather_patches.h"
#include "nn/layers.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

constexpr std::int64_t kFramesPerLatent = 4;

std::int64_t unshuffle_factor(ProjectorMode mode) {
  return mode == ProjectorMode::native_2x ? 2 : 8;
}

std::int64_t input_channels(ProjectorMode mode) {
  const auto factor = unshuffle_factor(mode);
  return 3 * kFramesPerLatent * factor * factor;
}

void check(const at::Tensor& video) {
  const bool fits = video.dim() == 5 && video.numel() > 0 && video.size(1) == 3 &&
                    video.size(2) % kFramesPerLatent == 1 && video.size(3) % 4 == 0 &&
                    video.size(4) % 4 == 0;
  if (!fits) {
    throw Error(
        fmt::format("the projector takes [B, 3, 4n+1, h, w] with h and w multiples of 4, "
                    "not [{}]",
                    fmt::join(video.sizes(), ", ")));
  }
}

/// Groups of four frames, the first of them frame 0 four times, unshuffled by r:
/// `[B, n + 1, h / r, w / r, 3 * 4 * r * r]`.
at::Tensor unshuffled(const at::Tensor& video, std::int64_t r) {
  const auto first = video.narrow(2, 0, 1);
  return nn::gather_patches(at::cat({first, first, first, video}, 2), kFramesPerLatent, r);
}

}  // namespace

std::string to_string(ProjectorMode mode) {
  return mode == ProjectorMode::native_2x ? "native_2x" : "upsampled_8x";
}

ProjectorMode projector_mode_from(const std::string& name) {
  for (const auto mode : {ProjectorMode::native_2x, ProjectorMode::upsampled_8x}) {
    if (name == to_string(mode)) return mode;
  }
  throw Error(ExitCode::usage,
              fmt::format("projector mode '{}' is neither native_2x nor upsampled_8x", name));
}

Projector::Projector(ProjectorMode mode, std::int64_t latent_channels,
                     const at::TensorOptions& options)
    : mode_(mode),
      proj_(register_module("proj", nn::Linear(input_channels(mode), latent_channels, options))) {}

at::Tensor Projector::unshuffle(const at::Tensor& video) const {
  check(video);
  const auto wide = mode_ == ProjectorMode::upsampled_8x ? bicubic_x4(video) : video;
  return unshuffled(wide, unshuffle_factor(mode_));
}

at::Tensor Projector::forward(const at::Tensor& video) const {
  const auto dtype = proj_->weight.scalar_type() == at::kDouble ? at::kDouble : at::kFloat;
  return map(unshuffle(video.to(proj_->weight.device(), dtype)));
}

at::Tensor Projector::project_full_size(const at::Tensor& frames) const {
  if (mode_ != ProjectorMode::upsampled_8x) {
    throw Error(ExitCode::usage,
                "a projector of mode native_2x cannot encode HQ frames: create the model with "
                "oasis-convert wan --projector upsampled_8x");
  }
  return map(unshuffled(frames.to(proj_->weight.scalar_type()), unshuffle_factor(mode_)));
}

at::Tensor Projector::map(const at::Tensor& inputs) const {
  return proj_->forward(inputs).permute({0, 4, 1, 2, 3}).contiguous();
}

void Projector::reset_parameters(std::uint64_t seed) {
  auto generator = nn::make_generator(seed);
  proj_->reset_parameters(generator);
}

}  // namespace oasis::model
