#include "media/image/unrelated_images.h"

#include <fmt/format.h>

#include "../media_fixture.h"
#include "media/image/photo_folder.h"

namespace oasis::media {
namespace {

class UnrelatedImages : public MediaTest {
 protected:
  /// Returns whether four frames of a filter graph are classified as unrelated images.
  bool unrelated(const std::string& graph) {
    std::filesystem::create_directories(at("in"));
    make("in/%d.png", fmt::format("-f lavfi -i \"{}\" -frames:v 4", graph));
    return are_unrelated(pictures_in(at("in")));
  }

  /// Returns a filter graph that draws lines of random glyphs on white. `seed` and `shift` are
  /// expressions that may use the frame number `N`.
  static std::string page(const std::string& seed, const std::string& shift = "0") {
    return fmt::format(
        "color=white:s=96x64,format=gray,geq=lum='255-255*lt(mod(Y,8),5)*"
        "lt(mod(abs(sin((X+{})*12.99+Y*78.23+{}*3.7))*43758,1),0.4)',scale=192:128:flags=neighbor",
        shift, seed);
  }
};

TEST_F(UnrelatedImages, PagesWithTheSameLayoutAreUnrelated) { EXPECT_TRUE(unrelated(page("N"))); }

TEST_F(UnrelatedImages, StillAndMovingFramesAreAVideo) {
  EXPECT_FALSE(unrelated(page("0")));
  EXPECT_FALSE(unrelated(page("0", "12*N")));
  EXPECT_FALSE(unrelated(page("gte(N,2)"))) << "one cut";
  EXPECT_FALSE(unrelated("testsrc2=s=192x128:r=5,noise=alls=40:allf=t"));
}

TEST_F(UnrelatedImages, DoubtfulFramesAreAVideo) {
  EXPECT_FALSE(unrelated("color=gray:s=192x128"));
  EXPECT_FALSE(unrelated("color=gray:s=192x128,format=gray,geq=lum='255*random(0)'"));
  EXPECT_FALSE(unrelated(page("N") + ",scale=24:16"));
}

}  // namespace
}  // namespace oasis::media
