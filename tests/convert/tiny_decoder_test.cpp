// oasis-convert decoder, on small files in the published formats.
#include <gmock/gmock.h>
#include <torch/utils.h>

#include <limits>

#include "../model/published_checkpoints.h"
#include "checkpoint/safetensors.h"
#include "model/oasis/oasis_model.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::model {
namespace {

class TinyDecoder : public test::FolderTest {
 protected:
  void SetUp() override {
    torch::manual_seed(2);
    weights_ = testing::taehv_checkpoint();
    for (auto& item : weights_) item.second = item.second.to(at::kHalf);  // as published
    checkpoint::write_safetensors(folder_ / "taehv.safetensors", weights_);
    ModelDescription about = nano_description();
    about.decoder = decoder_from_text("{kind: wan_vae, dim: 4, num_res_blocks: 1}", about.vae);
    initialise_model_folder(folder_ / "source", about, 1);
    for (const char* part : {"dit", "decoder"}) {
      std::filesystem::copy(raw_weights_file(folder_ / "source", part),
                            averaged_weights_file(folder_ / "source", part));
    }
    about.trained = true;
    about.licence = "Apache-2.0";
    about.provenance = "a run";
    write_model_description(folder_ / "source", about);
  }

  int convert(const std::string& weights, const std::string& model = "source") const {
    return shell(test::forked("oasis-convert decoder --offline --model ") + model + " --weights " +
                 weights + " copy");
  }

  void expect_refusal(int status, const std::string& cause, const std::string& weights,
                      const std::string& model = "source") const {
    EXPECT_EQ(convert(weights, model), status) << said();
    EXPECT_THAT(said(), ::testing::HasSubstr(cause));
    for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
      EXPECT_THAT(entry.path().filename().string(), ::testing::Not(::testing::HasSubstr("copy")));
    }
  }

  /// Writes the weights with one tensor replaced, and returns the file's name.
  std::string with(const std::string& name, const at::Tensor& tensor) const {
    checkpoint::StateDict changed = weights_;
    changed[name] = tensor;
    checkpoint::write_safetensors(folder_ / "changed.safetensors", changed);
    return "changed.safetensors";
  }

  checkpoint::StateDict weights_;
};

TEST_F(TinyDecoder, TheCopyKeepsAllButTheDecoder) {
  const ModelDescription before = read_model_description(folder_ / "source");
  ASSERT_EQ(convert("taehv.safetensors"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("is not the catalogue's taew2_1"));
  const ModelDescription after = read_model_description(folder_ / "copy");
  for (const char* file : {"dit.safetensors", "dit_ema.safetensors", "vae_encoder.safetensors"}) {
    EXPECT_EQ(after.files.at(file), before.files.at(file)) << file;
  }
  EXPECT_FALSE(after.files.contains("decoder_ema.safetensors"));
  EXPECT_TRUE(after.trained);
  EXPECT_EQ(after.licence, "Apache-2.0; decoder: not stated");
  EXPECT_THAT(after.provenance, ::testing::ContainsRegex("^a run; .*taehv.safetensors"));
  EXPECT_EQ(shell("oasis-convert verify source"), 0) << said();
  EXPECT_EQ(convert("taehv.safetensors"), 2) << "an existing folder is never replaced";

  const torch::NoGradGuard no_grad;
  const at::Tensor clip = at::rand({1, 3, 5, 16, 24});
  const at::Tensor latent = load_encoder(folder_ / "copy", after, {})->encode(clip);
  EXPECT_TRUE(latent.equal(load_encoder(folder_ / "source", before, {})->encode(clip)));
  const TaehvDecoder expected(testing::small_taehv(), at::kFloat);
  checkpoint::load_strictly(expected.parameters(), taehv_decoder_weights(weights_, expected), "");
  const at::Tensor frames =
      OasisModel::load(folder_ / "copy", {})->decode(latent, at::zeros({1, 3, 5, 4, 6}));
  EXPECT_TRUE(frames.allclose(2 * expected.decode(latent) - 1, 1e-4, 1e-4));
}

TEST_F(TinyDecoder, WrongOrDamagedFilesAreRefusedAndLeaveNothing) {
  expect_refusal(3, "no such file", "taew2_2");
  expect_refusal(3, "this is not a TAEHV", "source/dit.safetensors");
  expect_refusal(3, "48 latent channels", with("decoder.1.weight", at::zeros({12, 48, 3, 3})));
  expect_refusal(3, "wrong shape", with("decoder.22.bias", at::zeros({12})));
  expect_refusal(3, "wrong shape", with("decoder.7.conv.weight", at::zeros({})));
  expect_refusal(3, "decoder.22.bias",
                 with("decoder.22.bias", at::full({3}, std::numeric_limits<float>::quiet_NaN())));
  write_file("cut.safetensors", read_file("taehv.safetensors").substr(0, 9000));
  expect_refusal(3, "cut.safetensors", "cut.safetensors");
  expect_refusal(2, "does not read Wan2.1's latent", "taehv.safetensors", "oasis-mini");
}

}  // namespace
}  // namespace oasis::model
