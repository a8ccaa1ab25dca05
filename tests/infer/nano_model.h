#pragma once

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <filesystem>
#include <memory>
#include <string>

#include "checkpoint/safetensors.h"
#include "model/oasis/oasis_model.h"
#include "support/temporary_folder.h"

namespace oasis::infer {

/// Model folders as `oasis-convert init --size nano` makes them, in a folder that goes at the end.
class NanoModels {
 public:
  explicit NanoModels(const model::ModelDescription& about = model::nano_description()) {
    model::initialise_model_folder(untrained(), about, 1);
    model::initialise_model_folder(random(), about, 2);
    randomise("dit.safetensors", "head.");
    randomise("decoder.safetensors", "head.");
    model::write_model_description(random(), model::read_model_description(random()));
  }

  std::filesystem::path untrained() const { return folder_.path() / "untrained"; }
  /// The last layers, zero when training begins, have random weights.
  std::filesystem::path random() const { return folder_.path() / "random"; }

  static std::unique_ptr<model::OasisModel> load(const std::filesystem::path& folder) {
    return model::OasisModel::load(folder, {});
  }

 private:
  /// Gives the tensors whose names begin with `prefix` random values.
  void randomise(const std::string& file, const std::string& prefix) const {
    torch::manual_seed(3);
    checkpoint::StateDict tensors;
    int changed = 0;
    for (const auto& [name, tensor] : checkpoint::load_safetensors(random() / file)) {
      tensors[name] = tensor.clone();
      if (!name.starts_with(prefix)) continue;
      tensors[name].normal_(0, 0.05);
      ++changed;
    }
    if (changed == 0) throw std::runtime_error(file + " has no tensor " + prefix + "*");
    checkpoint::write_safetensors(random() / file, tensors);
  }

  test::TemporaryFolder folder_;
};

}  // namespace oasis::infer
