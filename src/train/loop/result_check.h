#pragma once

#include <cstdint>
#include <memory>

#include "oasis/train/trainer.h"
#include "train/train_config.h"

namespace oasis::train {

/// Checks that a user's adapter or custom model is the same after storing and loading: it loads
/// the stored state into a second instance, and compares both on one sample. A difference gives
/// one warning. The check changes nothing of the run, and throws nothing.
///
/// A custom model is checked only at the end, because its factory may reset something that both
/// instances share. A user's losses and callback may refer to the adapter that its factory made
/// last, so that must remain the run's own. Construct this object before the run's model.
class ResultCheck {
 public:
  /// Does nothing unless `is_active`, and the run has an adapter or a custom model.
  ResultCheck(const TrainConfig& config, c10::Device device, Extensions extensions, bool is_active);

  /// Returns the extensions with which to build the run's model. They measure its memory.
  Extensions observed_extensions();
  /// Keeps the first clip of a batch as the sample.
  void set_sample(const at::Tensor& lq);

  /// Checks an adapter, at the first call only.
  void after_save(TrainableModel& model);
  void at_end(TrainableModel& model);

 private:
  std::shared_ptr<model::Adapter> make_second_adapter() const;
  void check(TrainableModel& model);
  /// These return the relative difference.
  double compare_adapters(TrainableModel& model);
  double compare_models(TrainableModel& model);

  const TrainConfig& config_;
  c10::Device device_;
  Extensions extensions_;
  bool is_active_;
  bool has_saved_ = false;
  at::Tensor sample_;
  std::int64_t model_bytes_ = 0;  ///< the RAM of one instance of the custom model
  std::shared_ptr<model::Adapter> second_adapter_;
  std::unique_ptr<TrainableModel> second_model_;  ///< kept, since the caller may refer to it
};

}  // namespace oasis::train
