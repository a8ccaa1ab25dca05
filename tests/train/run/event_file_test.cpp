#include "train/run/event_file.h"

#include <gtest/gtest.h>

#include <cstring>
#include <map>
#include <set>
#include <string>

#include "../tiny_training.h"
#include "support/files.h"

namespace oasis::train {
namespace {

/// Splits a file into its records, and fails the test if the last one is cut off.
std::vector<std::string> records_of(const std::filesystem::path& file) {
  const std::string bytes = test::read_file(file);
  std::vector<std::string> records;
  std::size_t place = 0;
  for (std::uint64_t length = 0; place + 12 <= bytes.size(); place += 16 + length) {
    std::memcpy(&length, bytes.data() + place, 8);
    records.push_back(bytes.substr(place + 12, length));
  }
  EXPECT_EQ(place, bytes.size()) << file;
  return records;
}

TEST(EventFile, ChecksumsAreCastagnolis) {
  EXPECT_EQ(crc32c("123456789"), 0xE3069283U);            // the check value of CRC-32C
  EXPECT_EQ(crc32c(std::string(32, '\0')), 0x8A9136AAU);  // RFC 3720, appendix B.4
}

TEST(EventFile, RecordsCanBeReadBack) {
  const testing::Scratch scratch;
  const auto folder = scratch / "events";
  {
    EventFile events(folder);
    events.scalar("loss", 300, 0.25);
  }
  const auto records = records_of(std::filesystem::directory_iterator(folder)->path());
  ASSERT_EQ(records.size(), 2U);
  EXPECT_NE(records[0].find("brain.Event:2"), std::string::npos);
  // step: field 2, varint 300; tag: field 1; value: field 2, 0.25 as float32.
  EXPECT_NE(records[1].find(std::string("\x10\xAC\x02", 3)), std::string::npos);
  EXPECT_NE(records[1].find(std::string("\x0A\x04loss\x15\x00\x00\x80\x3E", 11)),
            std::string::npos);
}

TEST(EventFile, AResumedRunHasEachStepOnce) {
  const testing::Scratch scratch;
  const std::filesystem::path folder = scratch / "events",
                              killed = folder / "events.out.tfevents.1.oasis.1";
  {
    EventFile events(folder);
    for (int step = 1; step <= 300; ++step) events.scalar("loss", step, 1.0);
  }
  std::filesystem::rename(std::filesystem::directory_iterator(folder)->path(), killed);
  std::filesystem::resize_file(killed, std::filesystem::file_size(killed) - 5);  // kill -9
  {
    EventFile events(folder, 200);
    for (int step = 201; step <= 210; ++step) events.scalar("loss", step, 1.0);
  }
  std::map<std::string, int> times;  // by the bytes in which the steps differ
  for (const auto& file : std::filesystem::directory_iterator(folder)) {
    for (const std::string& record : records_of(file)) {
      if (record.find("loss") != std::string::npos) ++times[record.substr(9, 3)];
    }
  }
  EXPECT_EQ(times.size(), 210U);
  for (const auto& [step, count] : times) EXPECT_EQ(count, 1);
}

// TensorBoard reads the files of a folder in the order of their names.
TEST(EventFile, QuickResumesInOneProcessKeepEveryStepInOrder) {
  const testing::Scratch scratch;
  const std::filesystem::path folder = scratch / "events";
  for (int step = 1; step <= 3; ++step) EventFile(folder, step - 1).scalar("loss", step, 1.0);
  const std::set<std::filesystem::path> files(std::filesystem::directory_iterator(folder), {});
  std::string steps;
  for (const auto& file : files) steps += records_of(file).back().at(10);  // the step's one byte
  EXPECT_EQ(steps, "\x01\x02\x03");
}

}  // namespace
}  // namespace oasis::train
