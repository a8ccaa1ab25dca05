// Checkpoints of models whose modules were compiled, sharded or adapted with PEFT.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <torch/types.h>

#include <filesystem>
#include <regex>

#include "../model/published_checkpoints.h"
#include "checkpoint/safetensors.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::convert {
namespace {

using checkpoint::StateDict;
using ::testing::HasSubstr;

class WrappedKeys : public test::FolderTest {
 protected:
  void SetUp() override {
    save("vae", vae_);
    save("plain", dit_);
    ASSERT_EQ(convert("plain", "base"), 0) << said();
  }

  static StateDict replaced(const StateDict& tensors, const char* pattern, const std::string& by) {
    StateDict result;
    const std::regex expression(pattern);
    for (const auto& [name, tensor] : tensors) {
      result[std::regex_replace(name, expression, by)] = tensor;
    }
    return result;
  }
  StateDict wrapped(const std::string& prefix, const std::string& wrapper) const {
    return replaced(replaced(dit_, R"(^blocks\.\d+\.)", "$&" + wrapper), "^.", prefix + "$&");
  }
  /// Returns `tensors` together with a DiT of other values.
  StateDict beside_another(StateDict tensors, const std::string& prefix) const {
    for (const auto& [name, tensor] : dit_) tensors[prefix + name] = tensor + 1;
    return tensors;
  }
  void save(const std::string& name, const StateDict& tensors) const {
    checkpoint::write_safetensors(folder_ / (name + ".safetensors"), tensors);
  }
  int convert(const std::string& dit, const std::string& arguments) const {
    std::filesystem::remove_all(folder_ / "out");
    return shell(test::forked(
        fmt::format("oasis-convert wan --dit {}.safetensors --vae vae.safetensors --heads {} {}",
                    dit, model::testing::small_dit().num_heads, arguments)));
  }
  bool is_as_base(const std::string& part = "dit") const {
    return read_file("out/" + part + ".safetensors") == read_file("base/" + part + ".safetensors");
  }

  StateDict dit_ = model::testing::dit_checkpoint(model::testing::small_dit());
  StateDict vae_ = model::testing::vae_checkpoint();
};

TEST_F(WrappedKeys, AreDroppedWhereverTheyOccur) {
  save("vae", replaced(vae_, R"(^decoder\.)", "$&_orig_mod."));
  save("dit", wrapped("_orig_mod.", "_fsdp_wrapped_module._checkpoint_wrapped_module._orig_mod."));
  ASSERT_EQ(convert("dit", "out"), 0) << said();
  EXPECT_TRUE(is_as_base() && is_as_base("decoder"));
  ASSERT_EQ(shell("rm -r out; oasis-convert import --model base --dit dit.safetensors out"), 0)
      << said();
  EXPECT_TRUE(is_as_base());
}

TEST_F(WrappedKeys, ThePrefixMayBeNamedWithOrWithoutThem) {
  save("dit", beside_another(wrapped("ema._orig_mod.", "_fsdp_wrapped_module."), "generator."));
  for (const std::string prefix : {"ema", "ema._orig_mod"}) {
    ASSERT_EQ(convert("dit", "out --dit-prefix " + prefix), 0) << said();
    EXPECT_TRUE(is_as_base()) << prefix;
  }
}

TEST_F(WrappedKeys, CopiesThatDifferOnlyByAWrapperStayApart) {
  save("dit", beside_another(wrapped("_orig_mod.", ""), ""));
  EXPECT_EQ(convert("dit", "out"), 2);
  ASSERT_EQ(convert("dit", "out --dit-prefix _orig_mod"), 0) << said();
  EXPECT_TRUE(is_as_base());
}

TEST_F(WrappedKeys, AreDroppedFromALora) {
  const std::int64_t width = model::testing::small_dit().dim;
  const StateDict lora = {{"blocks.0.self_attn.q.lora_A.weight", at::ones({1, width})},
                          {"blocks.0.self_attn.q.lora_B.weight", at::ones({width, 1})}};
  save("a", lora);
  save("b", replaced(lora, "self_attn", "_checkpoint_wrapped_module.$&"));
  ASSERT_EQ(shell("for x in a b; do oasis-convert merge --model base --lora $x.safetensors $x; done"
                  " && cmp a/dit.safetensors b/dit.safetensors"),
            0)
      << said();
}

TEST_F(WrappedKeys, APeftLoraMustBeMergedFirst) {
  const StateDict adapted = replaced(wrapped("student.", ""), R"(attn\.q\.)", "$&base_layer.");
  save("dit", adapted);
  EXPECT_EQ(convert("dit", "out"), 3);
  EXPECT_THAT(said(), HasSubstr("merge it first"));
  save("dit", beside_another(adapted, "teacher."));
  EXPECT_EQ(convert("dit", "out"), 2) << "the other DiT is not taken in its place";
}

TEST_F(WrappedKeys, ATrainedDitWithoutItsTimestepGetsAWarning) {
  const std::string trained = "out --quiet --trained --encode-lq bilinear";
  ASSERT_EQ(convert("plain", trained), 0) << said();
  EXPECT_THAT(said(), HasSubstr("without --timestep assumes 799"));
  ASSERT_EQ(convert("plain", trained + " --timestep 799"), 0) << said();
  EXPECT_THAT(said(), ::testing::Not(HasSubstr("--timestep")));
}

}  // namespace
}  // namespace oasis::convert
