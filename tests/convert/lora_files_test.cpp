// oasis-convert with the LoRA files of training runs and of other programs.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <filesystem>
#include <limits>
#include <string>

#include "checkpoint/safetensors.h"
#include "model/oasis/initialise_model.h"
#include "model/oasis/model_description.h"
#include "model/wan/dit_lora.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::convert {
namespace {

class LoraFiles : public test::FolderTest {
 protected:
  using Tensors = checkpoint::StateDict;

  LoraFiles() {
    model::initialise_model_folder(folder_ / "base", model::nano_description(), 5);
    torch::manual_seed(1);
  }

  int convert(const std::string& arguments) const {
    return shell(test::forked("oasis-convert ") + arguments);
  }
  Tensors dit(const std::string& name) const {
    return checkpoint::load_safetensors(folder_ / name / "dit.safetensors");
  }

  /// Creates a model folder like the one that LoRA training writes.
  void make_run(const std::string& name) const {
    const model::DitLora lora{4, 8, "", factors("blocks.0.self_attn.q")};
    std::filesystem::copy(folder_ / "base", folder_ / name);
    model::write_lora(folder_ / name / "dit_lora.safetensors", lora);
    const auto base = checkpoint::LazyWeights::of(dit("base"));
    checkpoint::write_lazy_weights(folder_ / name / "dit.safetensors",
                                   model::merge_lora(base, lora));
    model::write_model_description(folder_ / name, model::read_model_description(folder_ / name));
  }

  static Tensors factors(const std::string& layer, const std::string& adapter = "") {
    return {{layer + ".lora_A" + adapter + ".weight", at::randn({4, 64})},
            {layer + ".lora_B" + adapter + ".weight", at::randn({64, 4})}};
  }

  /// Writes `tensors` as a LoRA file, and merges it with the model `base` into the folder `merged`.
  int merge_file(const Tensors& tensors, const checkpoint::SafetensorsMetadata& metadata = {},
                 const std::string& options = "") const {
    checkpoint::write_safetensors(folder_ / "lora.safetensors", tensors, metadata);
    std::filesystem::remove_all(folder_ / "merged");
    return convert("merge --model base --lora lora.safetensors merged " + options);
  }

  void expect_change(const std::string& name, const at::Tensor& expected) const {
    EXPECT_TRUE(at::allclose(dit("merged").at(name) - dit("base").at(name), expected, 1e-4, 1e-4))
        << name;
  }

