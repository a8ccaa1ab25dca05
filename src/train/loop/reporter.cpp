#include "train/loop/reporter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/run/blur_watch.h"

namespace oasis::train {
namespace {

ProgressValues describe_step(const StepResult& result, std::int64_t batch) {
  const LogRow& row = result.row;
  const bool of_model = result.updates_model;
  ProgressValues values{
      .major = {of_model ? fmt::format("loss {:.4g}", row.at("loss")) : "critic step"}};
  std::vector<std::string> terms;
  for (const auto& [name, value] : row) {
    if (name.starts_with("loss/")) terms.push_back(fmt::format("{} {:.4g}", name.substr(5), value));
  }
  if (result.gain_db) {
    terms.push_back(fmt::format("gain {:+.2f} dB", *result.gain_db));
    values.major.push_back(terms.back());
  }
  const std::string muon =
      row.contains("muon_rate") ? fmt::format(", Muon {:.2g}", row.at("muon_rate")) : "";
  values.minor = {
      of_model ? fmt::format("lr {:.2g}{}", row.at("rate"), muon)
               : fmt::format("lr {:.2g}", row.at("critic_rate")),
      fmt::format("grad norm {:.2g}", row.at(of_model ? "grad_norm" : "critic_grad_norm")),
      fmt::format("{:.2f} samples/s", static_cast<double>(batch) / result.seconds),
      fmt::format("{:.1f} GB", static_cast<double>(result.memory) * 1e-9),
      fmt::format("waited {:.0f}% for data", 100 * result.waited / std::max(result.seconds, 1e-9))};
  values.all = fmt::format("{} ({}), {}", values.major.front(), fmt::join(terms, " "),
                           fmt::join(values.minor, ", "));
  return values;
}

/// The trainer reads its own curves back, as for the best model, so a user must not add to them.
void check_callback_name(const std::string& name) {
  static const std::set<std::string> own_names = {
      "loss",      "grad_norm",    "critic_grad_norm", "gain_db",    "rate",
      "muon_rate", "adapter_rate", "critic_rate",      "validation", "evaluation"};
  if (name.empty() || name.find_first_of(",\"\r\n") != std::string::npos) {
    throw Error(ExitCode::usage,
                fmt::format("on_step cannot log '{}': give the value a name without commas, quotes "
                            "or line breaks",
                            name));
  }
  if (const std::string group = name.substr(0, name.find('/')); own_names.contains(group)) {
    throw Error(ExitCode::usage,
                fmt::format("on_step cannot log '{0}', because the trainer uses '{1}' for its own "
                            "values: choose another name, such as 'my/{0}'",
                            name, group));
  }
}

}  // namespace

void Reporter::begin(std::int64_t step, const LogFilter& will_repeat) {
  if (config_.optimizer.muon_rate > 0) {
    log::info("learning rates: {}; Muon trains the matrices, and AdamW the other parameters",
              describe_rates(config_.optimizer));
  }
  log_.emplace(config_.output, step, will_repeat);
  progress_.emplace("training", "steps", config_.steps, step);
}

void Reporter::add_step(std::int64_t step, const StepResult& result) {
  if (!log_) return;
  scores_.clear();
  if (untimed_steps_left_-- <= 0) {
    times_ = {times_.steps + 1, times_.seconds + result.seconds, times_.waited + result.waited};
  }
  times_.has_trained = true;
  LogRow row = result.row;
  if (!result.gain_db) row.erase("gain_db");
  log_->add(step, row);
  const std::string starving = loader_watch_.add(result.seconds, result.waited, config_.data);
  if (!starving.empty()) log::warn("{}", starving);
  ProgressValues values = describe_step(result, config_.global_batch);
  log::debug("step {}: {}", step, values.all);
  progress_->report(std::move(values));
  progress_->update(step);
}

void Reporter::add_scores(std::int64_t step, const LogRow& row) {
  log_->add(step, row);
  scores_.insert(row.begin(), row.end());
}

void Reporter::add_validation(std::int64_t step, const LogRow& row, std::int64_t same_set_since) {
  add_scores(step, row);
  if (step > 0 && step == same_set_since) {
    log::info(
        "step {}: the validation clips or their settings have changed, so earlier scores are not "
        "comparable: best/ and the blur check start again",
        step);
  }
  if (warned_of_blur_ || config_.loss.warp == 0) return;
  // Read the curves from the log file, because only the file has the steps from before a resume.
  const auto warning = describe_blur(read_curves(config_.output), config_.loss, same_set_since);
  warned_of_blur_ = !warning.empty();
  if (warned_of_blur_) log::warn("step {}: {}", step, warning);
}

void Reporter::add_callback_values(std::int64_t step, LogRow row, const LogRow& logged) {
  for (const auto& item : row) check_callback_name(item.first);
  std::erase_if(row, [&logged](const auto& item) { return logged.contains(item.first); });
  if (log_ && !row.empty()) log_->add(step, row);
}

void Reporter::set_paused(bool paused) {
  if (progress_) progress_->set_paused(paused);
}

void Reporter::flush() {
  if (log_) log_->flush();
}

void Reporter::finish() {
  if (progress_) progress_->finish();
}

}  // namespace oasis::train
