// What release 7d7b05fa added to the public headers, apart from what custom_model.cpp uses.
#include <oasis/eval/results.h>
#include <oasis/train/custom_settings.h>
#include <oasis/train/trainable_model.h>

#include <cstdint>
#include <optional>

namespace release_7d7b05fa {

class WithInferenceRules : public oasis::train::TrainableModel {
 public:
  oasis::model::ClipRules inference_rules(const oasis::model::ClipRules& defaults) const override {
    return TrainableModel::inference_rules(defaults);
  }
  std::optional<std::int64_t> inference_bytes(std::int64_t frames, std::int64_t height,
                                              std::int64_t width) const override {
    return frames * height * width;
  }
};

bool needs_latent(const oasis::train::ExtensionNeeds& needs) { return needs.target_latent; }

std::int64_t clips_of_mean(const oasis::eval::EvaluationResult& result) {
  return result.mean_clips.at("psnr_y");
}

}  // namespace release_7d7b05fa