  void expect_contained(const std::string& name, const std::string& lora) const {
    EXPECT_EQ(convert(fmt::format("merge --model {} --lora {} twice", name, lora)), 2) << name;
    EXPECT_THAT(said(), testing::HasSubstr("already contains"));
    EXPECT_FALSE(std::filesystem::exists(folder_ / "twice"));
  }
};

TEST_F(LoraFiles, RunsAreAveraged) {
  make_run("one");
  make_run("two");
  ASSERT_EQ(convert("average one two --out mean"), 0) << said();
  const std::string name = "blocks.0.self_attn.q.weight";
  EXPECT_TRUE(at::allclose(dit("mean").at(name), (dit("one").at(name) + dit("two").at(name)) / 2));
  expect_contained("mean", "two/dit_lora.safetensors");
}

TEST_F(LoraFiles, NoAdapterIsMergedTwice) {
  make_run("run");
  const std::string own = "run/dit_lora.safetensors";
  expect_contained("run", own);
  ASSERT_EQ(convert("export --lora --model run --precision bf16 --out exported.safetensors"), 0);
  expect_contained("run", "exported.safetensors");
  ASSERT_EQ(convert("pack run packed"), 0) << said();
  expect_contained("packed", own);
  ASSERT_EQ(convert("merge --model base --lora " + own + " --strength 0.5 merged"), 0) << said();
  expect_contained("merged", own);

  make_run("other");
  ASSERT_EQ(convert("merge --model run --lora other/dit_lora.safetensors both"), 0) << said();
  expect_contained("both", own);
}

TEST_F(LoraFiles, ANegativeStrengthTakesAnAdapterOut) {
  make_run("run");
  const std::string lora = " --lora run/dit_lora.safetensors ";
  ASSERT_EQ(convert("merge --model run --strength -1" + lora + "merged"), 0) << said();
  expect_change("blocks.0.self_attn.q.weight", at::zeros({64, 64}));
  EXPECT_EQ(convert("merge --model merged" + lora + "again"), 0) << said();
}

TEST_F(LoraFiles, ModulationsAreChanged) {
  const at::Tensor first = at::randn({1, 6, 64}), second = at::randn({6, 64});
  const at::Tensor head = at::randn({1, 2, 64});
  Tensors tensors = factors("diffusion_model.blocks.0.self_attn.q");
  tensors["diffusion_model.blocks.0.diff_m"] = first;
  tensors["diffusion_model.blocks.1.modulation.diff"] = second;
  tensors["diffusion_model.head.diff_m"] = head;
  ASSERT_EQ(merge_file(tensors, {}, "--strength 2"), 0) << said();
  expect_change("blocks.0.modulation", 2 * first);
  expect_change("blocks.1.modulation", 2 * second);
  expect_change("head.modulation", 2 * head);
}

TEST_F(LoraFiles, TheBiasOfBIsScaledLikeB) {
  const at::Tensor bias = at::randn({64});
  Tensors tensors = factors("transformer.blocks.0.attn1.to_q");
  tensors["transformer.blocks.0.attn1.to_q.lora_B.bias"] = bias;
  ASSERT_EQ(merge_file(tensors), 0) << said();
  expect_change("blocks.0.self_attn.q.bias", bias);
  ASSERT_EQ(merge_file(tensors, {{"lora_adapter_metadata", R"({"lora_alpha": 12})"}}), 0) << said();
  expect_change("blocks.0.self_attn.q.bias", 3 * bias);
}

TEST_F(LoraFiles, APeftAdapterMayHaveAnyName) {
  const std::string layer = "base_model.model.blocks.0.attn1.to_q";
  Tensors tensors = factors(layer, ".my_style");
  tensors[layer + ".lora_B.my_style.bias"] = at::ones({64});
  ASSERT_EQ(merge_file(tensors), 0) << said();
  expect_change("blocks.0.self_attn.q.weight",
                tensors.at(layer + ".lora_B.my_style.weight")
                    .mm(tensors.at(layer + ".lora_A.my_style.weight")));
  expect_change("blocks.0.self_attn.q.bias", at::ones({64}));

  tensors.merge(factors("base_model.model.blocks.1.attn1.to_q", ".default"));
  EXPECT_EQ(merge_file(tensors), 3);
  EXPECT_THAT(said(), testing::HasSubstr("several LoRAs ('default', 'my_style')"));
}

TEST_F(LoraFiles, ValuesThatAreNotFiniteAreRefused) {
  const std::string layer = "blocks.0.self_attn.q";
  for (const char* part : {".diff_b", ".lora_B.bias", ".alpha"}) {
    Tensors tensors = factors(layer);
    tensors[layer + part] = at::full({64}, std::numeric_limits<float>::quiet_NaN());
    EXPECT_EQ(merge_file(tensors), 3) << part;
    EXPECT_THAT(said(), testing::HasSubstr(layer + part + " holds NaN"));
  }
  EXPECT_EQ(merge_file(factors(layer), {{"rank", "4"}, {"alpha", "inf"}}), 3);
  EXPECT_EQ(merge_file(factors(layer), {{"rank", "4"}, {"alpha", "1e39"}}), 3);
  EXPECT_EQ(merge_file(factors(layer), {}, "--strength nan"), 2);
  EXPECT_FALSE(std::filesystem::exists(folder_ / "merged"));
}

}  // namespace
}  // namespace oasis::convert
