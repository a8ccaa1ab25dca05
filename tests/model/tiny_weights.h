#pragma once

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <cmath>
#include <cstdint>
#include <filesystem>

#include "checkpoint/safetensors.h"
#include "model/realesrgan/architecture.h"

namespace oasis::test {

/// Random weights of these shapes, with which each convolution scales its input by about `gain`.
inline checkpoint::StateDict random_weights(const nn::NamedTensors& shapes, double gain, int seed) {
  const at::Generator generator = at::detail::createCPUGenerator(static_cast<std::uint64_t>(seed));
  checkpoint::StateDict weights;
  for (const auto& [name, shape] : shapes) {
    const double inputs = shape.dim() == 4 ? 9 * static_cast<double>(shape.size(1)) : 100;
    weights[name] = at::randn(shape.sizes(), generator) * (gain / std::sqrt(inputs));
  }
  return weights;
}

/// Writes a tiny Compact network as safetensors, and returns `file`. Its result is the
/// nearest-neighbour upscale, give or take a few code values.
inline std::filesystem::path write_tiny_compact(const std::filesystem::path& file,
                                                std::int64_t scale, int seed = 1) {
  checkpoint::write_safetensors(
      file, random_weights(realesrgan::compact_shapes(8, 3, scale), 0.25, seed));
  return file;
}

}  // namespace oasis::test
