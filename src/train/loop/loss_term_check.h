#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "oasis/train/loss_term.h"
#include "oasis/train/trainable_model.h"

namespace oasis::train {

/// Detects two mistakes in a user's loss terms: a non-zero value whose gradient reaches no trained
/// parameter, and a tensor that requires a gradient but is not given to the optimizer. Loss values
/// with a weight of 0 are ignored.
class LossTermCheck {
 public:
  /// Inspects the autograd graphs of the custom loss `values` of one micro-batch.
  void add(const std::vector<LossValue>& values, const TrainableModel::Output& output,
           const TrainableModel& model, const nn::NamedTensors& trained);
  /// Logs a warning for each mistake that `add` found. In the run's first update of the model, a
  /// value without a gradient throws `oasis::Error` (usage) instead. A resumed run is not ended,
  /// since it would have passed this step without the interruption.
  ///
  /// Call it after the step's autograd graphs are freed, so that temporary leaf tensors (such as a
  /// gradient penalty's input) are not reported.
  void report(bool is_first_update) const;

 private:
  using WeakTensor = c10::weak_intrusive_ptr<c10::TensorImpl, c10::UndefinedTensorImpl>;
  struct Value {
    bool has_gradient = false;  ///< in any micro-batch
    bool is_zero = true;        ///< in all micro-batches, if it has no gradient
    std::vector<WeakTensor> untrained;
  };

  std::map<std::string, Value> values_;
  std::set<const void*> seen_;  ///< the addresses of all tensors in the `untrained` lists
};

}  // namespace oasis::train
