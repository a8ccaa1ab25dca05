#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "model/oasis/model_description.h"

// The size and the operations of a model, as Table 2 of the OASIS paper lists them.
namespace oasis::model {

/// The LQ clip of that table, whose output has 33 frames of 1280x720. Results store counts for it,
/// so it must never change.
inline constexpr ClipExtent kCostClip{33, 180, 320};

/// What an adapter's hooks use for one clip.
struct HookCost {
  double macs = 0;
  /// The parameters of networks that the hooks call and the adapter does not own.
  std::int64_t other_parameters = 0;
  /// Why the count ended early. Then `macs` is unknown, and `other_parameters` may be too low.
  std::string problem = {};
};

/// A second base class for an adapter that can count its own operations.
class CountableAdapter {
 public:
  virtual ~CountableAdapter() = default;

  virtual HookCost count_hooks(const ModelDescription& about, const ClipExtent& lq) = 0;
};

/// The default is the cost of nothing.
struct ModelCost {
  std::optional<std::int64_t> parameters = 0;
  std::optional<double> macs = 0;  ///< for `kCostClip`, without tiles or chunks
  std::string problem = {};        ///< why one of the two is unknown
};

/// Counts the parts that run in inference, except the adapter.
ModelCost count_base_cost(const ModelDescription& about);

/// Counts the adapter, if there is one, on an instance of its own. Call this before the model is
/// loaded, since a user's code may refer to the most recently built instance. The default random
/// generators of the CPU and of `device` keep their states.
ModelCost count_adapter_cost(const ModelDescription& about, c10::Device device);

}  // namespace oasis::model
