#include "core/files/bundled_models.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "core/files/output_claim.h"
#include "core/files/write_file.h"
#include "oasis/core/error.h"
#include "support/temporary_folder.h"

namespace oasis {
namespace {

class BundledModels : public testing::Test {
 protected:
  BundledModels() {
    create_directories(model_);
    create_directories(checkout_ / "configs");
    write_file(model_ / "model.yaml", "original");
    write_file(checkout_ / "models/catalogue.yaml", "");
    write_file(checkout_ / "configs/stage1.yaml", "");
  }

  const test::TemporaryFolder folder_;
  const std::filesystem::path checkout_ = folder_.path() / "checkout";
  const std::filesystem::path model_ = checkout_ / "models/wan-mini";
};

TEST_F(BundledModels, AreProtectedUnderEveryPath) {
  create_directory_symlink(model_, folder_.path() / "link");
  for (const auto& path : {model_, model_ / "", model_ / "new/run", folder_.path() / "link"}) {
    EXPECT_TRUE(is_bundled_model(path)) << path;
    EXPECT_THROW(write_file(path / "model.yaml", "changed"), Error) << path;
    EXPECT_THROW(OutputClaim(path / "out.mp4"), Error) << path;
  }
  EXPECT_FALSE(exists(model_ / "new"));
}

TEST_F(BundledModels, CopiesAreWritable) {
  copy(checkout_ / "models", folder_.path() / "models", std::filesystem::copy_options::recursive);
  copy(model_, checkout_ / "models/mine");
  copy(model_, checkout_ / "wan-mini");
  create_directory(folder_.path() / "links");
  create_symlink(model_ / "model.yaml", folder_.path() / "links/model.yaml");
  for (const auto& path : {folder_.path() / "models/wan-mini", checkout_ / "models/mine",
                           checkout_ / "wan-mini", folder_.path() / "links"}) {
    EXPECT_FALSE(is_bundled_model(path)) << path;
    EXPECT_NO_THROW(write_file(path / "model.yaml", "new")) << path;
  }
  EXPECT_EQ(file_size(model_ / "model.yaml"), 8U);
}

}  // namespace
}  // namespace oasis
