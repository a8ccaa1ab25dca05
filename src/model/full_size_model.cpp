#include "model/full_size_model.h"

#include <cstdint>
#include <string>

namespace oasis::model {
namespace {

class AtFullSize final : public ClipModel {
 public:
  AtFullSize(ClipModel& model, FullSizeModel& restorer) : model_(model), restorer_(restorer) {}

  at::Tensor upscale(const at::Tensor& lq) override { return restorer_.restore_full_size(lq); }

  /// Returns the wrapped model's rules, converted from LQ pixels to full-size pixels.
  ClipRules rules() const override {
    ClipRules rules = model_.rules();
    rules.size_step *= rules.scale;
    rules.min_size *= rules.scale;
    rules.tile_overlap *= rules.scale;
    rules.most_pixels *= rules.scale * rules.scale;
    rules.scale = 1;
    return rules;
  }

  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    // Up to two rearranged or resampled copies of the input exist at a time, in float32.
    const std::int64_t copies = frames * height * width * 3 * 4 * 2;
    return model_.peak_bytes(frames, reduced(height), reduced(width)) + copies;
  }

  std::int64_t largest_tensor(std::int64_t frames, std::int64_t height,
                              std::int64_t width) const override {
    return model_.largest_tensor(frames, reduced(height), reduced(width));
  }

  c10::Device device() const override { return model_.device(); }
  StageTimes times() const override { return model_.times(); }
  std::string description() const override { return model_.description(); }

 private:
  std::int64_t reduced(std::int64_t side) const { return (side - 1) / model_.scale() + 1; }

  ClipModel& model_;
  FullSizeModel& restorer_;
};

}  // namespace

std::unique_ptr<ClipModel> at_full_size(ClipModel& model) {
  auto* restorer = dynamic_cast<FullSizeModel*>(&model);
  if (restorer == nullptr || !restorer->takes_full_size()) return nullptr;
  return std::make_unique<AtFullSize>(model, *restorer);
}

}  // namespace oasis::model
