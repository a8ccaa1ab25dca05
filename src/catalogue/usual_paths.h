#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/program.h"

/// The paths that the bundled training configurations use, relative to the working directory.
namespace oasis::catalogue {

constexpr const char* kWanStart = "models/oasis-wan-1.3b";  ///< the start model of stage 1

/// Returns the default folder of training videos: `data/train` if it exists, else `videos`.
inline std::filesystem::path usual_videos() {
  std::error_code error;
  return std::filesystem::exists("data/train", error) ? "data/train" : "videos";
}

/// Resolves a path such as `samples/train` to the sample data bundled with OASIS. Returns `path`
/// unchanged if it exists in the working directory or names no bundled sample.
inline std::filesystem::path sample_path(const std::filesystem::path& path) {
  const std::string name = path.lexically_normal();
  std::error_code error;
  if (!name.starts_with("samples/") || name == "samples/" || std::filesystem::exists(path, error)) {
    return path;
  }
  const std::filesystem::path bundled = shipped_path(name);
  return bundled.empty() ? path : bundled;
}

/// Returns the existing final models of training stage `stage` (1 or 2) under `runs/`, in order of
/// preference: the paper's recipe first, then the fast and LSGQuant recipes, newer first.
inline std::vector<std::filesystem::path> stage_results(int stage) {
  const std::string name = "stage" + std::to_string(stage);
  std::vector<std::filesystem::path> results = {"runs/" + name + "/model",
                                                "runs/fast-" + name + "/model",
                                                "runs/" + name + "-lsgquant/model"};
  std::error_code error;
  const auto written = [&error](const auto& model) {
    return last_write_time(model / "model.yaml", error);
  };
  if (written(results[1]) < written(results[2])) results[1].swap(results[2]);
  std::erase_if(results,
                [&error](const auto& model) { return !exists(model / "model.yaml", error); });
  return results;
}

/// Returns the default model for `oasis-route`: the first that exists of the full-size training
/// results (stage 2 before stage 1) and the folders listed below. Returns an empty path if none
/// exists.
inline std::filesystem::path newest_stage_model() {
  for (const int stage : {2, 1}) {
    if (const auto results = stage_results(stage); !results.empty()) return results.front();
  }
  for (const std::filesystem::path folder :
       {"runs/nano-stage2/model", "runs/nano-stage1/model", kWanStart, "runs/mini-stage2/model",
        "runs/mini-stage1/model"}) {
    if (std::error_code error; std::filesystem::exists(folder / "model.yaml", error)) return folder;
  }
  return {};
}

}  // namespace oasis::catalogue
