#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include "catalogue/catalogue.h"
#include "core/files/file_hash.h"
#include "model/model_folder.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::convert {
namespace {

namespace fs = std::filesystem;

/// Converts a small network with Real-ESRGAN's layout, which a user catalogue may list.
class CreditTest : public test::FolderTest {
 protected:
  void SetUp() override {
    fs::create_directories(folder_ / "oasis");
    ::setenv("XDG_CONFIG_HOME", folder_.c_str(), 1);
  }
  void TearDown() override { ::unsetenv("XDG_CONFIG_HOME"); }

  model::ModelCard converted(const std::string& options = {}) const {
    fs::remove_all(folder_ / "sharp");
    EXPECT_EQ(
        shell(test::forked("oasis-convert --quiet realesrgan ") + kParam + " sharp/" + options), 0)
        << said();
    return model::ModelFolder(folder_ / "sharp").card;
  }

  static inline const std::string kParam =
      test::source_dir() + "/tests/model/realesrgan/small_compact.param";
};

TEST_F(CreditTest, OnesOwnNetworkIsNobodyElses) {
  const auto card = converted();
  EXPECT_EQ(card.name, "sharp");
  EXPECT_EQ(card.licence, "");
  EXPECT_EQ(card.provenance, "converted from small_compact.param");
  EXPECT_EQ(converted(" --name edges --licence MIT --provenance 'ten films'").licence, "MIT");
  EXPECT_EQ(model::ModelFolder(folder_ / "sharp").card.provenance, "ten films");
}

TEST_F(CreditTest, APublishedOneKeepsItsAuthors) {
  std::string bin = kParam;
  bin.replace(bin.size() - 5, 5, "bin");
  std::ofstream(folder_ / "oasis/catalogue.yaml")
      << "models:\n  known:\n    {summary: s, author: Ada, licence: L-1, folder: x, copies: ["
      << file_hash(bin).substr(7) << "]}\n";
  const auto card = converted();
  EXPECT_EQ(card.name, "known");
  EXPECT_EQ(card.licence, "L-1");
  EXPECT_EQ(card.provenance, "known by Ada");
}

TEST_F(CreditTest, TheCatalogueKnowsRealEsrganInBothForms) {
  const auto catalogue = catalogue::Catalogue::load();
  for (const char* hash : {"4fa0d38905f75ac06eb49a7951b426670021be3018265fd191d2125df9d682f1",
                           "713ee713b0353afaa27976f0563a64a5043bd70b9bd8936c2e26e25ebcdbcddf"}) {
    const auto* owner = catalogue.owner_of(hash);
    ASSERT_NE(owner, nullptr) << hash;
    EXPECT_EQ(owner->credit().licence, "BSD-3-Clause");
  }
  EXPECT_EQ(catalogue.owner_of(""), nullptr);
}

}  // namespace
}  // namespace oasis::convert
