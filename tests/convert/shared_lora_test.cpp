// A run's LoRA on its way to another user: export --lora, and merge of folders and single files.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <filesystem>
#include <string>
#include <utility>

#include "checkpoint/safetensors.h"
#include "model/model_files.h"
#include "model/oasis/initialise_model.h"
#include "model/stated_settings.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "trainable/trainable_oasis.h"

namespace oasis::convert {
namespace {

class SharingLora : public test::FolderTest {
 protected:
  struct Stage {
    bool lora = true;
    bool other_parts = false;  ///< whether projector, decoder, head map and timestep change
    bool ema = false;
    at::ScalarType precision = at::kFloat;
    double ema_share = 0.5;  ///< the fraction of each update that the EMA has
  };

  SharingLora() { make_base("fp32"); }

  void make_base(const std::string& precision) const {
    model::ModelDescription about = model::nano_description();
    about.precision = precision;
    about.dit.layers = 1;
    about.decoder =
        model::decoder_from_text("{kind: light_conditional, widths: [8, 8, 8, 8]}", about.vae);
    about.head_map.reset();
    model::initialise_model_folder(folder_ / "base", about, 5);
  }

  /// Saves the result of a run whose updates are random.
  void train(const std::string& start, const std::string& name, const Stage& stage) const {
    train::ModelRecipe recipe;
    recipe.parts = stage.other_parts ? train::TrainedParts::all : train::TrainedParts::dit;
    recipe.projector_learns = stage.other_parts;
    recipe.precision = stage.precision == at::kFloat ? "fp32" : "bf16";
    const model::ModelFolder from(folder_ / start);
    recipe.head_map = model::read_model_description(from).head_map ? "start" : "all_global";
    if (stage.other_parts) {
      recipe.head_map = "all_intra";
      recipe.timestep = 556;
    }
    if (stage.lora) recipe.lora = train::LoraOptions{.rank = 2, .alpha = 3, .targets = {}};
    const auto trained = train::make_oasis(recipe, from, at::kCPU, train::LatentTarget::none);
    torch::manual_seed(std::hash<std::string>()(name));
    checkpoint::StateDict raw, ema;
    for (const auto& [key, tensor] : trained->trained()) {
      const at::Tensor update = 0.1 * at::randn(tensor.sizes());
      raw[key] = tensor.detach() + update;
      if (stage.ema) ema[key] = tensor.detach() + stage.ema_share * update;
    }
    trained->save(folder_ / name, raw, ema, "test");
  }

  /// Runs oasis-convert, and returns its warnings and errors.
  std::string convert(const std::string& arguments, int status = 0) const {
    EXPECT_EQ(shell(test::forked("oasis-convert --quiet --threads 1 ") + arguments), status)
        << arguments << "\n"
        << said();
    return said();
  }
  std::string merge(const std::string& model, const std::string& lora, const std::string& rest,
                    int status = 0) const {
    return convert(fmt::format("merge --model {} --lora {} {}", model, lora, rest), status);
  }

  /// Compares a part's raw weights, and those that inference uses.
  void expect_same(const std::string& a, const std::string& b, const std::string& part) const {
    for (const bool raw : {true, false}) {
      const auto read = [&](const model::ModelFolder& model) {
        return read_weights(model, model::weights_name(model, part, raw));
      };
      const checkpoint::StateDict expected = read(folder_ / b);
      for (const auto& [name, tensor] : read(folder_ / a)) {
        ASSERT_TRUE(at::allclose(tensor, expected.at(name), 0, 1e-6)) << a << " " << name << raw;
      }
    }
  }
  void expect_same_model(const std::string& a, const std::string& b) const {
    for (const char* part : {"projector", "dit", "decoder"}) expect_same(a, b, part);
    EXPECT_EQ(model::stated_settings(folder_ / a), model::stated_settings(folder_ / b));
    EXPECT_EQ(shell(fmt::format("cmp {}/head_map.yaml {}/head_map.yaml", a, b)), 0) << said();
  }

