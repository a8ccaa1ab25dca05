#include <gmock/gmock.h>
#include <torch/types.h>

#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/family.h"
#include "model/realesrgan/convert.h"
#include "pth_writer.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "support/paths.h"
#include "tiny_weights.h"

namespace oasis::model {
namespace {

/// A network with input images and spandrel's outputs for them; see spandrel/make_fixtures.py.
class SpandrelFixture {
 public:
  explicit SpandrelFixture(const std::string& name)
      : file_(checkpoint::read_safetensors(test::source_dir() + "/tests/model/spandrel/" + name +
                                           ".safetensors")) {}

  checkpoint::StateDict weights(const std::string& prefix = "") const {
    checkpoint::StateDict weights;
    std::int64_t first = 0;
    for (const auto& spec : nlohmann::json::parse(file_.metadata().at("tensors"))) {
      const auto shape = spec[1].get<std::vector<std::int64_t>>();
      first += 1009;
      const at::Tensor i = at::arange(c10::multiply_integers(shape), at::kLong) + first;
      const at::Tensor uniform = (i * i % 65521 * i % 65521).to(at::kDouble) / 32760 - 1;
      weights[prefix + spec[0].get<std::string>()] =
          (uniform * spec[2].get<double>() + spec[3].get<double>()).to(at::kFloat).view(shape);
    }
    return weights;
  }

  /// The largest difference from spandrel over all images.
  double max_difference(ClipModel& model) const {
    at::Tensor largest;
    for (int i = 0; file_.has("input." + std::to_string(i)); ++i) {
      const at::Tensor image = file_.tensor("input." + std::to_string(i));
      const at::Tensor expected = file_.tensor("output." + std::to_string(i));
      const at::Tensor clip = image.unsqueeze(0).unsqueeze(2) * 2 - 1;
      const at::Tensor made = ((model.upscale(clip)[0].squeeze(1) + 1) / 2).clamp(0, 1);
      EXPECT_EQ(made.sizes(), expected.sizes());
      const at::Tensor error = (made - expected).abs().max();
      largest = i == 0 ? error : at::maximum(largest, error);
    }
    return largest.item<double>();
  }

 private:
  checkpoint::SafetensorsFile file_;
};

class WeightFiles : public test::FolderTest {
 protected:
  void TearDown() override { at::globalContext().setUserEnabledMkldnn(true); }

  std::filesystem::path saved(const checkpoint::StateDict& weights) const {
    checkpoint::write_safetensors(folder_ / "net.safetensors", weights);
    return folder_ / "net.safetensors";
  }

