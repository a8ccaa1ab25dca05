#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "support/files.h"
#include "support/paths.h"
#include "support/programs.h"
#include "support/temporary_folder.h"
#include "targets.h"

namespace oasis::fuzz {
namespace {

void replay(const char* name, void (*target)(std::string_view)) {
  const std::string named_inputs = test::source_dir() + "/tests/fuzz/corpus/" + name;
  const test::TemporaryFolder folder;
  const std::filesystem::path& corpus = folder.path();
  const auto unpacked = test::run_shell("tar -xzf '" + named_inputs + ".tar.gz'", corpus);
  ASSERT_EQ(unpacked.status, 0) << unpacked.output;
  if (std::filesystem::exists(named_inputs)) std::filesystem::copy(named_inputs, corpus);
  ASSERT_FALSE(std::filesystem::is_empty(corpus));
  for (const auto& entry : std::filesystem::directory_iterator(corpus)) {
    const std::string input = test::read_file(entry.path());
    EXPECT_NO_THROW(target(input)) << entry.path();
  }
}

TEST(FuzzCorpus, Safetensors) { replay("safetensors", fuzz_safetensors); }
TEST(FuzzCorpus, Zip) { replay("zip", fuzz_zip); }
TEST(FuzzCorpus, Pickle) { replay("pickle", fuzz_pickle); }
TEST(FuzzCorpus, Ncnn) { replay("ncnn", fuzz_ncnn); }
TEST(FuzzCorpus, Config) { replay("config", fuzz_config); }
TEST(FuzzCorpus, MaskExpression) { replay("mask_expression", fuzz_mask_expression); }
#ifdef OASIS_WITH_MEDIA
TEST(FuzzCorpus, ImageHeader) { replay("image_header", fuzz_image_header); }
TEST(FuzzCorpus, Journal) { replay("journal", fuzz_journal); }
TEST(FuzzCorpus, Packets) { replay("packets", fuzz_packets); }
TEST(FuzzCorpus, Marks) { replay("marks", fuzz_marks); }
#endif

}  // namespace
}  // namespace oasis::fuzz
