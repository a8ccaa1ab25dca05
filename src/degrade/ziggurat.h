#pragma once

#include <opencv2/core.hpp>
#include <span>

namespace oasis::degrade {

/// Fills `values` with standard normal numbers by the ziggurat method (Marsaglia and Tsang, 2000).
/// They are those of `cv::RNG::fill` on x86-64. OpenCV for ARM fuses a multiply-add in the
/// rejection test, so it sometimes decides otherwise, which shifts all later numbers.
void fill_normal(std::span<float> values, cv::RNG generator);

}  // namespace oasis::degrade
