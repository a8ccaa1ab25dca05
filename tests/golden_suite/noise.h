#pragma once

#include <cstdint>

/// The loops of formula.cpp. They are optimised, so they cannot use the precompiled LibTorch.
namespace oasis::golden {

void fill_with_noise(std::uint8_t* values, std::int64_t count, std::uint32_t start);
void fill_with_noise(float* values, std::int64_t count, std::uint32_t start, double scale,
                     double shift);

}  // namespace oasis::golden
