#pragma once

#include <mutex>

#include "../loop/toy_run.h"
#include "catalogue/install.h"
#include "model/model_files.h"
#include "probe_adapter.h"
#include "slip_adapter.h"
#include "support/error_of.h"

namespace oasis::train::testing {

struct MisshapenAdapter : model::Adapter {
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& /*z_l*/) override {
    return z_h[0];
  }
};

class Adapters : public ToyRun {
 protected:
  Adapters() {
    static std::once_flag once;
    std::call_once(once, [] {
      register_probe();
      register_slip();
      model::register_adapter("empty",
                              [](auto&&...) { return std::make_shared<model::Adapter>(); });
      model::register_adapter("misshapen",
                              [](auto&&...) { return std::make_shared<MisshapenAdapter>(); });
    });
    model::ModelDescription about = smallest_model();
    about.dit.layers = 2;
    about.projector = model::ProjectorMode::upsampled_8x;
    model::initialise_model_folder(folder_ / "base", about, 3);
    wake_last_layer(folder_ / "base", "dit.safetensors", "head.head");
    wake_last_layer(folder_ / "base", "decoder.safetensors", about.decoder->zero_layer());
  }

  Overrides settings(const std::string& name, Overrides more,
                     const std::string& start = "base") const {
    more.insert(more.begin(),
                {"output=" + (folder_ / name).string(), "start=" + (folder_ / start).string(),
                 "head_map=all_global", "loss.pixel=mse", "loss.latent=off",
                 "data={frames: 5, width: 64, height: 64}"});
    return more;
  }

  void train(const std::string& name, const Overrides& more,
             const std::string& start = "base") const {
    Trainer trainer = open_run(extensions_, settings(name, more, start));
    trainer.resume();
    trainer.run();
  }

  /// Returns what the run logs.
  std::string log_of(const std::string& name, const Overrides& more,
                     const std::string& start = "base") const {
    ::testing::internal::CaptureStderr();
    const std::string error = error_of_training(name, more, start);
    const std::string log = ::testing::internal::GetCapturedStderr();
    EXPECT_EQ(error, "");
    return log;
  }

  std::string error_of_training(const std::string& name, const Overrides& more,
                                const std::string& start = "base") const {
    return test::error_of([&] { train(name, more, start); });
  }

  model::ModelFolder stored(const std::string& name) const {
    return catalogue::find_model(folder_ / name);
  }
  std::string hash(const std::string& name, const std::string& part) const {
    return hash_of_file(stored(name), part + ".safetensors");
  }
  at::Tensor value(const std::string& name, const std::string& key) const {
    return read_weights(stored(name), "adapter.safetensors").at(key);
  }
  std::unique_ptr<model::OasisModel> open(const std::string& name) const {
    return model::OasisModel::load(stored(name), {});
  }

  const std::string active_ = "adapter={name: probe, gains: [1, 1, 1]}";
  const std::string step_2_ = "run/checkpoints/step-00000002";
  const at::Tensor lq_ = WavesSource().sample(0).lq.unsqueeze(0);
  Extensions extensions_{.samples = small_waves()};
};

}  // namespace oasis::train::testing
