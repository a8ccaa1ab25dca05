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

/// The range of a random degradation parameter, written `{range: [low, high], step: s}` in YAML. A
/// clip's first frame gets a uniformly drawn value. The pipeline's `temporal` settings then keep it
/// constant (training stage 1) or let it drift within the range (stage 2).
struct Range {
  double low = 0;
  double high = 0;
  double step = 0;  ///< largest change per frame; ignored if the pipeline sets `temporal.reach`
};

/// The options of a random choice with their relative probabilities, written
/// `{nearest: 1, linear: 3}` in YAML.
using WeightedNames = std::vector<std::pair<std::string, double>>;

/// The settings of one degradation operator: its entry in the YAML list `pipeline`. Read fixed
/// settings with the functions of `SettingsReader`. Declare random parameters with `add_range` and
/// `add_choice`, so that the pipeline can draw their values and show them in a preview. The
/// pipeline reads the keys `op` and `prob` itself. A key that nothing reads is an error.
class OperatorSettings : public SettingsReader {
 public:
  /// Declares a random numeric parameter named `key`. Returns the range that the YAML entry gives
  /// for it, or `fallback` if the key is absent. `Draws::number` supplies the drawn values.
  virtual Range add_range(const std::string& key, const Range& fallback) = 0;
  /// Declares a random choice `key` among the names in `fallback`, whose weights the operator's
  /// YAML entry may override. A name is drawn for a clip's first frame, and redrawn in each later
  /// frame with the pipeline's probability `temporal.p_type`.
  virtual void add_choice(const std::string& key, const WeightedNames& fallback) = 0;
};

/// The random values that the pipeline drew for one operator and one clip. They depend only on the
/// `SampleKey` and the operator's position in the pipeline. Asking for an undeclared parameter, or
/// for a frame beyond the clip, throws `oasis::Error`.
class Draws {
 public:
  virtual ~Draws() = default;

  /// Returns the value in `frame` (counted from 0) of a parameter declared with `add_range`.
  virtual double number(const std::string& key, std::size_t frame) const = 0;
  /// Returns the name chosen in `frame` (counted from 0) for a parameter declared with
  /// `add_choice`.
  virtual std::string choice(const std::string& key, std::size_t frame) const = 0;
  /// Returns the generator for an operator's own random numbers, as in
  /// `at::randn(shape, generator())`. LibTorch's default generator would make samples
  /// irreproducible, because the data loader's threads share it.
  virtual at::Generator generator() const = 0;
};

/// Degrades a clip. Each frame is an RGB tensor `[3, H, W]`: float32, on the CPU, and in [-1, 1]
/// but not clamped. A clip's frames may differ in size, because `resize` varies per frame in
/// training stage 2.
///
/// The function may change its frames in place. It returns as many frames as it received, with
/// finite values of any floating-point dtype. It may resize them, unless it follows the pipeline's
/// last `resize_to_target`, which sets the LQ size. It runs without gradients, and on several
/// threads at once.
using Operator = std::function<std::vector<at::Tensor>(std::vector<at::Tensor>, const Draws&)>;

/// Builds an operator from its entry in the YAML list `pipeline`. A factory may be called several
/// times, and must not keep a reference to the settings after it returns.
using OperatorFactory = std::function<Operator(OperatorSettings&)>;

/// Registers a degradation operator in this process, so that a pipeline can use it as `op: NAME`
/// (docs/changing-the-recipe.md). Names are case-insensitive. Throws `oasis::Error` (usage) if the
/// name is empty or taken, or if `factory` is empty.
void register_operator(const std::string& name, OperatorFactory factory);

}  // namespace oasis::degrade
