#include "routing/media/pictures.h"

#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <opencv2/imgproc.hpp>
#include <string>

#include "media/image/image_bytes.h"
#include "oasis/nn/attention_pattern.h"

namespace oasis::routing {
namespace {

// Sizes in pixels, colours in the order blue, green, red.
constexpr int kMargin = 24;
constexpr int kLeft = 44;    // row numbers
constexpr int kTop = 64;     // title and column numbers
constexpr int kBottom = 40;  // legend
constexpr int kLeastPanel = 236;
const cv::Scalar kInk(40, 40, 40);
const cv::Scalar kPaper(255, 255, 255);
const cv::Scalar kLine(225, 225, 225);

struct LegendEntry {
  std::string name;
  cv::Scalar color;
};

/// A grid of coloured cells with its legend.
struct Panel {
  std::string title, row_name, col_name;
  at::Tensor values;  ///< `[rows, columns]`
  double low = 0;     ///< the ends of the range of colours
  double high = 1;
  std::vector<LegendEntry> legend = {};  ///< by value, if the values have names

  int rows() const { return static_cast<int>(values.size(0)); }
  int cols() const { return static_cast<int>(values.size(1)); }
};

/// The paper's patterns have fixed colours; others get theirs by their position in `patterns`.
cv::Scalar pattern_color(const std::string& name, const std::vector<std::string>& patterns) {
  if (name == "global") return {150, 80, 60};   // blue
  if (name == "intra") return {120, 165, 40};   // green
  if (name == "window") return {60, 142, 240};  // orange
  static const std::array<cv::Scalar, 7> palette = {
      cv::Scalar(180, 90, 205),  cv::Scalar(60, 215, 235), cv::Scalar(45, 40, 190),
      cv::Scalar(235, 195, 110), cv::Scalar(50, 80, 120),  cv::Scalar(165, 165, 165),
      cv::Scalar(130, 230, 175)};
  const auto index = static_cast<std::size_t>(std::count_if(
      patterns.begin(), std::ranges::find(patterns, name),
      [](const std::string& other) { return other != "intra" && other != "window"; }));
  const std::size_t round = index / palette.size();  // each is darker than the last
  return palette[index % palette.size()] * std::pow(0.65, static_cast<double>(round));
}

cv::Scalar value_color(double value, double low, double high) {
  const double share = high > low ? (value - low) / (high - low) : 0;
  cv::Mat one(1, 1, CV_8UC1, cv::Scalar(std::clamp(share, 0.0, 1.0) * 255)), color;
  cv::applyColorMap(one, color, cv::COLORMAP_VIRIDIS);
  return color.at<cv::Vec3b>(0, 0);
}

void write(cv::Mat& picture, const std::string& text, int x, int y, double size = 0.42) {
  cv::putText(picture, text, {x, y}, cv::FONT_HERSHEY_SIMPLEX, size, kInk, 1, cv::LINE_AA);
}

/// A cell's height; wide maps get narrow cells.
int cell_size(const Panel& panel) {
  return std::clamp(480 / std::max(panel.rows(), panel.cols()), 12, 56);
}

int legend_width(const std::string& name) { return 30 + 8 * static_cast<int>(name.size()); }

cv::Size panel_size(const Panel& panel) {
  const int cell = cell_size(panel);
  const int title = 8 * static_cast<int>(panel.title.size());
  int legend = 0;
  for (const LegendEntry& entry : panel.legend) legend += legend_width(entry.name);
  return {kLeft + std::max({panel.cols() * cell, kLeastPanel, title, legend}) + kMargin,
          kTop + panel.rows() * cell + kBottom};
}

/// Row and column numbers, every one or as many as there is room for.
void draw_numbers(cv::Mat& picture, const Panel& panel, int left, int top, int cell) {
  const int step = cell >= 18 ? 1 : 5;
  for (int col = 0; col < panel.cols(); col += step) {
    write(picture, std::to_string(col), left + col * cell + cell / 2 - 4, top - 6, 0.36);
  }
  for (int row = 0; row < panel.rows(); row += step) {
    write(picture, std::to_string(row), left - 22, top + row * cell + cell / 2 + 4, 0.36);
  }
  write(picture, panel.col_name, left, top - 22, 0.38);
  write(picture, panel.row_name, left - 40, top - 6, 0.38);
}

void draw_legend(cv::Mat& picture, const Panel& panel, int left, int top) {
  int x = left;
  for (const auto& [name, color] : panel.legend) {
    cv::rectangle(picture, {x, top, 12, 12}, color, cv::FILLED);
    write(picture, name, x + 17, top + 11, 0.38);
    x += legend_width(name);
  }
  if (!panel.legend.empty()) return;
  const std::string low = fmt::format("{:.3g}", panel.low),
                    high = fmt::format("{:.3g}", panel.high);
  write(picture, low, x, top + 11, 0.38);
  x += 12 + 8 * static_cast<int>(low.size());
  for (int i = 0; i < 100; ++i) {
    cv::line(picture, {x + i, top}, {x + i, top + 11}, value_color(i, 0, 99));
  }
  write(picture, high, x + 108, top + 11, 0.38);
}

void draw(cv::Mat& picture, const Panel& panel, int x, int y) {
  const int cell = cell_size(panel), left = x + kLeft, top = y + kTop;
  write(picture, panel.title, left, y + 22, 0.46);
  const at::Tensor values = panel.values.to(at::kDouble);
  const auto value = values.accessor<double, 2>();
  for (int row = 0; row < panel.rows(); ++row) {
    for (int col = 0; col < panel.cols(); ++col) {
      const cv::Rect place(left + col * cell, top + row * cell, cell, cell);
      const auto color = panel.legend.empty()
                             ? value_color(value[row][col], panel.low, panel.high)
                             : panel.legend[static_cast<std::size_t>(value[row][col])].color;
      cv::rectangle(picture, place, color, cv::FILLED);
      cv::rectangle(picture, place, kLine, 1);
    }
  }
  draw_numbers(picture, panel, left, top, cell);
  draw_legend(picture, panel, left, top + panel.rows() * cell + 16);
}

void draw_panels(const std::filesystem::path& path, const std::vector<Panel>& panels) {
  cv::Size size(kMargin, 0);
  for (const auto& panel : panels) {
    size.width += panel_size(panel).width;
    size.height = std::max(size.height, panel_size(panel).height);
  }
  cv::Mat picture(size, CV_8UC3, kPaper);
  int x = 0;
  for (const auto& panel : panels) {
    draw(picture, panel, x, 0);
    x += panel_size(panel).width;
  }
  media::write_png(path, picture);
}

/// `[rows, columns]` in [0, 1] as colours over a gray picture, the denser the larger the value.
cv::Mat laid_over(const cv::Mat& picture, const at::Tensor& values) {
  const at::Tensor bytes = values.mul(255).to(at::kByte).contiguous();
  const cv::Mat cells(static_cast<int>(bytes.size(0)), static_cast<int>(bytes.size(1)), CV_8UC1,
                      bytes.data_ptr());
  cv::Mat gray, heat, density, colors, result;
  cv::cvtColor(picture, gray, cv::COLOR_BGR2GRAY);
  cv::cvtColor(gray, gray, cv::COLOR_GRAY2BGR);
  cv::resize(cells, heat, picture.size(), 0, 0, cv::INTER_NEAREST);
  cv::applyColorMap(heat, colors, cv::COLORMAP_INFERNO);
  cv::merge(std::vector<cv::Mat>{heat, heat, heat}, density);
  cv::multiply(colors, density, colors, 1 / 255.0);
  cv::multiply(gray, cv::Scalar::all(255) - density, result, 1 / 255.0);
  return result + colors;
}

}  // namespace

cv::Mat picture_of(const at::Tensor& clip, std::int64_t t) {
  const at::Tensor bytes = ((clip.select(1, t).to(at::kFloat) + 1.0) * 127.5)
                               .round()
                               .clamp(0, 255)
                               .to(at::kByte)
                               .flip({0})
                               .permute({1, 2, 0})
                               .contiguous();
  return cv::Mat(static_cast<int>(bytes.size(0)), static_cast<int>(bytes.size(1)), CV_8UC3,
                 bytes.data_ptr())
      .clone();
}

void draw_head_map(const std::filesystem::path& path, const nn::HeadPatterns& kinds,
                   const at::Tensor& scores, Score score,
                   const std::vector<std::string>& patterns) {
  std::vector<Panel> panels = {{"attention pattern", "layer", "head", codes_of(kinds, patterns)}};
  panels.front().legend.push_back({"global", pattern_color("global", patterns)});
  const at::Tensor shown = select(scores, score);
  for (std::size_t i = 0; i < patterns.size(); ++i) {
    panels.front().legend.push_back(
        {nn::pattern_name(patterns[i]), pattern_color(patterns[i], patterns)});
    panels.push_back({fmt::format("{} of {}", to_string(score), pattern_label(patterns[i])),
                      "layer", "head", shown.select(2, static_cast<std::int64_t>(i)), 0,
                      shown.max().item<double>()});
  }
  draw_panels(path, panels);
}

void draw_attention_maps(const std::filesystem::path& path, const at::Tensor& maps,
                         const nn::HeadPatterns& kinds, const std::vector<std::string>& patterns) {
  constexpr int tile = 96, border = 3, step = tile + 2 * border + 2;
  const int rows = static_cast<int>(maps.size(0)), cols = static_cast<int>(maps.size(1));
  const int side = static_cast<int>(maps.size(2));
  // Most weights are tiny: the root makes them visible.
  const at::Tensor bright =
      (maps / maps.amax({2, 3}, /*keepdim=*/true)).sqrt().mul(255).to(at::kByte).contiguous();
  cv::Mat picture(kMargin + rows * step, kLeft + cols * step, CV_8UC3, kPaper);
  for (int row = 0; row < rows; ++row) {
    write(picture, std::to_string(row), kLeft - 24, kMargin + row * step + step / 2);
    for (int col = 0; col < cols; ++col) {
      if (row == 0) write(picture, std::to_string(col), kLeft + col * step + step / 2, kMargin - 8);
      const cv::Mat values(side, side, CV_8UC1, bright[row][col].data_ptr());
      cv::Mat colored, enlarged;
      cv::applyColorMap(values, colored, cv::COLORMAP_VIRIDIS);
      cv::resize(colored, enlarged, {tile, tile}, 0, 0, cv::INTER_AREA);
      const auto& kind = kinds[static_cast<std::size_t>(row)][static_cast<std::size_t>(col)];
      const cv::Rect frame(kLeft + col * step, kMargin + row * step, tile + 2 * border,
                           tile + 2 * border);
      cv::rectangle(picture, frame, pattern_color(kind, patterns), cv::FILLED);
      enlarged.copyTo(picture(cv::Rect(frame.x + border, frame.y + border, tile, tile)));
    }
  }
  media::write_png(path, picture);
}

void draw_query_attention(const std::filesystem::path& path, const at::Tensor& clip,
                          const at::Tensor& attention, const std::vector<HeadPlace>& heads,
                          const nn::HeadPatterns& kinds, const std::vector<std::string>& patterns) {
  constexpr int width = 240, gap = 4;
  const int height = static_cast<int>(width * clip.size(2) / clip.size(3));
  const int frames = static_cast<int>(attention.size(2));
  const int rows = static_cast<int>(attention.size(3)), cols = static_cast<int>(attention.size(4));
  const cv::Rect query(cols / 2 * width / cols, rows / 2 * height / rows, width / cols,
                       height / rows);
  cv::Mat picture(kMargin + static_cast<int>(heads.size()) * (height + gap),
                  kLeft + frames * (width + gap), CV_8UC3, kPaper);
  int y = kMargin;
  for (const auto [layer, head] : heads) {
    const auto& kind = kinds[static_cast<std::size_t>(layer)][static_cast<std::size_t>(head)];
    write(picture, fmt::format("{}:{}", layer, head), 2, y + height / 2);
    cv::rectangle(picture, {kLeft - 6, y, 4, height}, pattern_color(kind, patterns), cv::FILLED);
    const at::Tensor weights = attention[layer][head];
    const at::Tensor bright = (weights / weights.max()).sqrt();  // most are tiny
    for (int t = 0; t < frames; ++t) {
      cv::Mat frame;
      cv::resize(picture_of(clip, 4 * t), frame, {width, height}, 0, 0, cv::INTER_AREA);
      frame = laid_over(frame, bright[t]);
      if (t == frames / 2) cv::rectangle(frame, query, kPaper);
      frame.copyTo(picture(cv::Rect(kLeft + t * (width + gap), y, width, height)));
    }
    y += height + gap;
  }
  for (int t = 0; t < frames; ++t) {
    write(picture, fmt::format("frame {}", 4 * t), kLeft + t * (width + gap), kMargin - 8);
  }
  media::write_png(path, picture);
}

void draw_stability(const std::filesystem::path& path, const Stability& stability) {
  const double low = stability.least_agreement < 1 ? stability.least_agreement : 0;
  draw_panels(path, {{"agreement of subsets", "subset", "subset", stability.agreement, low},
                     {"agreement with main map", "layer", "head", stability.head_agreement}});
}

}  // namespace oasis::routing
