#pragma once

#include <cstdint>
#include <string>

#include "model/flashvsr/stream.h"
#include "oasis/model/clip_model.h"

namespace oasis::flashvsr {

/// Runs FlashVSR on independent clips: each is treated as a whole video, and its caches are freed
/// afterwards. Tiles can then run one after another, with the memory of a single tile.
class FlashVsrRuns : public model::ClipModel {
 public:
  /// `model` must outlive this.
  FlashVsrRuns(FlashVsr& model, const StreamOptions& options) : model_(model), options_(options) {}

  at::Tensor upscale(const at::Tensor& lq) override;
  c10::Device device() const override { return model_.device(); }
  model::ClipRules rules() const override { return kTileRules; }
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    return model_.peak_bytes(frames, height, width);
  }
  std::int64_t largest_tensor(std::int64_t frames, std::int64_t height,
                              std::int64_t width) const override;
  model::StageTimes times() const override { return model_.times(); }
  std::string description() const override { return model_.description(); }

 private:
  void upscale_clip(const at::Tensor& clip, const at::Tensor& result);

  FlashVsr& model_;
  StreamOptions options_;
};

}  // namespace oasis::flashvsr
