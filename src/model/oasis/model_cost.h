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

/// A second base class for an adapter that can count its own operations.
class CountableAdapter {
 public:
  virtual ~CountableAdapter() = default;

  /// Returns the multiply-accumulates of all hooks for one clip. The adapter is unusable
  /// afterwards.
  virtual double count_macs(const ModelDescription& about, const ClipExtent& lq) = 0;
};

struct ModelCost {
  std::optional<std::int64_t> parameters = {};  ///< of the parts that run in inference
  std::optional<double> macs = {};              ///< for `kCostClip`, without tiles or chunks
  std::string problem = {};                     ///< why one of the two is unknown
};

/// Counts from the description alone. An adapter is built again for this, so the one in use is not
/// touched. The default random generators of the CPU and of `device` keep their states.
ModelCost count_cost(const ModelDescription& about, c10::Device device);

}  // namespace oasis::model
