#include "checkpoint/zip_directory.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include "../catalogue/deflated_zip.h"
#include "oasis/core/error.h"
#include "support/folder_test.h"

namespace oasis::checkpoint {
namespace {

class ZipMembers : public test::FolderTest {
 protected:
  static std::string number(std::uint64_t value, int bytes) {
    std::string result;
    for (int i = 0; i < bytes; ++i) result += static_cast<char>(value >> (8 * i) & 255U);
    return result;
  }

  // Returns a local file header as PyTorch writes it: the member is uncompressed, and its sizes are
  // only in the central directory.
  static std::string local_header(const std::string& name) {
    return "PK\x03\x04" + number(0, 2) + number(8, 2) + std::string(18, '\0') +
           number(name.size(), 2) + number(0, 2) + name;
  }
  static std::string zip64_entry(const std::string& name, std::uint64_t size,
                                 std::uint64_t offset) {
    const std::string saturated(4, '\xFF');
    return "PK\x01\x02" + number(0, 4) + number(8, 2) + std::string(10, '\0') + saturated +
           saturated + number(name.size(), 2) + number(28, 2) + std::string(10, '\0') + saturated +
           name + number(1, 2) + number(24, 2) + number(size, 8) + number(size, 8) +
           number(offset, 8);
  }

  std::string read_member(const std::string& archive) const {
    return ZipDirectory(MappedFile::open(write_file("x.zip", archive))).read("m");
  }
};

TEST_F(ZipMembers, SizesAndOffsetsMayExceed4GiB) {
  constexpr std::uint64_t header = 31, large = std::uint64_t{5} << 30, second = header + large;
  const auto file = write_file("x.zip", local_header("a"));
  std::filesystem::resize_file(file, second);  // a sparse file
  const std::string directory = zip64_entry("a", large, 0) + zip64_entry("b", 4, second);
  const std::uint64_t directory_offset = second + header + 4;
  std::ofstream(file, std::ios::binary | std::ios::app)
      << local_header("b") << "data" << directory << "PK\x06\x06" << number(44, 8)
      << std::string(12, '\0') << number(2, 8) << number(2, 8) << number(directory.size(), 8)
      << number(directory_offset, 8) << "PK\x06\x07" << number(0, 4)
      << number(directory_offset + directory.size(), 8) << number(1, 4) << "PK\x05\x06"
      << number(0, 4) << std::string(12, '\xFF') << number(0, 2);

  const ZipDirectory zip(MappedFile::open(file));
  EXPECT_EQ(zip.record("a").offset, header);
  EXPECT_EQ(zip.record("a").size, large);
  EXPECT_EQ(zip.record("b").offset, second + header);
  EXPECT_EQ(zip.read("b"), "data");
}

TEST_F(ZipMembers, ALargeCompressedMemberIsReadWhole) {
  const std::string bytes = std::string(std::size_t{17} << 20, 'a') + "end";
  EXPECT_TRUE(read_member(catalogue::deflated_zip("m", bytes)) == bytes);
}

TEST_F(ZipMembers, DamageNeverGivesOtherBytes) {
  const std::string bytes = "the weights, the weights and the weights";
  const std::string archive = catalogue::deflated_zip("m", bytes);
  for (std::size_t i = 0; i < archive.size(); ++i) {
    EXPECT_THROW(read_member(archive.substr(0, i)), Error) << "truncated to " << i;
    std::string damaged = archive;
    damaged[i] = static_cast<char>(damaged[i] ^ 4);
    try {
      EXPECT_EQ(read_member(damaged), bytes) << "byte " << i;
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ExitCode::unreadable_input);
    }
  }
}

}  // namespace
}  // namespace oasis::checkpoint
