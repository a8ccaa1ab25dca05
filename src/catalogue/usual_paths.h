#pragma once

#include <filesystem>

#include "core/program.h"

/// Where the bundled configurations keep things, relative to the working directory.
namespace oasis::catalogue {

constexpr const char* kWanStart = "models/oasis-wan-1.3b";  ///< what stage 1 starts from
constexpr const char* kFinalModel = "runs/stage2/model";

/// `data/train` if it exists, else `videos`.
inline std::filesystem::path usual_videos() {
  std::error_code error;
  return std::filesystem::exists("data/train", error) ? "data/train" : "videos";
}

/// `path`, or the bundled sample that it names, such as `samples/train`, if it does not exist here.
inline std::filesystem::path sample_path(const std::filesystem::path& path) {
  const std::string name = path.lexically_normal();
  std::error_code error;
  if (!name.starts_with("samples/") || name == "samples/" || std::filesystem::exists(path, error)) {
    return path;
  }
  const std::filesystem::path bundled = shipped_path(name);
  return bundled.empty() ? path : bundled;
}

/// The model of the latest stage that has finished, else the one that stage 1 starts from. The
/// paper's recipe comes before the small ones. Empty if there is none.
inline std::filesystem::path newest_stage_model() {
  for (const std::filesystem::path folder :
       {kFinalModel, "runs/stage1/model", "runs/nano-stage2/model", "runs/nano-stage1/model",
        kWanStart, "runs/mini-stage2/model", "runs/mini-stage1/model"}) {
    if (std::error_code error; std::filesystem::exists(folder / "model.yaml", error)) return folder;
  }
  return {};
}

}  // namespace oasis::catalogue