  /// Removes from a result what releases up to 0.12.0 did not record.
  void make_old(const std::string& name) const {
    const auto file = folder_ / name / "dit_lora.safetensors";
    model::DitLora lora = model::read_lora(file);
    lora.metadata.clear();
    model::write_lora(file, lora);
    const auto dit = folder_ / name / "dit.safetensors";
    checkpoint::write_safetensors(dit, checkpoint::load_safetensors(dit));
    convert("verify --update " + name);
  }

  static auto has(const std::string& text) { return testing::HasSubstr(text); }
};

TEST_F(SharingLora, TwoFoldersRebuildTwoStages) {
  train("base", "one", {.other_parts = true, .ema = true, .precision = at::kBFloat16});
  train("one", "two", {});
  for (const std::string name : {"one", "two"}) {
    EXPECT_EQ(convert(fmt::format("export --lora --model {0} --out {0}-lora", name)), "");
  }
  EXPECT_EQ(shell("ls two-lora/oasis/*.safetensors"), 2) << "unchanged weights: " << said();
  EXPECT_EQ(merge("base", "one-lora", "first"), "");
  expect_same_model("first", "one");
  EXPECT_EQ(merge("first", "two-lora", "second"), "");
  expect_same_model("second", "two");
  EXPECT_EQ(merge("base", "one", "from-result"), "");
  expect_same_model("from-result", "one");

  EXPECT_THAT(merge("base", "two-lora", "skipped"), has("earlier stages"));
  for (const char* model : {"first", "second", "two"}) {
    EXPECT_THAT(merge(model, "one-lora", "repeated", 2), has("already contains"));
  }
}

TEST_F(SharingLora, AModelKeepsItsPromptWhenItGetsTheLoraOfAnother) {
  train("base", "one", {});
  model::ModelDescription about = model::read_model_description(folder_ / "base");
  ASSERT_EQ(about.prompt, "zeros");
  about.prompt = "t5_empty";
  model::initialise_model_folder(folder_ / "other", about, 6);
  merge("other", "one", "merged");
  EXPECT_EQ(model::read_model_description(folder_ / "merged").prompt, "t5_empty");
}

TEST_F(SharingLora, TheOrderIsKnownWhateverTheRounding) {
  train("base", "one", {});
  train("one", "two", {});
  convert("export --lora --model one --precision bf16 --out one.safetensors");
  EXPECT_EQ(merge("base", "one/dit_lora.safetensors", "exact"), "");
  EXPECT_EQ(merge("base", "one.safetensors", "rounded"), "");
  EXPECT_EQ(merge("exact", "two", "a") + merge("rounded", "two", "b"), "");
  merge("base", "one", "--strength 0.5 weak");
  EXPECT_THAT(merge("weak", "two", "c"), has("different weights"));
}

TEST_F(SharingLora, AFullStageKeepsTheLorasBeforeItAndIsANewStart) {
  train("base", "one", {});
  train("one", "full", {.lora = false});
  train("full", "three", {});
  train("three", "four", {});
  EXPECT_THAT(merge("three", "one", "repeated", 2), has("already contains"));
  EXPECT_THAT(merge("one", "three", "skipped"), has("different weights"));
  EXPECT_EQ(merge("full", "three/dit_lora.safetensors", "third"), "");
  EXPECT_EQ(merge("third", "four", "fourth"), "");
}

TEST_F(SharingLora, ASingleFileNamesWhatItLacks) {
  train("base", "one", {.other_parts = true});
  const auto parts = has("decoder, head map, projector, sigma, timestep");
  EXPECT_THAT(convert("export --lora --model one --out one.safetensors"), parts);
  const auto refusal = testing::AllOf(parts, has("export --lora --model RUN --out FOLDER"));
  EXPECT_THAT(merge("base", "one.safetensors", "no", 2), refusal);
  EXPECT_THAT(merge("base", "one/dit_lora.safetensors", "--strength 0.5 no", 2), refusal);
  EXPECT_EQ(merge("base", "one.safetensors", "--strength -0.5 negative"), "");
  EXPECT_THAT(merge("negative", "one.safetensors", "--strength 1.5 no", 2), refusal);
  EXPECT_EQ(merge("negative", "one.safetensors", "--strength 0.5 restored"), "");
  EXPECT_FALSE(std::filesystem::exists(folder_ / "no"));
  EXPECT_EQ(merge("base", "one", "--strength 0 parts"), "");
  EXPECT_EQ(merge("parts", "one.safetensors", "whole"), "");
  expect_same_model("whole", "one");
  train("one", "two", {});
  EXPECT_EQ(convert("export --lora --model two --out two.safetensors"), "");
}

TEST_F(SharingLora, AFittedProjectorCountsAsChanged) {
  std::filesystem::copy(folder_ / "base", folder_ / "fitted");
  const auto file = folder_ / "fitted/projector.safetensors";
  checkpoint::StateDict weights = checkpoint::load_safetensors(file);
  weights["proj.bias"] = weights.at("proj.bias") + 1;
  checkpoint::write_safetensors(file, weights, {{"origin", "ridge"}});
  convert("verify --update fitted");
  train("fitted", "one", {});
  EXPECT_EQ(merge("base", "one", "merged"), "");
  expect_same("merged", "one", "projector");
  train("one", "two", {});
  EXPECT_EQ(convert("export --lora --model two --out two.safetensors"), "");
}

TEST_F(SharingLora, ANegativeStrengthWeakensOrRemovesTheLoraOfAResult) {
  train("base", "one", {.other_parts = true, .ema = true});
  const std::string file = "one/dit_lora.safetensors";
  EXPECT_THAT(merge("one", file, "--strength 0.25 no", 2), has("at strength 1,"));
  EXPECT_THAT(merge("one", file, "--strength 0 same"), has("pass --strength -1"));
  EXPECT_EQ(merge("one", "one", "--strength -0.75 weakened"), "");
  merge("base", "one", "--strength 0.25 weak");
  expect_same_model("weakened", "weak");

  EXPECT_THAT(merge("weak", "one", "--strength 2 no", 2), has("with --strength -0.25"));
  EXPECT_EQ(merge("one", file, "--strength -1 removed"), "");
  expect_same("removed", "base", "dit");
  expect_same("removed", "one", "projector");
  EXPECT_EQ(merge("removed", file, "--strength 2 doubled"), "");
  expect_same("doubled", "one", "projector");
}

// The LoRA and its EMA are similar here, as after a long run, but not multiples of each other.
TEST_F(SharingLora, ALoraIsWeakenedTwiceAndRemoved) {
  train("base", "one", {.ema = true, .ema_share = 0.8});
  convert("export --lora --model one --precision bf16 --out one.safetensors");
  convert("pack one packed --precision fp32");
  for (const auto& [model, lora] : {std::pair{"one", "one.safetensors"}, {"packed", "one"}}) {
    EXPECT_EQ(merge(model, lora, "--strength -0.25 a"), "");
    EXPECT_EQ(merge("a", lora, "--strength -0.5 b"), "");
    EXPECT_THAT(merge("b", lora, "no", 2), has("at strength 0.25"));
    EXPECT_EQ(merge("b", lora, "--strength -0.25 removed"), "");
    const model::ModelFolder removed(folder_ / "removed");
    const auto base = read_weights(model::ModelFolder(folder_ / "base"), "dit.safetensors");
    for (const auto& [name, tensor] : read_weights(removed, model::weights_name(removed, "dit"))) {
      ASSERT_TRUE(at::allclose(tensor, base.at(name), 0, 2e-3)) << model << " " << name;
    }
    ASSERT_EQ(shell(fmt::format("rm -r a b && mv removed removed-from-{}", model)), 0);
  }
  merge("removed-from-one", "one.safetensors", "again");
  EXPECT_THAT(merge("again", "one.safetensors", "no", 2), has("at strength 1,"));
}

TEST_F(SharingLora, ASimilarLoraIsAnotherLora) {
  train("base", "one", {.ema = true, .ema_share = 0.8});
  EXPECT_EQ(merge("base", "one/dit_lora_ema.safetensors", "earlier"), "");
  EXPECT_THAT(merge("earlier", "one/dit_lora.safetensors", "both"), has("into the start model"));
}

TEST_F(SharingLora, ASingleFileLeavesOutTheEmaOfItsStart) {
  train("base", "one", {.other_parts = true, .ema = true});
  train("one", "two", {});
  EXPECT_EQ(merge("one", "two/dit_lora.safetensors", "merged"), "");
  expect_same_model("merged", "two");

  // Another program's LoRA does not name its start, so it goes into both sets of weights.
  model::DitLora foreign = model::read_lora(folder_ / "two/dit_lora.safetensors");
  foreign.base.clear();
  foreign.metadata.clear();
  model::write_lora(folder_ / "foreign.safetensors", foreign);
  train("base", "full", {.lora = false, .ema = true});
  EXPECT_EQ(merge("full", "foreign.safetensors", "both"), "");
  EXPECT_TRUE(std::filesystem::exists(folder_ / "both/dit_ema.safetensors"));
}

TEST_F(SharingLora, AMergeNamesEachLicenceOnce) {
  const auto licence_after = [&](const char* model, const char* lora, const std::string& out) {
    merge(model, lora, "--strength -0.5 " + out);
    return model::ModelFolder(folder_ / out).card.licence;
  };
  train("base", "one", {});
  EXPECT_EQ(licence_after("base", "one", "same"), "Apache-2.0");
  ASSERT_EQ(shell("sed -i 's/Apache-2.0/CC-BY-NC-4.0/' one/model.yaml"), 0);
  convert("export --lora --model one --out sent");
  convert("export --lora --model one --out sent.safetensors");
  const std::string both = "Apache-2.0; LoRA: CC-BY-NC-4.0";
  EXPECT_EQ(licence_after("base", "sent", "from-folder"), both);
  EXPECT_EQ(licence_after("base", "sent.safetensors", "from-file"), both);
  merge("base", "sent", "merged");
  EXPECT_EQ(licence_after("merged", "sent", "weakened"), both);
}

TEST_F(SharingLora, AStartInFp32StandsForItsOriginal) {
  make_base("bf16");
  convert("pack base wide --precision fp32");
  train("wide", "one", {.other_parts = true});
  EXPECT_EQ(merge("base", "one", "merged"), "");
  expect_same_model("merged", "one");
}

TEST_F(SharingLora, OlderResultsKnowTheirStartOnlyByItsHash) {
  train("base", "one", {.other_parts = true});
  make_old("one");
  train("one", "two", {});
  make_old("two");
  EXPECT_EQ(convert("export --lora --model one --out one.safetensors"), "");
  EXPECT_EQ(merge("base", "one/dit_lora.safetensors", "a"), "");
  const auto doubt = has("unless you rebuilt that model");
  EXPECT_THAT(merge("a", "two/dit_lora.safetensors", "b"), doubt);
  convert("export --lora --model one --out one-lora");
  EXPECT_EQ(merge("base", "one-lora", "first"), "");
  EXPECT_THAT(merge("first", "two", "second"), doubt);
  expect_same_model("second", "two");
  EXPECT_THAT(merge("base", "two", "skipped"),
              testing::AllOf(has("different weights"), testing::Not(doubt)));
}

TEST_F(SharingLora, MistakesAreNamed) {
  train("base", "one", {.other_parts = true});
  convert("export --lora --model one --out sent");
  EXPECT_THAT(convert("pack sent no", 2), has("oasis-convert merge"));
  EXPECT_THAT(convert("realesrgan one/dit_lora.safetensors no", 3), has("oasis-convert merge"));
  EXPECT_THAT(merge("base", "base", "no", 2), has("has no dit_lora.safetensors"));
  ASSERT_EQ(shell("rm sent/oasis/head_map.yaml; echo 'adapter: {name: x}' >> one/model.yaml"), 0);
  EXPECT_THAT(merge("base", "one", "no", 2), has("has the adapter 'x'"));
  EXPECT_THAT(merge("base", "sent", "a"), has("in its head map:"));
  ASSERT_EQ(shell("rm sent/oasis/decoder.safetensors"), 0);
  EXPECT_THAT(merge("base", "sent", "no", 3), has("decoder.safetensors"));
  ASSERT_EQ(shell("rm -r sent/oasis"), 0);
  EXPECT_THAT(merge("base", "sent", "no", 2), has("holds only the LoRA"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "no"));
}

}  // namespace
}  // namespace oasis::convert
