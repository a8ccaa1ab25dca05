#pragma once

#include <filesystem>

#include "core/program.h"

/// The default paths of the bundled configurations, relative to the working directory.
namespace oasis::catalogue {

constexpr const char* kWanStart = "models/oasis-wan-1.3b";  ///< the start model of stage 1
constexpr const char* kFinalModel = "runs/stage2/model";

/// `data/train` if it exists, else `videos`.
inline std::filesystem::path usual_videos() {
  std::error_code error;
  return std::filesystem::exists("data/train", error) ? "data/train" : "videos";
}

/// Returns the bundled sample that `path` names, such as `samples/train`, if `path` does not exist
/// in the working directory. Otherwise returns `path`.
inline std::filesystem::path sample_path(const std::filesystem::path& path) {
  const std::string name = path.lexically_normal();
  std::error_code error;
  if (!name.starts_with("samples/") || name == "samples/" || std::filesystem::exists(path, error)) {
    return path;
  }
  const std::filesystem::path bundled = shipped_path(name);
  return bundled.empty() ? path : bundled;
}

/// Returns the model of the latest finished training stage, or else the start model of stage 1. The
/// paper's recipe takes precedence over the small ones. Returns an empty path if none exists.
inline std::filesystem::path newest_stage_model() {
  for (const std::filesystem::path folder :
       {kFinalModel, "runs/stage1/model", "runs/nano-stage2/model", "runs/nano-stage1/model",
        kWanStart, "runs/mini-stage2/model", "runs/mini-stage1/model"}) {
    if (std::error_code error; std::filesystem::exists(folder / "model.yaml", error)) return folder;
  }
  return {};
}

}  // namespace oasis::catalogue
