#include <gmock/gmock.h>

#include <cmath>
#include <filesystem>
#include <string>

#include "../model/tiny_weights.h"
#include "catalogue_fixture.h"
#include "model/family.h"

namespace oasis::catalogue {
namespace {

/// A catalogue with a network and its weakly denoising variant, both on a local server.
class PublishedTwins : public CatalogueTest {
 protected:
  void SetUp() override {
    CatalogueTest::SetUp();
    strong_ = read_file(test::write_tiny_compact(folder_ / "strong.safetensors", 2, 1));
    weak_ = read_file(test::write_tiny_compact(folder_ / "weak.safetensors", 2, 2));
    write_file(
        "XDG_CONFIG_HOME/oasis/catalogue.yaml",
        "models:\n" + entry("strong", strong_, "weak_denoise: weak, ") + entry("weak", weak_, ""));
  }

  std::string entry(const std::string& name, const std::string& bytes,
                    const std::string& more) const {
    return "  " + name + ": {summary: s, author: , licence: l, scale: 2, convert: realesrgan, " +
           more + "files: [{name: net.safetensors, sha256: " + sha256(bytes) + ", from: '" +
           server_.address(name) + "'}]}\n";
  }

  at::Tensor result_of(const model::ModelFolder& folder) const {
    return model::open_model(folder, {})->upscale(clip_);
  }

  const at::Tensor clip_ = at::rand({1, 3, 1, 6, 7}) * 2 - 1;
  std::string strong_, weak_;
  HttpServer server_{[this](const Request& request) {
    return good_reply(request.head.starts_with("GET /weak") ? weak_ : strong_, request);
  }};
};

TEST_F(PublishedTwins, AreBlendedByTheStrengthOfDenoising) {
  const model::ModelFolder strong = find_denoising_model("strong", 1);
  EXPECT_EQ(strong.card.name, "strong");
  EXPECT_EQ(strong.card.scale, 2);
  EXPECT_THAT(server_.requests(), testing::SizeIs(1)) << "the twin is not needed";
  EXPECT_TRUE(result_of(strong).equal(result_of(find_model(folder_ / "strong.safetensors"))));
  EXPECT_TRUE(result_of(find_denoising_model("strong", 0)).equal(result_of(find_model("weak"))));

  auto mixed = checkpoint::load_safetensors(folder_ / "weak.safetensors");
  for (const auto& [name, tensor] : checkpoint::load_safetensors(folder_ / "strong.safetensors")) {
    mixed[name] = 0.25 * tensor + 0.75 * mixed[name];
  }
  checkpoint::write_safetensors(folder_ / "mixed.safetensors", mixed);
  const model::ModelFolder blend = find_denoising_model("strong", 0.25);
  EXPECT_EQ(blend.card.name, "strong (denoise 0.25)");
  const at::Tensor expected = result_of(find_model(folder_ / "mixed.safetensors"));
  EXPECT_TRUE(at::allclose(result_of(blend), expected, 0, 1e-6));
  EXPECT_THAT(server_.requests(), testing::SizeIs(2));
}

TEST_F(PublishedTwins, AreTheOnlyModelsThatTakeDenoise) {
  EXPECT_TRUE(has_denoise("strong"));
  for (const char* name : {"weak", "oasis-tiny", "bicubic", "some/file.pth"}) {
    EXPECT_FALSE(has_denoise(name)) << name;
    EXPECT_THAT(error_of([&] { find_denoising_model(name, 0.5); }),
                testing::HasSubstr("has no such setting"));
  }
  for (const double strength : {-0.1, 1.5, std::nan("")}) {
    EXPECT_THAT(error_of([&] { find_denoising_model("strong", strength); }),
                testing::HasSubstr("from 0 to 1"));
  }
  EXPECT_THAT(server_.requests(), testing::IsEmpty());
}

using WeightFileNames = CatalogueTest;

TEST_F(WeightFileNames, StandForTheFileAndItsContent) {
  const auto file = test::write_tiny_compact(folder_ / "1xMine.safetensors", 1);
  const model::ModelFolder found = find_model(file);
  EXPECT_EQ(found.path, file);
  EXPECT_EQ(found.card.name, "1xMine");
  EXPECT_EQ(found.card.scale, 1);
  EXPECT_EQ(model::verify_files(found).at(0).state, model::FileState::good);
  EXPECT_NE(find_model(test::write_tiny_compact(file, 1, 2)).card.files, found.card.files);
  EXPECT_EQ(error_of([] { find_model("absent.pth"); }), "absent.pth: no such file");
}

TEST_F(WeightFileNames, OfTheShippedCatalogueArePinned) {
  const auto all = Catalogue::load();
  EXPECT_EQ(all.at("realesrgan-x2plus").scale, 2);
  EXPECT_EQ(all.at("2xNomosUni_span_multijpg").scale, 2);
  EXPECT_NE(all.find(all.at("realesr-general-x4v3").weak_denoise), nullptr);
  for (const Entry& entry : all.entries()) {
    if (!entry.upscales || entry.sources.empty()) continue;
    for (const File& file : entry.sources.front()) {
      EXPECT_NE(file.sha256, "") << file.name;
      if (file.from.find("/resolve/main/") == std::string::npos) continue;
      EXPECT_THAT(entry.summary, testing::HasSubstr("Unverified")) << entry.name;
    }
  }
}

}  // namespace
}  // namespace oasis::catalogue
