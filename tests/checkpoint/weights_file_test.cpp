#include "checkpoint/weights_file.h"

#include <ATen/Functions.h>

#include "../model/pth_writer.h"
#include "checkpoint/safetensors.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::checkpoint {
namespace {

using model::testing::write_pth;

class WeightsFile : public test::FolderTest {
 protected:
  void expect_weights(const std::filesystem::path& path) const {
    const StateDict found = load_weights(path);
    ASSERT_EQ(found.size(), weights_.size()) << path;
    for (const auto& [name, tensor] : weights_) {
      ASSERT_TRUE(found.contains(name)) << path << " " << found.begin()->first;
      EXPECT_TRUE(at::equal(found.at(name), tensor)) << path;
    }
  }
  StateDict named(const std::string& prefix) const {
    StateDict result;
    for (const auto& [name, tensor] : weights_) result[prefix + name] = tensor;
    return result;
  }

  StateDict weights_ = {{"body.0.weight", at::arange(6, at::kFloat)},
                        {"conv_first.bias", at::ones({2})}};
};

TEST_F(WeightsFile, IsReadInEveryUsualForm) {
  const std::vector<std::vector<std::string>> places = {{},
                                                        {"state_dict"},
                                                        {"params"},
                                                        {"params_ema"},
                                                        {"model"},
                                                        {"model", "state_dict"},
                                                        {"module"},
                                                        {"generator"},
                                                        {"ema", "model"}};
  for (const auto& place : places) {
    for (const char* prefix : {"", "module.", "module.model.", "_orig_mod.module."}) {
      for (const char* name : {"w.pth", "w.ckpt", "w.pth.tar", "w"}) {
        write_pth(folder_ / name, named(prefix), place);
        expect_weights(folder_ / name);
      }
    }
  }
  write_safetensors(folder_ / "w.safetensors", named("module."));
  expect_weights(folder_ / "w.safetensors");
  std::filesystem::rename(folder_ / "w.safetensors", folder_ / "blob");
  expect_weights(folder_ / "blob");
}

TEST_F(WeightsFile, TheMovingAverageComesFirst) {
  model::testing::write_pth_archive(folder_ / "w.pth", [&](auto& members) {
    const auto dictionary = [&](const StateDict& tensors) {
      std::string pickle = "}";
      for (const auto& [name, tensor] : tensors) {
        pickle += model::testing::pickled(name) + model::testing::pickled(tensor, members) + "s";
      }
      return pickle;
    };
    using model::testing::pickled;
    return "}" + pickled("best") + pickled(at::zeros({1}), members) + "s" + pickled("params") +
           dictionary({{"body.0.weight", at::zeros({6})}}) + "s" + pickled("params_ema") +
           dictionary(weights_) + "s";
  });
  expect_weights(folder_ / "w.pth");
}

TEST_F(WeightsFile, NamesWhatStandsInItsPlace) {
  const std::string pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 9\n";
  for (const char* name : {"w.safetensors", "w.pth"}) {
    const auto path = write_file(name, pointer);
    EXPECT_NE(test::error_of([&] { load_weights(path); }).find("git lfs pull"), std::string::npos);
  }
  const auto empty = write_file("empty.pth", "");
  EXPECT_NE(test::error_of([&] { load_weights(empty); }), "");
}

}  // namespace
}  // namespace oasis::checkpoint
