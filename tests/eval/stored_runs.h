#pragma once

#include <fmt/format.h>

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "eval/compare/study.h"
#include "eval/metric.h"
#include "eval_fixture.h"
#include "oasis/eval/results_file.h"
#include "support/forked.h"
#include "trainable/stored_run.h"

namespace oasis::eval {

/// Makes up the stored scores of training runs, and compares them.
class StoredRuns : public EvalTest {
 protected:
  /// Clip i of 8 frames of 64x48 gets `psnr[i]`, and a hundredth of that as LPIPS.
  static EvaluationResult scores(const std::vector<double>& psnr,
                                 const Protocol& protocol = load_protocol("dove")) {
    EvaluationResult result;
    result.method = "run step 40";
    result.protocol = protocol.name;
    result.settings = protocol;
    result.step = 40;
    for (const char* name : {"psnr_rgb", "lpips"}) {
      result.metrics.push_back(metric_named(name, protocol).columns.front());
      result.mean_clips[name] = std::ssize(psnr);
    }
    for (const double value : psnr) {
      ClipResult& clip = result.clips.emplace_back();
      clip.name = fmt::format("clip{}", result.clips.size());
      clip.frames = 8;
      clip.width = 64;
      clip.height = 48;
      clip.scores = {{"psnr_rgb", value}, {"lpips", value / 100}};
    }
    result.means = {{"psnr_rgb", mean_score(psnr, -1)}, {"lpips", mean_score(psnr, -1) / 100}};
    return result;
  }

  /// The run has finished at step 40.
  void write_run(const std::string& name, const std::string& config,
                 const std::map<std::string, EvaluationResult>& sets) const {
    const nlohmann::json record = {{"config", fmt::format("output: {}\n{}", name, config)},
                                   {"result", {{"step", 40}, {"folder", "model"}}}};
    write_file(name + "/run.json", record.dump());
    for (const auto& [set, result] : sets) {
      write_file(fmt::format("{}/evaluation/{}.json", name, set), to_json(result));
    }
  }

  /// Each argument is a label and a path in the test's folder.
  Study study(const std::vector<std::pair<std::string, std::string>>& arguments,
              const StudyOptions& options = {}) const {
    std::vector<Source> sources;
    for (const auto& [label, path] : arguments) {
      read_source(sources.emplace_back(find_source(label + "=" + (folder_ / path).string())));
      const auto typed = train::StoredRun(sources.back().run).configuration();
      if (!typed) continue;
      for (const auto& [key, value] : typed->flattened()) {
        if (key != "output") sources.back().settings[key] = {value};
      }
    }
    return compare_sources(std::move(sources), options);
  }

  int run(const std::string& arguments) const {
    return shell(test::forked("oasis-eval --device cpu --threads 1 ") + arguments);
  }
};

}  // namespace oasis::eval
