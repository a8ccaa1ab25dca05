#include "core/duration.h"

#include <gtest/gtest.h>

#include "oasis/core/error.h"

namespace oasis {
namespace {

TEST(Duration, IsReadAsPeopleWriteIt) {
  const auto seconds = [](const char* text) { return parse_duration("--within", text); };
  EXPECT_EQ(seconds("10h"), 36000);
  EXPECT_EQ(seconds("1.5 hours"), 5400);
  EXPECT_EQ(seconds("1h30m"), 5400);
  EXPECT_EQ(seconds("1h 30 Min"), 5400);
  EXPECT_EQ(seconds("90s"), 90);
  EXPECT_EQ(seconds("2 days"), 172800);
  EXPECT_EQ(seconds("1:30:05"), 5405);
}

TEST(Duration, WhatIsNoneSaysHowToWriteIt) {
  for (const char* text : {"", "10", "h", "-1h", "0m", "1:30", "10 parsecs", "soon"}) {
    try {
      parse_duration("--within", text);
      ADD_FAILURE() << text;
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ExitCode::usage);
      EXPECT_NE(std::string(error.what()).find("1h30m"), std::string::npos) << error.what();
    }
  }
}

TEST(Duration, IsInDaysFrom48HoursOn) {
  EXPECT_EQ(format_duration(47.5 * 3600), "47:30:00");
  EXPECT_EQ(format_duration(19.0 * 86400), "19 days");
}

}  // namespace
}  // namespace oasis
