#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "model/flashvsr/stream.h"
#include "oasis/model/scene_model.h"

namespace oasis::flashvsr {

/// Streams each scene through a FlashVSR model, which remembers the frames before. To go on from
/// the middle of a scene it therefore sees that scene again from its beginning.
class FlashVsrScenes : public model::SceneModel {
 public:
  FlashVsrScenes(FlashVsr& model, const model::SceneSettings& settings, bool caches_on_host);
  /// Frees the model's caches.
  ~FlashVsrScenes() override;
  FlashVsrScenes(const FlashVsrScenes&) = delete;
  FlashVsrScenes& operator=(const FlashVsrScenes&) = delete;

  c10::Device device() const override { return model_.device(); }
  void begin(const model::Scene& scene) override;
  std::vector<at::Tensor> push(const at::Tensor& frame) override;
  std::vector<at::Tensor> end() override;
  model::ModelWork work() const override;

 private:
  /// Gives the model a frame; what that finishes and somebody needs goes to `results`.
  void feed(const at::Tensor& frame, std::vector<at::Tensor>& results);
  void lay_out(model::Size frame);
  void take(const std::vector<at::Tensor>& finished, std::vector<at::Tensor>& results);

  FlashVsr& model_;
  StreamOptions options_;
  model::TileSettings tiles_;
  bool caches_on_host_;
  bool is_laid_out_ = false;     ///< the model has the tiles of this scene
  std::int64_t tile_count_ = 0;  ///< 0 until the size is known
  std::optional<Stream> stream_;
  model::Scene scene_;
  std::int64_t pushed_ = 0;       ///< frames of the scene
  std::int64_t finished_ = 0;     ///< that have left the model
  std::vector<at::Tensor> held_;  ///< bytes; of a scene of which nothing may be needed
};

}  // namespace oasis::flashvsr
