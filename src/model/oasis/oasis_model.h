#pragma once

#include <memory>
#include <optional>
#include <string>

#include "model/bicubic_x4.h"
#include "model/full_size_model.h"
#include "model/latent_model.h"
#include "model/oasis/initialise_model.h"
#include "model/oasis/network.h"
#include "model/stage_timer.h"
#include "oasis/model/clip_model.h"

namespace oasis::model {

/// OASIS: projector (eq. 3), one step of the DiT at a constant time (eq. 4), decoder.
class OasisModel : public ClipModel, public LatentModel, public FullSizeModel {
 public:
  /// Loads a model folder; every file is loaded strictly, with the memory of at most one copy of
  /// the weights (see `open_large_dit`). `oasis::Error` names what does not fit.
  static std::unique_ptr<OasisModel> load(const ModelFolder& folder, const LoadOptions& options);

  /// Rearranges the weights of `network` for inference, and returns its model.
  static std::unique_ptr<OasisModel> for_inference(Network network, const LoadOptions& options);

  /// With an outline from `NetworkLoads`, only the rules and the memory estimates work.
  OasisModel(Network network, const LoadOptions& options);

  /// lq `[B, 3, 4n+1, h, w]`, h and w multiples of 4.
  at::Tensor upscale(const at::Tensor& lq) override;
  c10::Device device() const override { return options_.device; }
  ClipRules rules() const override;
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override;
  std::int64_t largest_tensor(std::int64_t frames, std::int64_t height,
                              std::int64_t width) const override;
  std::string description() const override;

  /// eq. 3: `[B, C, n+1, h/2, w/2]`.
  at::Tensor project(const at::Tensor& lq);
  /// eq. 4: z_H = z_L - sigma * DN(z_L, T); same shape.
  at::Tensor restore(const at::Tensor& z_l);
  /// z_H and the LQ frames it comes from to frames.
  at::Tensor decode(const at::Tensor& z_h, const at::Tensor& lq) override;

  bool has_latent() const override { return about().decoder->uses_latent(); }
  at::Tensor latent_of(const at::Tensor& lq) override { return restore(project(lq)); }
  std::optional<SplitModel> split() override;
  LatentCost latent_cost(std::int64_t frames, std::int64_t height,
                         std::int64_t width) const override;

  bool takes_full_size() const override;
  /// A decoder that is conditioned on the LQ frames gets a downscaled copy of `frames`.
  at::Tensor restore_full_size(const at::Tensor& frames) override;

  const ModelDescription& about() const { return network_.about; }
  StageTimes times() const override { return times_.seconds(); }

 private:
  class Half;

  /// The decoder's peak memory for a clip, its result included.
  std::int64_t decoder_bytes(const ClipExtent& clip) const;

  Network network_;
  LoadOptions options_;
  StageClocks times_;
};

}  // namespace oasis::model
