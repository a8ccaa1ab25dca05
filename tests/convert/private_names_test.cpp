// What is made for sharing names no training clip and no path, also if its source does.
#include "model/private_names.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <string>

#include "model/oasis/initialise_model.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::convert {
namespace {

/// The folder `old` holds a model as releases up to 0.14.0 wrote it.
class PrivateNames : public test::FolderTest {
 protected:
  PrivateNames() {
    model::ModelDescription about = model::nano_description();
    about.provenance = "trained by oasis-train: 2 steps of stage 1 from a, taught by TEACHER; more";
    about.head_map = nn::all_global(about.dit.layers, about.dit.num_heads);
    about.head_map->note = "NOTE";
    model::initialise_model_folder(folder_ / "old", about, 5);
    EXPECT_EQ(shell("sed -i -e 's#TEACHER#/home/alice/big#' -e 's#NOTE#found with the weights of a "
                    "on patient.mkv#' old/*.yaml && grep -lE 'alice|patient' old/* | wc -l"),
              0);
    EXPECT_EQ(said(), "2\n");
  }

  int convert(const std::string& arguments) const {
    return shell(test::forked("oasis-convert --quiet --threads 1 ") + arguments);
  }
};

TEST_F(PrivateNames, ConversionsLeaveThemOut) {
  for (const char* command : {"pack old", "export --model old", "average old old",
                              "import --model old --dit old/dit.safetensors", "init --like old"}) {
    std::filesystem::remove_all(folder_ / "out");
    ASSERT_EQ(convert(std::string(command) + " --out out"), 0) << said();
    EXPECT_TRUE(std::filesystem::exists(folder_ / "out/head_map.yaml")) << command;
    EXPECT_EQ(shell("grep -rlaE 'alice|patient' out"), 1) << command << ": " << said();
  }
}

TEST_F(PrivateNames, TheTeachersNameAndAUsersOwnNoteStay) {
  ASSERT_EQ(shell("sed -i 's/found with.*mkv/tuned for drones/' old/head_map.yaml"), 0);
  ASSERT_EQ(convert("pack old out"), 0) << said();
  EXPECT_THAT(read_file("out/model.yaml"), testing::HasSubstr(", taught by big; more\""));
  EXPECT_EQ(read_file("out/head_map.yaml"), read_file("old/head_map.yaml"));
}

TEST_F(PrivateNames, UpdatingTheHashesKeepsTheHeadMapsBytes) {
  const std::string before = read_file("old/head_map.yaml");
  ASSERT_EQ(convert("verify --update old"), 0) << said();
  EXPECT_EQ(read_file("old/head_map.yaml"), before);
}

TEST_F(PrivateNames, ATeacherIsNamedWithoutItsFolders) {
  std::filesystem::create_directories(folder_ / "large/best");
  write_file("large/run.json", "{}");
  const std::string best = folder_ / "large/best";
  EXPECT_EQ(model::teacher_name(best), "large");
  EXPECT_EQ(model::teacher_name(best + "+/home/alice/x4.pth"), "large+x4.pth");
  EXPECT_EQ(model::teacher_name("oasis-small+/home/alice/x4/"), "oasis-small+x4");
  EXPECT_EQ(model::teacher_name("/home/alice+bob/model"), "model");
  EXPECT_EQ(model::teacher_name("oasis-small+bicubic"), "oasis-small+bicubic");
}

}  // namespace
}  // namespace oasis::convert
