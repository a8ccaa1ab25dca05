#pragma once

#include <vector>

/// The rescaler, a small causal autoencoder with Wan's compression of (4, 8, 8).
///
/// Its encoder downscales each frame x4, and its decoder upscales it again. Both are bicubic
/// resampling plus a learned residual, so errors in the latent decode to smooth patches rather than
/// to a grid. Each block of 4 x 2 x 2 downscaled RGB pixels is one latent vector of 48 channels, in
/// a Walsh-Hadamard basis of luma and two colour differences. As in Wan's VAE, the first frame has
/// a latent frame of its own.
namespace oasis::model {

/// Returns the `latents_std` of a new rescaler. Each entry is about the square root of the
/// channel's standard deviation in natural video, so that the DiT sees fine detail at an amplitude
/// near that of the mean colour.
std::vector<double> rescaler_latent_std();

}  // namespace oasis::model
