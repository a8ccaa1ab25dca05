#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "eval/iqa/python_process.h"
#include "eval/metric.h"
#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// The metrics of the user's IQA-PyTorch (`pyiqa`), which helper.py computes. Python starts with
/// the first request, and again after it has died.
class IqaMetrics {
 public:
  explicit IqaMetrics(const EvaluationOptions& options);

  /// Loads a metric such as "iqa:musiq", which must not outlive this object. Throws
  /// `MetricFailure`. Its code is `usage` for a name that is no image metric, and if Python, a
  /// package or the weights are missing.
  Metric load(const std::string& name);

  /// The version of `pyiqa`; empty until a metric is loaded.
  const std::string& version() const { return version_; }

 private:
  nlohmann::json request(const std::string& name, const std::vector<at::Tensor>& frames);

  std::vector<std::string> arguments_;
  std::int64_t border_;
  std::optional<PythonProcess> python_;
  std::string version_;
};

/// Loads and frees the `iqa:` metrics of `options`, which downloads their weights if that is
/// allowed. Throws `oasis::Error` (usage) for a refused one. Logs other failures, and returns their
/// exit code.
ExitCode prepare_iqa_metrics(const EvaluationOptions& options);

}  // namespace oasis::eval
