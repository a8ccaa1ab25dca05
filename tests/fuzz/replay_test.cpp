#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "support/files.h"
#include "targets.h"

namespace oasis::fuzz {
namespace {

void replay(const char* name, void (*target)(std::string_view)) {
  const auto corpus = std::filesystem::path(OASIS_SOURCE_DIR) / "tests/fuzz/corpus" / name;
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
