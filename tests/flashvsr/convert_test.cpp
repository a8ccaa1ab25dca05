#include "model/flashvsr/convert.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/flashvsr/flashvsr.h"
#include "model/flashvsr/versions.h"
#include "oasis/core/error.h"
#include "published_folder.h"
#include "support/error_of.h"

namespace oasis::flashvsr {
namespace {

using ::testing::HasSubstr;

class FlashVsrConvert : public ::testing::Test {
 protected:
  std::string refusal(const std::filesystem::path& folder, const ConvertOptions& options) const {
    const std::filesystem::path out = published_.path() / "refused";
    std::string message = test::error_of([&] { convert_flashvsr(folder, out, options); });
    EXPECT_FALSE(std::filesystem::exists(out));
    return message;
  }

  testing::PublishedFolder published_;
};

TEST_F(FlashVsrConvert, KeepsSettingsAndWeightsOfEachVersion) {
  for (const std::string& version : published_versions()) {
    SCOPED_TRACE(version);
    const auto folder = published_.converted(version);
    const Settings read = read_settings(folder);
    const Settings meant = published_settings(version, 2);
    EXPECT_EQ(read.version, version);
    EXPECT_EQ(read.name, folder.filename()) << "they are no published weights";
    EXPECT_EQ(read.licence, "");
    EXPECT_EQ(read.projector.own_clip, version == "v1");
    EXPECT_EQ(read.stream.chunk_latents, meant.stream.chunk_latents);
    EXPECT_EQ(read.stream.layers, meant.stream.layers);
    EXPECT_EQ(read.stream.topk(6, 11), meant.stream.topk(6, 11));
    EXPECT_EQ(read.stream.whole_chunk, meant.stream.whole_chunk);
    EXPECT_EQ(read.stream.never_empty, meant.stream.never_empty);
    EXPECT_EQ(read.color_fix, meant.color_fix);
    EXPECT_EQ(checkpoint::load_safetensors(folder / "dit.safetensors")
                  .at("head.head.weight")
                  .scalar_type(),
              at::kBFloat16);
    EXPECT_NO_THROW(FlashVsr::load(folder, {}));
  }
}

TEST_F(FlashVsrConvert, RefusesWhatItCannotTell) {
  EXPECT_THAT(refusal(published_.plus(), {}), HasSubstr("--version"));
  EXPECT_THAT(refusal(published_.plus(), {"v1.1", {}, false}), HasSubstr("not version v1.1"));
  EXPECT_THAT(refusal(published_.first(), {"plus-base", {}, false}), HasSubstr("not version"));
  std::filesystem::remove(published_.path() / "posi_prompt.pth");
  EXPECT_THAT(refusal(published_.plus(), {"plus-base", {}, false}), HasSubstr("--prompt"));
  std::filesystem::remove(published_.path() / "TCDecoder.ckpt");
  EXPECT_THAT(refusal(published_.plus(), {"plus-base", {}, false}), HasSubstr("TCDecoder.ckpt"));
}

TEST(FlashVsrVersions, TurboSeesFarInEverySixthLayer) {
  const auto layers = published_settings("plus-turbo").stream.layers;
  ASSERT_EQ(layers.size(), 30U);
  for (std::size_t i = 0; i < layers.size(); ++i) {
    EXPECT_EQ(layers[i], (i % 6 == 0 ? LayerReach{11, 3} : LayerReach{3, 1})) << i;
  }
  // Published numbers, which depend on the last bit of a double.
  const auto v11 = published_settings("v1.1").stream;
  EXPECT_EQ(v11.topk(5, 11), 6598);
  EXPECT_EQ(v11.topk(9, 13), 14038);
  EXPECT_EQ(v11.topk(6, 11), 7919);
}

}  // namespace
}  // namespace oasis::flashvsr
