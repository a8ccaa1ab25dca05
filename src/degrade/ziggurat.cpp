#include "degrade/ziggurat.h"

#include <array>
#include <cfloat>
#include <cmath>
#include <cstdint>
#include <cstdlib>

namespace oasis::degrade {
namespace {

/// 128 layers of equal area that cover the density. Layer 0 is the base, with the tail.
class Ziggurat {
 public:
  Ziggurat() {
    constexpr double area = 9.91256303526217e-3;
    double edge = 3.442619855899, below = area / density(edge);
    layers_[0] = {static_cast<std::uint32_t>(edge / below * 0x1p31),
                  static_cast<float>(below * 0x1p-31), 1};
    for (std::size_t i = layers_.size() - 1; i > 0; --i) {
      below = edge;
      edge = i > 1 ? std::sqrt(-2 * std::log(area / below + density(below))) : 0;
      layers_[i] = {static_cast<std::uint32_t>(edge / below * 0x1p31),
                    static_cast<float>(below * 0x1p-31), static_cast<float>(density(below))};
    }
  }

  float draw(cv::RNG& generator) const {
    while (true) {
      const auto word = static_cast<std::int32_t>(next_word(generator));
      const auto i = static_cast<std::size_t>(word & 127);
      const Layer& layer = layers_[i];
      const float x = static_cast<float>(word) * layer.scale;
      if (std::abs(std::int64_t{word}) < layer.inner) return x;
      if (i == 0) return std::copysign(tail(generator), x);
      const float y = layer.height + uniform(generator) * (layers_[i - 1].height - layer.height);
      if (y < density(x)) return x;
    }
  }

 private:
  struct Layer {
    std::uint32_t inner;  ///< words of a smaller magnitude lie wholly under the density
    float scale;          ///< from a word to x
    float height;         ///< the density at the layer's outer edge
  };

  static double density(double x) { return std::exp(-0.5 * x * x); }

  /// Unlike `cv::RNG::next`, this returns the state from before the step.
  static std::uint32_t next_word(cv::RNG& generator) {
    const auto word = static_cast<std::uint32_t>(generator.state);
    generator.next();
    return word;
  }

  static float uniform(cv::RNG& generator) {
    return static_cast<float>(next_word(generator)) * 0x1p-32F;
  }

  static float tail(cv::RNG& generator) {
    while (true) {
      const auto x = static_cast<float>(-std::log(uniform(generator) + FLT_MIN) * 0.2904764);
      const float y = -std::log(uniform(generator) + FLT_MIN);
      if (y + y >= x * x) return 3.442620F + x;
    }
  }

  std::array<Layer, 128> layers_{};
};

}  // namespace

void fill_normal(std::span<float> values, cv::RNG generator) {
  static const Ziggurat ziggurat;
  for (float& value : values) value = ziggurat.draw(generator);
}

}  // namespace oasis::degrade
