#include "model/wan/large_dit.h"

#include <ATen/Parallel.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <malloc.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "checkpoint/safetensors.h"
#include "checkpoint/tensor_file.h"
#include "core/memory.h"
#include "model/oasis/oasis_model.h"
#include "model/parameters.h"
#include "model/wan/dit_keys.h"
#include "model/wan/wan_dit.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::model {
namespace {

class LargeDit : public test::FolderTest {
 protected:
  LargeDit() {
    torch::manual_seed(1);
    for (const auto& [name, shape] : dit_shapes(config_)) weights_[name] = 0.3 * at::randn(shape);
  }

  std::shared_ptr<WanDit> in_file(at::ScalarType dtype) const {
    checkpoint::write_safetensors(file_, weights_);
    return WanDit::with_blocks_in_file(config_, dtype,
                                       std::make_shared<checkpoint::TensorFile>(file_));
  }

  std::shared_ptr<WanDit> loaded(at::ScalarType dtype) const {
    auto dit = std::make_shared<WanDit>(config_, dtype);
    checkpoint::load_strictly(frozen_parameters(*dit), weights_, "the test's weights");
    return dit;
  }

  const at::NoGradGuard no_grad_{};
  const WanDitConfig config_{.dim = 32,
                             .layers = 3,
                             .num_heads = 2,
                             .ffn_dim = 64,
                             .freq_dim = 8,
                             .text_dim = 8,
                             .text_len = 8,
                             .in_channels = 4,
                             .out_channels = 4};
  const std::filesystem::path file_ = folder_ / "dit.safetensors";
  checkpoint::StateDict weights_;
};

TEST_F(LargeDit, BlocksInAFileGiveTheBitsOfLoadedOnes) {
  // The clip has enough tokens to be processed in blocks, and its first frame has not.
  const at::Tensor clip = at::randn({1, 4, 3L * at::get_num_threads(), 20, 20});
  for (const auto dtype : {at::kFloat, at::kBFloat16}) {
    for (const std::int64_t prompt_rows : {0, 1, 3}) {
      const at::Tensor prompt = at::randn({prompt_rows, 8});
      const auto expected = loaded(dtype), actual = in_file(dtype);
      for (const auto& dit : {expected, actual}) {
        dit->set_head_patterns({{"window", "intra"}, {"global", "window"}, {"intra", "global"}},
                               {});
        dit->sort_heads();
        dit->fold_conditioning(799, prompt);
        pack_block_weights(*dit);
      }
      for (const at::Tensor& latent : {clip, clip.narrow(2, 0, 1)}) {
        EXPECT_TRUE(actual->forward_folded(latent).equal(expected->forward_folded(latent)))
            << dtype << ", " << prompt_rows << " rows, " << latent.sizes();
      }
    }
  }
}

TEST_F(LargeDit, BlocksInAFileUseTheGivenAttention) {
  const auto expected = loaded(at::kFloat), actual = in_file(at::kFloat);
  for (const auto& dit : {expected, actual}) {
    dit->fold_conditioning(799, at::ones({1, 8}));
    pack_block_weights(*dit);
    dit->set_attention([](std::int64_t layer, const at::Tensor&, const at::Tensor&,
                          const at::Tensor& v) { return v * layer; });
  }
  const at::Tensor latent = at::randn({1, 4, 2, 4, 4});
  EXPECT_TRUE(actual->forward_folded(latent).equal(expected->forward_folded(latent)));
}

TEST_F(LargeDit, BadWeightsAreRefusedBeforeTheFirstPass) {
  const auto error = [&] {
    return test::error_of(ExitCode::unreadable_input, [&] {
      in_file(at::kFloat)->fold_conditioning(799, at::ones({1, 8}));
    });
  };
  for (const std::string name : {"blocks.2.ffn.0.bias", "head.head.bias"}) {
    weights_.at(name)[1] = NAN;
    EXPECT_THAT(error(), ::testing::HasSubstr(name + " holds NaN"));
  }
  weights_.erase("blocks.1.modulation");
  EXPECT_THAT(error(), ::testing::HasSubstr("1 missing: blocks.1.modulation"));
}

TEST_F(LargeDit, OnlyInferenceOnACpuLeavesItInItsFile) {
  ModelDescription about = nano_description();
  about.dit.dim = 512;
  about.dit.ffn_dim = 2048;
  about.dit.layers = 1;
  about.precision = "bf16";
  about.head_map.reset();
  initialise_model_folder(folder_, about, 7);
  if (!checkpoint::is_local_file(file_)) GTEST_SKIP() << "TMPDIR is not on a local disk";
  EXPECT_EQ(open_large_dit(about.dit, file_, {}), nullptr);
  const at::Tensor lq = at::zeros({1, 3, 1, 16, 16});
  const auto small = OasisModel::load(folder_, {});
  small->upscale(lq);

  checkpoint::StateDict weights = checkpoint::load_safetensors(file_);
  const checkpoint::StateDict block = checkpoint::below_prefix(weights, "blocks.0.");
  for (; parameter_count(about.dit) < kLargeDitParameters; ++about.dit.layers) {
    for (const auto& [name, tensor] : block) {
      weights[fmt::format("blocks.{}.{}", about.dit.layers, name)] = tensor;
    }
  }
  checkpoint::write_safetensors(file_, weights);
  write_model_description(folder_, about);
  EXPECT_EQ(open_large_dit(about.dit, file_, {at::kCUDA}), nullptr);
  EXPECT_TRUE(Network::load(folder_).dit->named_parameters()["blocks.0.modulation"].is_cpu());

  const std::int64_t block_bytes = 4 * parameter_count(about.dit) / about.dit.layers;
  malloc_trim(0);
  ASSERT_TRUE(std::ofstream("/proc/self/clear_refs") << "5" << std::flush);  // resets VmHWM
  const std::int64_t before = process_memory("VmRSS");
  const auto large = OasisModel::load(folder_, {});
  std::filesystem::remove(file_);
  large->upscale(lq);
  EXPECT_LE(process_memory("VmHWM") - before, about.dit.layers / 4 * block_bytes);
  // The memory planner counts the block that a pass holds.
  EXPECT_GE(large->peak_bytes(1, 16, 16), block_bytes);
  EXPECT_LT(small->peak_bytes(1, 16, 16), block_bytes);
}

}  // namespace
}  // namespace oasis::model
