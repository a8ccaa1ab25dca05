#include "model/realesrgan/frame_network.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <torch/types.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

#include "checkpoint/safetensors.h"
#include "checkpoint/weights_file.h"
#include "model/oasis/oasis_model.h"
#include "model/realesrgan/convert.h"
#include "model/realesrgan/names.h"
#include "nn/conv/picture_conv.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "pth_writer.h"
#include "support/paths.h"

namespace oasis::model {
namespace {

namespace fs = std::filesystem;

/// Small networks with random weights in ncnn's files, and beside each what ncnn 1.0.20261020 made
/// of a picture, computed in float32 without Winograd.
const fs::path small_networks = fs::path(test::source_dir()) / "tests/model/realesrgan";

class FrameNetworks : public ::testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    std::string name = (fs::temp_directory_path() / "oasis-frame-network-XXXXXX").string();
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    folder_ = name;
  }
  void TearDown() override { fs::remove_all(folder_); }

  fs::path param() const { return small_networks / (GetParam() + ".param"); }
  void convert() const { realesrgan::convert_realesrgan(param(), folder_ / "model", {}); }

  static std::string bytes_of(const fs::path& path) {
    std::ostringstream text;
    text << std::ifstream(path, std::ios::binary).rdbuf();
    return text.str();
  }

  fs::path folder_;
};

TEST_P(FrameNetworks, MakeThePicturesOfNcnn) {
  convert();
  const auto expected =
      checkpoint::load_safetensors(small_networks / (GetParam() + ".safetensors"));
  const at::Tensor picture = expected.at("picture");
  // Two frames, the second mirrored: each is enlarged by itself.
  const at::Tensor clip = torch::stack({picture, picture.flip({2})}, 1).unsqueeze(0) * 2 - 1;
  for (const auto& [precision, allowed] : {std::pair{at::kFloat, 1e-5}, {at::kBFloat16, 1e-2}}) {
    const auto model = load_clip_model(folder_ / "model", {at::kCPU, precision});
    const at::Tensor frames = (model->upscale(clip)[0] + 1) / 2;
    ASSERT_EQ(frames.sizes(), (std::vector<std::int64_t>{3, 2, 36, 44}));
    const at::Tensor error = frames.select(1, 0) - expected.at("enlarged");
    EXPECT_LE(error.square().mean().sqrt().item<double>(), allowed);
    EXPECT_GT((frames.select(1, 0) - frames.select(1, 1)).abs().max().item<double>(), 0.1);
  }
}

TEST_P(FrameNetworks, KeepTheWeightsAsTheyWerePublished) {
  convert();
  EXPECT_EQ(ModelFolder(folder_ / "model").card.precision, "fp16");
  checkpoint::StateDict weights;
  for (const auto& [name, tensor] :
       checkpoint::load_safetensors(folder_ / "model/network.safetensors")) {
    EXPECT_EQ(tensor.scalar_type(), tensor.dim() == 4 ? at::kHalf : at::kFloat) << name;
    weights[name] = tensor.to(at::kFloat) * 1.0004;  // which float16 cannot hold
  }
  for (const char* key : {"params", "params_ema"}) {
    const fs::path official = folder_ / (std::string(key) + ".pth");
    testing::write_pth(official, weights, {key});
    realesrgan::convert_realesrgan(official, folder_ / key, {});
    EXPECT_EQ(ModelFolder(folder_ / key).card.precision, "fp32");
    const auto kept = checkpoint::load_safetensors(folder_ / key / "network.safetensors");
    ASSERT_EQ(kept.size(), weights.size());
    for (const auto& [name, tensor] : kept) EXPECT_TRUE(tensor.equal(weights.at(name))) << name;
  }
}

/// ESRGAN's own names, older and newer, of the same layers.
TEST(EsrganNames, AreThoseOfTheSameLayers) {
  for (const auto& [name, older, newer] : std::vector<std::array<const char*, 3>>{
           {"conv_first.weight", "model.0.weight", "conv_first.weight"},
           {"body.11.rdb2.conv5.bias", "model.1.sub.11.RDB2.conv5.0.bias",
            "RRDB_trunk.11.RDB2.conv5.bias"},
           {"conv_body.weight", "model.1.sub.23.weight", "trunk_conv.weight"},
           {"conv_up1.bias", "model.3.bias", "upconv1.bias"},
           {"conv_up2.bias", "model.6.bias", "upconv2.bias"},
           {"conv_hr.weight", "model.8.weight", "HRconv.weight"},
           {"conv_last.weight", "model.10.weight", "conv_last.weight"},
           {"body.0.weight", "model.body.0.weight", "body.0.weight"}}) {
    const auto file = fs::temp_directory_path() / ("oasis_names_" + std::to_string(::getpid()));
    testing::write_pth(file, {{older, torch::ones({1})}});
    EXPECT_TRUE(realesrgan::to_realesrgan_names(checkpoint::load_weights(file)).contains(name))
        << older;
    EXPECT_TRUE(realesrgan::to_realesrgan_names({{newer, torch::ones({1})}}).contains(name))
        << newer;
    fs::remove(file);
  }
}

TEST_P(FrameNetworks, RefuseFilesThatAreCutShort) {
  const std::string values = bytes_of(small_networks / (GetParam() + ".bin"));
  fs::copy_file(param(), folder_ / "cut.param");
  for (const std::size_t length : {std::size_t{0}, std::size_t{6}, values.size() - 4}) {
    std::ofstream(folder_ / "cut.bin", std::ios::binary) << values.substr(0, length);
    EXPECT_THROW(realesrgan::convert_realesrgan(folder_ / "cut.param", folder_ / "model", {}),
                 Error);
    EXPECT_FALSE(fs::exists(folder_ / "model"));
  }
  std::ofstream(folder_ / "cut.bin", std::ios::binary) << values << "more";
  EXPECT_THROW(realesrgan::convert_realesrgan(folder_ / "cut.param", folder_ / "model", {}), Error);
}

TEST_P(FrameNetworks, AreKnownByTheirWeightsNotByTheFilesName) {
  convert();
  auto weights = checkpoint::load_safetensors(folder_ / "model/network.safetensors");
  for (auto& [name, tensor] : weights) tensor = tensor.to(at::kFloat);
  const auto convert_as = [&](const std::string& name) {
    testing::write_pth(folder_ / name, weights);
    realesrgan::convert_realesrgan(folder_ / name, folder_ / "named", {});
    const std::string network = ModelFolder(folder_ / "named").card.network;
    fs::remove_all(folder_ / "named");
    return network;
  };
  const std::string network = GetParam() == "small_rrdb" ? "rrdb" : "compact";
  for (const char* name : {"RealESRGAN_x4plus.pth", "realesr-animevideov3.safetensors"}) {
    EXPECT_EQ(convert_as(name), network) << name;
  }
  weights.erase(weights.begin());  // as if random values could take its place
  EXPECT_THROW(convert_as("lacking.pth"), Error);
}

TEST_P(FrameNetworks, AreNoOasisModel) {
  convert();
  EXPECT_THROW(OasisModel::load(folder_ / "model", {}), Error);
}

INSTANTIATE_TEST_SUITE_P(Small, FrameNetworks, ::testing::Values("small_rrdb", "small_compact"),
                         [](const auto& about) { return about.param; });

}  // namespace
}  // namespace oasis::model
