#ifdef OASIS_WITH_MEDIA

#include <gtest/gtest.h>

#include <opencv2/core.hpp>

#include "../tiny_training.h"
#include "media/image/image_io.h"
#include "train/samples/contact_sheet.h"

namespace oasis::train {
namespace {

TEST(ContactSheet, ShowsHowAClipChanges) {
  const testing::Scratch scratch;
  const testing::WavesSource source;
  const auto hq = source.sample(0).hq;
  const int width = static_cast<int>(hq.size(3)), height = static_cast<int>(hq.size(2));
  write_contact_sheet(scratch / "sheet.png", source, 2);
  media::Frame stored = media::read_image(scratch / "sheet.png").frame;
  const cv::Mat sheet(stored.height, stored.width, CV_32F, stored.plane(1));
  ASSERT_EQ(sheet.rows, 2 * height);
  ASSERT_GT(sheet.cols, 4 * width);
  const auto column = [&](int i) { return sheet(cv::Rect(i * width, 0, width, height)); };
  EXPECT_GT(cv::norm(column(0), column(1), cv::NORM_INF), 0.01);
  EXPECT_GT(cv::norm(column(1), column(2), cv::NORM_INF), 0.01);
}

}  // namespace
}  // namespace oasis::train

#endif
