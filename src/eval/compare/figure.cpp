#include "eval/compare/figure.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <opencv2/imgproc.hpp>
#include <regex>
#include <string>
#include <system_error>
#include <vector>

#include "eval/frame_stream.h"
#include "media/image/image_bytes.h"
#include "media/image/image_io.h"
#include "oasis/core/error.h"
#include "oasis/media/frame.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

constexpr int kCropSide = 288, kFigureGap = 8, kLabelHeight = 34;
constexpr int kLabelFont = cv::FONT_HERSHEY_DUPLEX;
constexpr double kLabelScale = 0.75;

bool names_folder(const fs::path& path) { return !path.has_extension() || fs::is_directory(path); }

cv::Mat bgr_image(const at::Tensor& image) {
  const at::Tensor bgr = to_bytes(image).flip(0).permute({1, 2, 0}).contiguous();
  return cv::Mat(static_cast<int>(bgr.size(0)), static_cast<int>(bgr.size(1)), CV_8UC3,
                 bgr.data_ptr())
      .clone();
}

cv::Mat enlarged(const at::Tensor& image, int across, int down) {
  return bgr_image(image.repeat_interleave(down, 1).repeat_interleave(across, 2));
}

/// Returns the whole frame at the given height, with a red line around the box.
cv::Mat marked_frame(const FigureCrops& crops, int height) {
  cv::Mat frame = bgr_image(crops.whole);
  const double scale = static_cast<double>(height) / frame.rows;
  const auto scaled = [&](std::int64_t pixels) {
    return cvRound(scale * static_cast<double>(pixels));
  };
  cv::resize(frame.clone(), frame, {std::max(1, scaled(frame.cols)), height}, 0, 0,
             scale < 1 ? cv::INTER_AREA : cv::INTER_NEAREST);
  const Box& box = crops.box;
  cv::rectangle(frame,
                cv::Rect(scaled(box.x), scaled(box.y), std::max(1, scaled(box.width)),
                         std::max(1, scaled(box.height))),
                {0, 0, 255}, std::max(2, height / 200));
  return frame;
}

/// Returns a column of the figure, `height` pixels high: the label, and the images below it.
cv::Mat figure_column(const std::string& label, const std::vector<cv::Mat>& images, int height) {
  const int text = cv::getTextSize(label, kLabelFont, kLabelScale, 1, nullptr).width;
  const int width = std::max(text, images.front().cols) + kFigureGap;
  cv::Mat column(height, width, CV_8UC3, cv::Scalar::all(255));
  cv::putText(column, label, {(width - text) / 2, kLabelHeight - 10}, kLabelFont, kLabelScale,
              cv::Scalar::all(0), 1, cv::LINE_AA);
  int top = kLabelHeight;
  for (const cv::Mat& image : images) {
    image.copyTo(column(cv::Rect((width - image.cols) / 2, top, image.cols, image.rows)));
    top += image.rows + kFigureGap;
  }
  return column;
}

cv::Mat draw_figure(const FigureCrops& crops) {
  const int box_height = static_cast<int>(crops.box.height);
  const int frames = static_cast<int>(crops.panels.front().profile.size(1));
  const int zoom = std::max(1, kCropSide / std::max(static_cast<int>(crops.box.width), box_height));
  const int time_zoom = std::max(1, kCropSide / 3 / frames);
  const int images = zoom * box_height + kFigureGap + time_zoom * frames;
  const int height = kLabelHeight + images + kFigureGap / 2;
  std::vector<cv::Mat> columns = {figure_column(
      fmt::format("{}, frame {}", crops.clip, crops.frame), {marked_frame(crops, images)}, height)};
  for (const FigureCrops::Panel& panel : crops.panels) {
    columns.push_back(figure_column(
        panel.label, {enlarged(panel.crop, zoom, zoom), enlarged(panel.profile, zoom, time_zoom)},
        height));
  }
  cv::Mat figure;
  cv::hconcat(columns, figure);
  return figure;
}

void write_lossless(const fs::path& path, const at::Tensor& image) {
  media::Frame frame;
  frame.resize(static_cast<int>(image.size(2)), static_cast<int>(image.size(1)));
  at::from_blob(frame.rgb.data(), image.sizes()).copy_(to_unit_range(image));
  media::write_png(path, frame, image.scalar_type() == at::kByte ? 8 : 16);
}

}  // namespace

void check_figure_path(const fs::path& path) {
  if (path.extension() == ".png" || names_folder(path)) return;
  throw Error(ExitCode::usage, fmt::format("--figure {}: name a .png file, or a folder with a "
                                           "trailing slash",
                                           path.string()));
}

void write_figure(const FigureCrops& crops, const fs::path& path) {
  if (!names_folder(path)) {
    media::write_png(path, draw_figure(crops));
    return;
  }
  std::error_code error;  // Writing the first file reports a failure.
  fs::create_directories(path, error);
  media::write_png(path / "frame.png", marked_frame(crops, static_cast<int>(crops.whole.size(1))));
  for (const FigureCrops::Panel& panel : crops.panels) {
    const std::string name = std::regex_replace(panel.label, std::regex("/"), "%2F") + ".png";
    write_lossless(path / ("crop-" + name), panel.crop);
    write_lossless(path / ("profile-" + name), panel.profile);
  }
}

}  // namespace oasis::eval
