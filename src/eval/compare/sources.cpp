#include "eval/compare/sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "catalogue/saved_runs.h"
#include "config/config_node.h"
#include "core/files/home_path.h"
#include "core/files/input_identity.h"
#include "core/files/json_file.h"
#include "core/files/utf8_name.h"
#include "eval/sets/earlier_results.h"
#include "model/model_folder.h"
#include "oasis/core/error.h"
#include "oasis/eval/results_file.h"
#include "trainable/run_record.h"
#include "trainable/saved_state.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

bool is_present(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error);
}

bool is_run_folder(const fs::path& path) {
  return is_present(path / "run.json") || catalogue::run_of(path) == path;
}

[[noreturn]] void refuse_unscored(const Source& source) {
  const std::string path = as_typed(source.path);
  std::string output = "FOLDER, and compare that folder";
  if (!source.run.empty()) {
    output = as_typed(source.folder);
    if (const auto saved = catalogue::saved_steps(source.run, /*with_best=*/false);
        !saved.empty()) {
      output += fmt::format(" --name 'step {}'", saved.front().step);
    }
  }
  throw Error(ExitCode::unreadable_input,
              fmt::format("--compare: {} has no test-set scores. Score it with: oasis-eval --model "
                          "{} --dataset SET --output {}",
                          path, path, output));
}

std::map<std::string, std::string> read_run_settings(const fs::path& run, train::RunRecord record) {
  // The runs of early releases have their configuration only in their checkpoints.
  if (const auto steps = train::checkpoint_steps(run / "checkpoints");
      !record.config && !steps.empty()) {
    const fs::path state =
        run / "checkpoints" / train::checkpoint_name(steps.back()) / "state.json";
    record.config = read_json(state).value("config", "");
  }
  if (!record.config || record.config->empty()) return {};
  auto settings = config::ConfigNode::parse(*record.config, run.string()).flattened();
  settings.erase("output");
  settings.try_emplace("seed", "0");
  if (!record.degradation.empty()) {
    settings["degradation (hash of its values)"] = short_hash(record.degradation).substr(0, 8);
  }
  return settings;
}

}  // namespace

fs::path full_path(const fs::path& path) {
  return (fs::absolute(path) / "").lexically_normal().parent_path();
}

Source find_source(const std::string& argument) {
  Source source;
  source.path = argument;
  if (const std::size_t sign = argument.find('=');
      sign != std::string::npos && sign > 0 && !is_present(argument)) {
    source.label = utf8_name(argument.substr(0, sign));
    source.path = argument.substr(sign + 1);
  }
  const fs::path& path = source.path;
  if (!is_present(path)) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("--compare {}: {} does not exist", argument, as_typed(path)));
  }
  if (!fs::is_directory(path)) {
    if (path.extension() == ".json") source.files = {path};
    return source;
  }
  const fs::path whole = full_path(path);
  if (is_run_folder(path)) source.run = path;
  source.folder = source.run.empty() ? path : path / "evaluation";
  if (whole.filename() == "evaluation" && is_run_folder(whole.parent_path())) {
    source.run = whole.parent_path();
  }
  source.files = list_set_files(source.folder, !source.run.empty());
  if (!source.files.empty()) return source;
  if (!source.run.empty() || model::holds_model(path) || catalogue::is_run_or_checkpoint(path)) {
    refuse_unscored(source);
  }
  source.folder.clear();
  return source;
}

void read_source(Source& source) {
  for (const fs::path& file : source.files) {
    const std::string set = source.folder.empty() ? "" : utf8_name(file.stem());
    EvaluationResult& result = source.results[set] = read_results(file);
    if (set.empty()) continue;
    // The stored paths lead elsewhere if the folder was copied or renamed.
    for (ClipResult& clip : result.clips) {
      clip.output = source.folder / file.stem() / (clip.name + ".mkv");
    }
  }
  if (source.run.empty()) return;
  const train::RunRecord record = train::read_run_record(source.run);
  source.settings = read_run_settings(source.run, record);
  source.is_unfinished = !record.result || record.result->step < record.ended_step;
}

}  // namespace oasis::eval
