#include "jobs/size_request.h"

#include <gtest/gtest.h>

#include "oasis/core/error.h"

namespace oasis::jobs {
namespace {

/// The size of the result for a source of 640x480.
Size size_for(const std::string& option, const std::string& text, double pixel_aspect = 1) {
  SizeRequest request;
  if (option == "--fit") {
    request.fit = parse_size(option, text);
  } else {
    parse_size_request(option, text, request);
  }
  return output_size({640, 480}, request, 4, pixel_aspect);
}

TEST(SizeRequest, MeansWhatPeopleWrite) {
  for (const char* text : {"1920x1080", "1920X1080", "1920×1080"}) {
    EXPECT_EQ(size_for("--size", text), (Size{1920, 1080})) << text;
  }
  for (const char* option : {"--size", "--scale", "--short-side"}) {
    EXPECT_EQ(size_for(option, "1080p"), (Size{1440, 1080})) << option;
    EXPECT_EQ(size_for(option, "2x"), (Size{1280, 960})) << option;
    EXPECT_EQ(size_for(option, "x1.5"), (Size{960, 720})) << option;
    EXPECT_EQ(size_for(option, "50%"), (Size{320, 240})) << option;
  }
  EXPECT_EQ(size_for("--scale", "2.5"), (Size{1600, 1200}));
  EXPECT_EQ(size_for("--scale", ".5"), (Size{320, 240}));
  EXPECT_EQ(size_for("--short-side", "1080"), (Size{1440, 1080}));
  for (const char* text :
       {"", "1080", "0x480", "640x", "640x480x3", "-1x5", "large", "%", "x", "."}) {
    EXPECT_THROW(size_for("--size", text), Error) << text;
  }
  EXPECT_THROW(size_for("--scale", "1e999"), Error);
  EXPECT_THROW(size_for("--scale", "0"), Error);
}

TEST(SizeRequest, FitsWithSquarePixels) {
  EXPECT_EQ(size_for("--fit", "1920x1080"), (Size{1440, 1080}));
  EXPECT_EQ(size_for("--fit", "1080x1920"), (Size{1080, 810}));
  EXPECT_EQ(size_for("--fit", "1920x1080", 4.0 / 3), (Size{1920, 1080}));
  EXPECT_EQ(size_for("--fit", "1000x1000", 2), (Size{1000, 376}));
  EXPECT_THROW(size_for("--fit", "1919x1080"), Error);
  SizeRequest two;
  two.fit = Size{100, 100};
  two.scale = 2;
  EXPECT_THROW(output_size({640, 480}, two, 4), Error);
}

TEST(SizeRequest, GivesEvenSides) {
  SizeRequest request;
  EXPECT_EQ(output_size({33, 17}, request, 4), (Size{132, 68}));
  request.scale = 2.5;
  EXPECT_EQ(output_size({33, 17}, request, 4), (Size{82, 42}));
  request = {};
  request.short_side = 1080;
  EXPECT_EQ(output_size({854, 480}, request, 4), (Size{1922, 1080}));
  EXPECT_EQ(output_size({480, 854}, request, 4), (Size{1080, 1922}));
  request.short_side = 1081;
  EXPECT_THROW(output_size({480, 854}, request, 4), Error);
  request = {};
  request.size = Size{641, 480};
  EXPECT_THROW(output_size({480, 854}, request, 4), Error);
  request = {};
  EXPECT_THROW(output_size({16384, 16}, request, 4), Error);
}

TEST(SizeRequest, DefaultsToExactlyTheModelsScale) {
  EXPECT_EQ(output_size({33, 17}, {}, 1), (Size{33, 17}));
  EXPECT_EQ(photo_size({33, 17}, {}, 3), (Size{99, 51}));
  EXPECT_EQ(output_size({16384, 16}, {}, 2), (Size{32768, 32}));
}

TEST(SizeRequest, PrescalingShrinksAndNeverEnlarges) {
  EXPECT_EQ(network_input({1024, 510}, {1024, 510}, {}, 4), (Size{1024, 510}));
  EXPECT_EQ(network_input({1024, 510}, {1024, 510}, {.prescale = true}, 4), (Size{256, 128}));
  EXPECT_EQ(network_input({100, 100}, {300, 150}, {.prescale = true}, 2), (Size{100, 75}));
}

}  // namespace
}  // namespace oasis::jobs
