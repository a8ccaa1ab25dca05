#pragma once

#include "train/kinds/run_kind.h"

namespace oasis::train {

struct OasisSettings {
  /// Whether a projector that was never initialised nor trained is fitted before the first step.
  bool fits_projector = false;
  std::int64_t projector_samples = 100;  ///< the training samples of that fit
  std::int64_t routing_samples = 50;     ///< the clips on which an untrained start is routed
  /// The fraction of samples whose conditional decoder sees no LQ frames, and so must learn to use
  /// the latent.
  double condition_dropout = 0;
  std::int64_t decoded_frames = 0;  ///< how many frames of each sample are decoded; 0: all
};

/// The paper's training. Other kinds that train a part of an OASIS model derive from it.
class OasisRun : public RunKind {
 public:
  OasisSettings settings;

  void read_model(const config::ConfigNode& root, TrainConfig& config) override;
  void read_train(const config::ConfigNode& node, TrainConfig& config) override;
  void read_loss(const config::ConfigNode& node, LossConfig& loss) override;
  void read_rest(const config::ConfigNode& root, TrainConfig& config) override;
  StartModel find_model(const config::ConfigNode& root, TrainConfig& config,
                        Missing& missing) override;
  void read_start(const config::ConfigNode& root, TrainConfig& config) override;
  void explain_missing_start(const TrainConfig& config, MissingFile& start) const override;

  ModelInTraining make_model(const TrainConfig& config, c10::Device device,
                             const Extensions& extensions) const override;
  PassResults results(const TrainConfig& config) const override;
  std::optional<data::SharpenOptions> validation_sharpening(
      const TrainConfig& /*config*/) const override {
    return {};
  }

  std::filesystem::path prepare_start(TrainConfig& config, const StartTools& tools) const override;
  std::unique_ptr<TrainableModel> load_start(const TrainConfig& config,
                                             c10::Device device) const override;
  bool has_projector() const override { return true; }

  void check(const TrainConfig& config, c10::Device device, int world) const override;
  PlannedModel report_plan(const TrainConfig& config, c10::Device device, int world,
                           const Extensions& extensions) const override;
  std::optional<TrainingPlan> plan_step(const TrainConfig& config, c10::Device device,
                                        Comm& comm) const override {
    return plan_training(config, device, comm);
  }
  std::int64_t ram_bytes(const TrainConfig& config, c10::Device device, Comm& comm,
                         int ranks) const override {
    return training_ram(config, device, comm, ranks);
  }
  EvaluationNeeds evaluation_needs(const TrainConfig& config, const model::LoadOptions& options,
                                   int world) const override;
  std::string describe_vram(const TrainConfig& config, c10::Device device, int world,
                            std::size_t width) const override;
  double cpu_days(const TrainConfig& config) const override;

  std::vector<std::string> resume_conflicts(const TrainConfig& config,
                                            const StoredRun& run) const override {
    return changes_to_the_heads(config, run);
  }
  void explain_use(const TrainConfig& config, const std::string& model) const override;

 protected:
  bool needs_framewise_decoder(const TrainConfig& config) const {
    return settings.decoded_frames > 0 || config.loss.equivariance > 0;
  }

 private:
  void prepare_projector(const TrainConfig& config, const StartTools& tools, bool is_new) const;
  void copy_fitted_start(TrainConfig config, const StartTools& tools) const;
  void require_trainable_start(TrainConfig config, int world) const;
};

}  // namespace oasis::train
