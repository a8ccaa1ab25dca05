#pragma once

#include <ATen/core/Generator.h>
#include <ATen/core/Tensor.h>

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "oasis/core/settings_reader.h"

namespace oasis::degrade {

/// A random number, written `{range: [low, high], step: s}` in YAML. The first frame draws it
/// uniformly from the range. Later frames follow the pipeline's `temporal` rules: the number is
/// constant in stage 1, and drifts within the range in stage 2.
struct Range {
  double low = 0;
  double high = 0;
  double step = 0;  ///< the largest change per frame, unless `temporal.reach` is set
};

/// Names and their weights, written `{nearest: 1, linear: 3}` in YAML.
using WeightedNames = std::vector<std::pair<std::string, double>>;

/// An operator's entry of `pipeline`. Fixed settings are read as from any `SettingsReader`, and
/// random parameters are declared here, so that the pipeline can draw them and show them in a
/// preview. The pipeline reads `op` and `prob` itself. A key that nothing reads is an error.
class OperatorSettings : public SettingsReader {
 public:
  /// Declares a random number, and returns its range: the entry's `key`, or else `fallback`.
  virtual Range add_range(const std::string& key, const Range& fallback) = 0;
  /// Declares a random choice among the names of `fallback`, whose weights the entry's `key`
  /// replaces. Each later frame draws it again with the probability `temporal.p_type`.
  virtual void add_choice(const std::string& key, const WeightedNames& fallback) = 0;
};

/// The random values of one operator for one clip. They depend only on the sample's key and the
/// operator's place in the pipeline. An undeclared key or a frame beyond the clip throws
/// `oasis::Error`.
class Draws {
 public:
  virtual ~Draws() = default;

  /// The value that a parameter of `add_range` has in a frame, counted from 0.
  virtual double number(const std::string& key, std::size_t frame) const = 0;
  /// The same for a parameter of `add_choice`.
  virtual std::string choice(const std::string& key, std::size_t frame) const = 0;
  /// The clip's generator for all other random numbers, as in `at::randn(shape, generator())`.
  /// LibTorch's default generator would make samples depend on the loader's threads.
  virtual at::Generator generator() const = 0;
};

/// Degrades a clip. Each frame is an RGB tensor `[3, H, W]`: float32, on the CPU, and in [-1, 1]
/// but not clamped. After a `resize` in stage 2, the frames may differ in size.
///
/// The function may change its frames in place. It returns as many frames as it received, with
/// finite values of any floating-point dtype. It may resize them, except after the last
/// `resize_to_target`. It runs without gradients, and on several threads at once.
using Operator = std::function<std::vector<at::Tensor>(std::vector<at::Tensor>, const Draws&)>;

/// Builds an operator from its entry of `pipeline`. It may be called several times, and its
/// argument is valid only during the call.
using OperatorFactory = std::function<Operator(OperatorSettings&)>;

/// Makes `op: NAME` known to this process (docs/changing-the-recipe.md). As for the built-in
/// operators, the case of the name is ignored. Throws `oasis::Error` (usage) if the name is empty
/// or taken, or if the function is empty.
void register_operator(const std::string& name, OperatorFactory factory);

}  // namespace oasis::degrade