  static void expect_refused(const std::filesystem::path& file, const std::string& reason) {
    const std::string said = test::error_of([&] { load_clip_model(file, {}); });
    EXPECT_THAT(said, ::testing::StartsWith(file.string()));
    EXPECT_THAT(said, ::testing::HasSubstr(reason));
    EXPECT_THAT(said, ::testing::EndsWith(realesrgan::kSupportedNetworks));
    EXPECT_EQ(said.find('\n'), std::string::npos) << said;
  }
};

class SpandrelParity : public WeightFiles, public ::testing::WithParamInterface<std::string> {};

TEST_P(SpandrelParity, HoldsForFilesAndConvertedFolders) {
  const SpandrelFixture fixture(GetParam());
  const auto file = folder_ / "2xMisleading.pth";
  testing::write_pth(file, fixture.weights());
  const std::int64_t scale = GetParam().back() - '0';
  EXPECT_EQ(model_at(file).card.scale, scale);
  const auto model = load_clip_model(file, {});
  EXPECT_EQ(model->scale(), scale);
  EXPECT_EQ(model->description(), "2xMisleading");
  EXPECT_LE(fixture.max_difference(*model), 1e-4);

  // Without oneDNN the convolutions are torch's, as on a GPU.
  at::globalContext().setUserEnabledMkldnn(false);
  realesrgan::convert_realesrgan(file, folder_ / "converted");
  EXPECT_LE(fixture.max_difference(*load_clip_model(folder_ / "converted", {})), 1e-4);
}

INSTANTIATE_TEST_SUITE_P(
    All, SpandrelParity,
    ::testing::Values("esrgan_old_x1", "esrgan_old_x2", "esrgan_old_x4", "esrgan_old_x8",
                      "esrgan_old_unshuffle_x1", "esrgan_old_unshuffle_x2", "esrgan_new_x1",
                      "esrgan_new_x2", "esrgan_new_x4", "esrgan_new_x8", "esrgan_new_unshuffle_x1",
                      "esrgan_new_unshuffle_x2", "esrgan_bsrgan_x2", "esrgan_bsrgan_x4",
                      "compact_x1", "compact_x2", "compact_x3", "compact_x4", "compact_x8",
                      "span_x1", "span_x2", "span_x4", "span_no_norm_x2", "span_no_norm_x3"),
    [](const auto& about) { return about.param; });

TEST_F(WeightFiles, AreFoundInsideWrappersAndBehindPrefixes) {
  const SpandrelFixture fixture("compact_x2");
  for (const char* wrapper : {"params_ema", "params-ema", "params", "model_state_dict", "G"}) {
    for (const char* prefix : {"module.", "netG."}) {
      testing::write_pth(folder_ / "net.pth", fixture.weights(prefix), {wrapper});
      EXPECT_LE(fixture.max_difference(*load_clip_model(folder_ / "net.pth", {})), 1e-4) << wrapper;
    }
  }
  EXPECT_LE(fixture.max_difference(*load_clip_model(saved(fixture.weights("params_ema.")), {})),
            1e-4);
}

TEST_F(WeightFiles, RunInHalfPrecision) {
  for (const char* name : {"compact_x2", "span_x1", "esrgan_new_unshuffle_x2"}) {
    const SpandrelFixture fixture(name);
    auto weights = fixture.weights();
    for (auto& [key, tensor] : weights) tensor = tensor.to(at::kHalf);
    EXPECT_LE(fixture.max_difference(*load_clip_model(saved(weights), {})), 0.01) << name;
    EXPECT_LE(fixture.max_difference(*load_clip_model(saved(weights), {at::kCPU, at::kBFloat16})),
              0.1)
        << name;
  }
}

TEST_F(WeightFiles, OfSpanMayHoldTheFusedConvolutionsAlone) {
  // If only the 1x1 skip branch is non-zero, the fused kernel is that branch's kernel zero-padded
  // to 3x3.
  checkpoint::StateDict trained = SpandrelFixture("span_no_norm_x3").weights(), fused;
  for (const auto& [name, tensor] : trained) {
    if (name.find(".conv.2.") != std::string::npos) tensor.zero_();
    if (const auto skip = name.find(".sk."); skip != std::string::npos) {
      fused[name.substr(0, skip) + ".eval_conv." + name.substr(skip + 4)] =
          tensor.dim() == 4 ? at::constant_pad_nd(tensor, {1, 1, 1, 1}) : tensor;
    } else if (!name.starts_with("block_") && !name.starts_with("conv_1") &&
               !name.starts_with("conv_2")) {
      fused[name] = tensor;
    }
  }
  const at::Tensor clip = at::rand({1, 3, 1, 5, 6}) * 2 - 1;
  const at::Tensor expected = load_clip_model(saved(trained), {})->upscale(clip);
  EXPECT_TRUE(at::allclose(load_clip_model(saved(fused), {})->upscale(clip), expected, 0, 1e-5));
}

TEST_F(WeightFiles, OfSpanMayHoldNanInAFusedConvolutionThatIsNotUsed) {
  const SpandrelFixture fixture("span_x1");
  auto weights = fixture.weights();
  weights["conv_1.eval_conv.weight"] =
      at::full({weights.at("conv_1.sk.bias").size(0), 3, 3, 3}, NAN);
  weights["conv_1.eval_conv.bias"] = weights.at("conv_1.sk.bias").clone();
  EXPECT_LE(fixture.max_difference(*load_clip_model(saved(weights), {})), 1e-4);
}

TEST_F(WeightFiles, OfOtherKindsGetOneLineThatSaysWhatIsSupported) {
  expect_refused(write_file("net.onnx", "\x08\x07\x12\x07pytorch"), "");
  expect_refused(write_file("empty.pth", ""), "");
  expect_refused(saved({{"conv_first.weight", at::ones({4, 3, 3, 3})},
                        {"layers.0.attn.qkv.weight", at::ones({12, 4})}}),
                 "unknown architecture");
  expect_refused(test::write_tiny_compact(folder_ / "x6.safetensors", 6), "a x6 network");

  auto grey = SpandrelFixture("compact_x2").weights();
  grey["body.6.weight"] = at::ones({4, 16, 3, 3});
  expect_refused(saved(grey), "RGB to RGB");
  auto plus = SpandrelFixture("esrgan_old_x4").weights();
  plus["model.1.sub.0.RDB1.conv1x1.weight"] = at::ones({32, 8, 1, 1});
  expect_refused(saved(plus), "conv1x1");
  auto cut = SpandrelFixture("span_x1").weights();
  cut.erase("block_4.c2_r.conv.1.bias");
  expect_refused(saved(cut), "1 missing: block_4.c2_r.conv.1.bias");
  auto quantised = SpandrelFixture("compact_x2").weights();
  quantised["body.2.weight"] = quantised["body.2.weight"].to(at::kChar);
  expect_refused(saved(quantised), "body.2.weight holds no floating-point values");
}

TEST_F(WeightFiles, ThatOnlyResembleAKnownArchitectureAreCalledUnknown) {
  for (const char* lacking : {"upsampler.0.weight", "conv_cat.weight"}) {
    auto weights = SpandrelFixture("span_x2").weights();
    weights["upsampler.end_conv.weight"] = weights.at(lacking);
    weights.erase(lacking);
    expect_refused(saved(weights), "unknown architecture that resembles SPAN");
    expect_refused(saved(weights), "1 unexpected: upsampler.end_conv.weight");
  }
  auto grey = SpandrelFixture("span_x2").weights();
  grey["upsampler.0.weight"] = grey["upsampler.0.weight"].narrow(0, 0, 4);
  expect_refused(saved(grey), "RGB to RGB");
}

TEST_F(WeightFiles, ThatLieBesideAnUpscalerAreNamedWithTheNextStep) {
  expect_refused(
      saved({{"conv0.weight", at::ones({4, 3, 3, 3})}, {"conv9.weight", at::ones({1, 4, 3, 3})}}),
      "a discriminator");
  const std::string state =
      "\x80\x02}(" + testing::pickled("iter") + "K\x05" + testing::pickled("optimizers") + "]u.";
  expect_refused(write_file("5000.state", testing::zip({{"archive/data.pkl", state},
                                                        {"archive/version", "3\n"}})),
                 "a training state");
  expect_refused(
      test::compat_dir() + "/7251765f/run/checkpoints/step-00000002/optimizer-0-of-1.safetensors",
      "a training state");
  for (const char* extension : {".param", ".bin"}) {
    const std::string file =
        test::source_dir() + "/tests/model/realesrgan/small_compact" + extension;
    EXPECT_THAT(test::error_of([&] { load_clip_model(file, {}); }),
                ::testing::ContainsRegex("ncnn.*oasis-convert realesrgan .*small_compact.param"));
  }
}

TEST_F(WeightFiles, MayHoldTheGeneratorBesideOtherNetworks) {
  const SpandrelFixture fixture("compact_x2");
  for (const std::string prefix : {"generator.", "generator_ema.", "generator_ema.module."}) {
    auto weights = fixture.weights(prefix);
    for (const auto& [name, tensor] : fixture.weights("generator."))
      weights.emplace(name, 2 * tensor);
    weights["discriminator.conv_0.weight"] = at::full({4, 3, 3, 3}, NAN);
    weights["step_counter"] = at::zeros({1});
    testing::write_pth(folder_ / "net.pth", weights, {"state_dict"});
    EXPECT_LE(fixture.max_difference(*load_clip_model(folder_ / "net.pth", {})), 1e-4) << prefix;
  }
}

TEST_F(WeightFiles, MustHaveTheScaleThatTheirFolderStates) {
  realesrgan::convert_realesrgan(test::write_tiny_compact(folder_ / "net.safetensors", 2),
                                 folder_ / "model");
  const std::string yaml = read_file(folder_ / "model/model.yaml");
  const auto said_of = [&](const std::string& line, const std::string& other) {
    write_file("model/model.yaml", std::string(yaml).replace(yaml.find(line), line.size(), other));
    return test::error_of([&] { load_clip_model(folder_ / "model", {}); });
  };
  EXPECT_THAT(said_of("scale: 2", "scale: 4"), ::testing::HasSubstr("'scale: 2'"));
  EXPECT_THAT(said_of("scale: 2", "scale: 5"), ::testing::HasSubstr("1, 2, 3, 4 or 8"));
  EXPECT_THAT(said_of("network: compact", "family: oasis"), ::testing::HasSubstr("only scale 4"));
}

}  // namespace
}  // namespace oasis::model
