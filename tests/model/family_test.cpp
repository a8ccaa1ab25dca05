#include "model/family.h"

#include <gmock/gmock.h>
#include <torch/types.h>

#include <fstream>
#include <set>

#include "../flashvsr/published_folder.h"
#include "model/bicubic_x4.h"
#include "model/flashvsr/flashvsr.h"
#include "model/oasis/initialise_model.h"
#include "model/realesrgan/convert.h"
#include "oasis/core/error.h"
#include "oasis/model/scene_model.h"
#include "support/error_of.h"
#include "support/paths.h"

namespace oasis::model {
namespace {

using ::testing::HasSubstr;

class Families : public ::testing::Test {
 protected:
  /// Returns the message of the usage error that `open_model` throws.
  static std::string complaint(const ModelFolder& folder, const LoadOptions& options) {
    return test::error_of(ExitCode::usage, [&] { open_model(folder, options); });
  }

  const flashvsr::testing::PublishedFolder published_;
};

TEST_F(Families, AreKnownByTheirFolders) {
  const auto path = published_.path();
  initialise_model_folder(path / "oasis", nano_description(), 1);
  realesrgan::convert_realesrgan(test::source_dir() + "/tests/model/realesrgan/small_rrdb.param",
                                 path / "realesrgan", {});
  std::set<std::string> names;
  for (const ModelFolder& folder :
       {ModelFolder(path / "oasis"), ModelFolder(path / "realesrgan"),
        ModelFolder(published_.converted("v1")), ModelFolder::without_files("bicubic")}) {
    EXPECT_EQ(open_model(folder, {})->device(), at::kCPU);
    names.insert(family_of(folder).name);
  }
  EXPECT_THAT(names, ::testing::ElementsAre("bicubic", "flashvsr", "oasis", "realesrgan"));
  EXPECT_EQ(load_clip_model(path / "oasis", {})->scenes({}), nullptr);
  EXPECT_NE(load_clip_model(published_.converted("v1"), {})->scenes({}), nullptr);
}

TEST_F(Families, SayWhichThereAre) {
  std::ofstream(published_.path() / "model.yaml")
      << "format: 1\nname: a\ntrained: true\nfamily: none\n";
  const std::string said = complaint(published_.path(), {});
  EXPECT_THAT(said, HasSubstr("model.yaml:4: "));
  EXPECT_THAT(said, HasSubstr("'none': use one of oasis, flashvsr"));
}

TEST_F(Families, HaveOptionsOfTheirOwn) {
  LoadOptions options;
  options.options = {{"repeat-frames", "2"}};
  EXPECT_EQ(flashvsr::FlashVsr::load(published_.converted("v1"), options)->repeats(), 2);
  const auto bicubic = ModelFolder::without_files("bicubic");
  EXPECT_THAT(complaint(bicubic, options), HasSubstr("--repeat-frames: bicubic models have no"));
  options.options = {{"repeat-frames", "3"}};
  EXPECT_THAT(complaint(published_.converted("v1"), options), HasSubstr("3 is not one of 1, 2, 4"));
}

TEST_F(Families, WithoutFilesAreKnownByName) {
  ASSERT_NE(family_without_files("Bicubic"), nullptr);
  EXPECT_EQ(family_without_files("oasis"), nullptr);
  const at::Tensor lq = torch::rand({1, 3, 2, 5, 6}) * 2 - 1;
  const auto model = open_model(ModelFolder::without_files("bicubic"), {});
  EXPECT_TRUE(at::allclose(model->upscale(lq), bicubic_x4(lq), 0, 1e-6));
}

}  // namespace
}  // namespace oasis::model
