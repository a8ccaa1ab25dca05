#include "train/samples/contact_sheet.h"

#include <algorithm>
#include <cstdint>
#include <opencv2/imgproc.hpp>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "core/interrupt.h"
#include "media/image/image_bytes.h"
#include "routing/media/pictures.h"

namespace oasis::train {
namespace {

cv::Mat text_panel(const data::TrainingSample& sample, int height) {
  constexpr int width = 800, line_height = 16;
  cv::Mat panel(height, width, CV_8UC3, cv::Scalar(250, 250, 250));
  std::istringstream lines(sample.origin + "\n" + sample.degradation);
  int y = line_height;
  for (std::string line; std::getline(lines, line) && y < height; y += line_height) {
    cv::putText(panel, line, {6, y}, cv::FONT_HERSHEY_SIMPLEX, 0.38, {40, 40, 40}, 1, cv::LINE_AA);
  }
  return panel;
}

}  // namespace

void write_contact_sheet(const std::filesystem::path& path, const data::SampleSource& source,
                         int count) {
  std::vector<cv::Mat> rows(static_cast<std::size_t>(count));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    throw_if_interrupted();
    const data::TrainingSample sample = source.sample(i);
    const std::int64_t last = sample.hq.size(1) - 1;
    const cv::Mat hq = routing::picture_of(sample.hq, last);
    std::vector<cv::Mat> row;
    for (const std::int64_t t : std::set<std::int64_t>{0, last / 2, last}) {
      cv::resize(routing::picture_of(sample.lq, t), row.emplace_back(), hq.size(), 0, 0,
                 cv::INTER_NEAREST);
    }
    row.push_back(hq);
    row.push_back(text_panel(sample, hq.rows));
    cv::hconcat(row, rows[i]);
  }
  // A program's own samples may differ in size.
  const int width = std::ranges::max(rows, {}, &cv::Mat::cols).cols;
  for (cv::Mat& row : rows) {
    cv::copyMakeBorder(row, row, 0, 0, 0, width - row.cols, cv::BORDER_REPLICATE);
  }
  cv::Mat sheet;
  cv::vconcat(rows, sheet);
  media::write_png(path, sheet);
}

}  // namespace oasis::train
