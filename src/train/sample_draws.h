#pragma once

#include <cstdint>

#include "core/philox.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns four random 32-bit words for the stream `purpose`. They depend only on the seed, the
/// stage and the sample's number in the run, so a resumed run draws the same ones.
inline PhiloxCounter draw(const TrainConfig& config, std::uint64_t sample, std::uint32_t purpose) {
  return philox(
      {static_cast<std::uint32_t>(sample), static_cast<std::uint32_t>(sample >> 32),
       static_cast<std::uint32_t>(config.stage), purpose},
      {static_cast<std::uint32_t>(config.seed), static_cast<std::uint32_t>(config.seed >> 32)});
}

/// Whether this sample skips the degradations, a random choice with probability
/// `train.clean_fraction`. Its LQ clip is then a bicubic downscale, and its HQ clip is not
/// sharpened.
inline bool is_drawn_clean(const TrainConfig& config, std::uint64_t sample) {
  constexpr std::uint32_t purpose = 0x636c6561U;
  return draw(config, sample, purpose)[0] / 4294967296.0 < config.clean_fraction;
}

}  // namespace oasis::train
