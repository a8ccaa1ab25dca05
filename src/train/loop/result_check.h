#pragma once

#include <cstdint>
#include <memory>

#include "oasis/train/trainer.h"
#include "train/train_config.h"

namespace oasis::train {

/// Checks that a user's adapter or custom model gives the same output after being saved and loaded.
/// It loads the state that would be saved into a second instance, runs both instances on one
/// sample, and warns once if they differ. The check does not affect training, and never throws.
///
/// A custom model is checked only at the end of the run, because calling its factory again may
/// reset state that both instances share.
///
/// Construct this object before the run's model. The constructor builds the second adapter, and a
/// user's losses or callback may refer to the most recently built adapter, which must be the one
/// that is trained.
class ResultCheck {
 public:
  /// The check is disabled unless `is_active` is true and the run has an adapter or a custom model.
  ResultCheck(const TrainConfig& config, c10::Device device, Extensions extensions, bool is_active);

  /// Returns the user's extensions, with the model factory wrapped to measure the model's RAM.
  /// Build the run's model from these, so that the check knows whether a second instance fits.
  Extensions observed_extensions();
  /// Keeps the first clip of the batch `lq` as the input on which the two instances are compared.
  void set_sample(const at::Tensor& lq);

  /// Call this after saving a checkpoint. The first call checks that the run's adapter, if any,
  /// gives the same output when reloaded. Later calls do nothing.
  void after_save(TrainableModel& model);
  void at_end(TrainableModel& model);

 private:
  std::shared_ptr<model::Adapter> make_second_adapter() const;
  void check(TrainableModel& model);
  /// Both functions return the relative difference between the outputs of the trained instance and
  /// of the reloaded one.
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
  /// The reloaded custom model. It stays alive after the check, because the user's program may keep
  /// a pointer to the model that its factory built last.
  std::unique_ptr<TrainableModel> second_model_;
};

}  // namespace oasis::train
