#include "eval/compare/figure.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <opencv2/imgproc.hpp>
#include <optional>
#include <regex>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "core/files/write_file.h"
#include "eval/compare/figure_inputs.h"
#include "eval/compare/markup.h"
#include "eval/frame_stream.h"
#include "media/image/image_bytes.h"
#include "media/image/image_io.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/media/frame.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

constexpr int kCropSide = 288, kFigureGap = 8, kLabelHeight = 34;
constexpr int kLabelFont = cv::FONT_HERSHEY_DUPLEX;
constexpr double kLabelScale = 0.75;
constexpr std::string_view kLayoutHeader =
    "% oasis-eval replaces this file, unless you delete this line.\n";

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

struct FigureColumn {
  std::string label;
  cv::Mat image;
};

/// Returns the marked frame, and each crop above its profile. All images have the same height.
std::vector<FigureColumn> figure_columns(const FigureCrops& crops) {
  const int box_height = static_cast<int>(crops.box.height);
  const int frames = static_cast<int>(crops.panels.front().profile.size(1));
  const int zoom = std::max(1, kCropSide / std::max(static_cast<int>(crops.box.width), box_height));
  const int time_zoom = std::max(1, kCropSide / 3 / frames);
  std::vector<FigureColumn> columns = {
      {fmt::format("{}, frame {}", crops.clip, crops.frame),
       marked_frame(crops, zoom * box_height + kFigureGap + time_zoom * frames)}};
  for (const FigureCrops::Panel& panel : crops.panels) {
    cv::Mat image = enlarged(panel.crop, zoom, zoom);
    image.push_back(cv::Mat(kFigureGap, image.cols, CV_8UC3, cv::Scalar::all(255)));
    image.push_back(enlarged(panel.profile, zoom, time_zoom));
    columns.push_back({panel.label, image});
  }
  return columns;
}

/// Draws the columns side by side, each below its label.
cv::Mat draw_figure(const std::vector<FigureColumn>& columns) {
  std::vector<cv::Mat> labelled;
  for (const auto& [label, image] : columns) {
    const int text = cv::getTextSize(label, kLabelFont, kLabelScale, 1, nullptr).width;
    const int width = std::max(text, image.cols) + kFigureGap;
    cv::Mat& column = labelled.emplace_back(kLabelHeight + image.rows + kFigureGap / 2, width,
                                            CV_8UC3, cv::Scalar::all(255));
    cv::putText(column, label, {(width - text) / 2, kLabelHeight - 10}, kLabelFont, kLabelScale,
                cv::Scalar::all(0), 1, cv::LINE_AA);
    image.copyTo(column(cv::Rect((width - image.cols) / 2, kLabelHeight, image.cols, image.rows)));
  }
  cv::Mat figure;
  cv::hconcat(labelled, figure);
  return figure;
}

/// figure.tex does not use the crops' own files: LaTeX cannot include every name, and PDF viewers
/// blur small images.
std::string column_file(std::size_t column) { return fmt::format("figure-{}.png", column); }

/// Lays the columns out across the line, each above its label.
std::string latex_figure(const std::vector<FigureColumn>& columns) {
  int width = -kFigureGap;
  for (const FigureColumn& column : columns) width += column.image.cols + kFigureGap;
  std::string text = fmt::format(
      R"(% Needs \usepackage{{graphicx}}. \input this file in a figure or figure* environment.
\begingroup\footnotesize
\edef\folder{{\if\relax\CurrentFilePath\relax\else\CurrentFilePath/\fi}}%
% The arguments are a fraction of the line's width, an image and its label.
\def\panel#1#2#3{{\parbox[t]{{#1\linewidth}}{{\centering
  \includegraphics[width=\linewidth]{{\folder#2}}\par
  {}\strut#3}}}}}}%
\noindent\makebox[\linewidth]{{%
)",
      kLatexShrink);
  for (std::size_t i = 0; i < columns.size(); ++i) {
    text += fmt::format("  \\panel{{{:.4f}}}{{{}}}{{{}}}{}\n",
                        static_cast<double>(columns[i].image.cols) / width, column_file(i),
                        latex_text(columns[i].label), i + 1 < columns.size() ? "\\hfill" : "}%");
  }
  return fmt::format("{}{}\\endgroup\n", kLayoutHeader, text);
}

/// Returns the user's own file that writing `layout` and its images would replace, if there is one.
std::optional<fs::path> find_own_layout(const fs::path& layout, std::size_t columns) {
  if (fs::exists(layout)) {
    std::string start(kLayoutHeader.size(), ' ');
    std::ifstream(layout).read(start.data(), std::ssize(start));
    return start == kLayoutHeader ? std::nullopt : std::optional(layout);
  }
  for (std::size_t i = 0; i < columns; ++i) {
    if (fs::path image = layout.parent_path() / column_file(i); fs::exists(image)) return image;
  }
  return std::nullopt;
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

void write_figure(const FigureCrops& crops, const fs::path& path,
                  const std::set<fs::path>& inputs) {
  const std::vector<FigureColumn> columns = figure_columns(crops);
  if (!names_folder(path)) {
    check_figure_files({path}, inputs);
    media::write_png(path, draw_figure(columns));
    return;
  }
  std::map<fs::path, at::Tensor> originals;
  for (const FigureCrops::Panel& panel : crops.panels) {
    const std::string name = std::regex_replace(panel.label, std::regex("/"), "%2F") + ".png";
    originals[path / ("crop-" + name)] = panel.crop;
    originals[path / ("profile-" + name)] = panel.profile;
  }
  std::map<fs::path, cv::Mat> drawn = {
      {path / "frame.png", marked_frame(crops, static_cast<int>(crops.whole.size(1)))}};
  const fs::path layout = path / "figure.tex";
  const std::optional<fs::path> own = find_own_layout(layout, columns.size());
  for (std::size_t i = 0; !own && i < columns.size(); ++i) {
    drawn[path / column_file(i)] = columns[i].image;
  }
  std::vector<fs::path> files = {layout};
  for (const auto& [file, image] : originals) files.push_back(file);
  for (const auto& [file, image] : drawn) files.push_back(file);
  check_figure_files(files, inputs);
  std::error_code error;  // Writing the first file reports a failure.
  fs::create_directories(path, error);
  for (const auto& [file, image] : originals) write_lossless(file, image);
  for (const auto& [file, image] : drawn) media::write_png(file, image);
  if (!own) return write_file(layout, latex_figure(columns));
  log::warn(
      "{} may be your own, so figure.tex and figure-N.png are not written; delete them to get new "
      "ones",
      own->string());
}

}  // namespace oasis::eval
