#include "media/decode/spread_frames.h"

#include "../media_fixture.h"

namespace oasis::media {
namespace {

class SpreadFrames : public MediaTest {};

TEST_F(SpreadFrames, ComeFromAllOverTheFilm) {
  // A 10 s fade from black to white, with a key frame each second. The timestamps of the second
  // file start at 500 s.
  const std::string ramp =
      "-f lavfi -i color=black:s=32x32:r=10:d=10,geq=lum=16+21.9*T:cb=128:cr=128 -c:v libx264 -g "
      "10 ";
  for (const auto& film :
       {make("film.mkv", ramp), make("film.ts", ramp + "-output_ts_offset 500")}) {
    const auto frames = spread_frames(film, 5);
    // In a transport stream there may be nothing to decode after the last key frame.
    ASSERT_GE(frames.size(), 4U) << film;
    for (std::size_t i = 0; i < frames.size(); ++i) {
      EXPECT_NEAR(frames[i].rgb.front(), 0.1 + 0.2 * static_cast<double>(i), 0.11) << film << i;
    }
  }
}

}  // namespace
}  // namespace oasis::media
