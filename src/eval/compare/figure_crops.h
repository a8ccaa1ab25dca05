#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "eval/compare/study.h"

namespace oasis::eval {

/// A rectangle in the pixels of the ground truth.
struct Box {
  std::int64_t x = 0, y = 0, width = 0, height = 0;
};

/// Parses "X,Y,WIDTH,HEIGHT". Throws `oasis::Error` (usage).
Box parse_box(const std::string& text);

/// What a figure shows. The defaults are the first clip, its middle frame, and its centre.
struct FigureRequest {
  std::string clip;  ///< "NAME" or "SET/NAME"
  std::optional<std::int64_t> frame;
  std::optional<Box> box;
  /// Where to look for the ground truth and the LQ clip if the results do not lead to them.
  std::filesystem::path reference, input;
};

/// The images are `[3, H, W]`, as `FrameStream` returns them.
struct FigureCrops {
  struct Panel {
    std::string label;
    at::Tensor crop;
    at::Tensor profile;  ///< the box's middle row in up to 128 frames around the chosen one
  };
  std::string clip;  ///< as `FigureRequest::clip` selects it
  std::int64_t frame = 0;
  Box box;
  at::Tensor whole;  ///< the frame of the ground truth, or else of the first method
  /// Bicubic, the first seed of each method and the ground truth, as far as they are known.
  std::vector<Panel> panels;
};

/// Reads the crops from the clips, decoded and aligned as they were for scoring. Throws
/// `oasis::Error` for a missing clip, and for a frame or box that some clip does not cover.
FigureCrops read_figure_crops(const Study& study, const FigureRequest& request);

}  // namespace oasis::eval
