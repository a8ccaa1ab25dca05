#include "jobs/resume/begun_models.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <sstream>
#include <system_error>

#include "catalogue/catalogue.h"
#include "catalogue/checkpoint_model.h"
#include "catalogue/locate_model.h"
#include "infer/run/models.h"
#include "jobs/resume/journal.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

/// Returns the folder of one of a batch's journals, or an empty path.
fs::path journal_of_batch(const FileOptions& options) {
  const auto is_of_run = [](const std::string& name) {
    return !catalogue::run_of_name(name).empty();
  };
  const std::string model = name_or(options.model, catalogue::default_model());
  if (std::ranges::none_of(infer::names_in(model), is_of_run)) return {};
  std::error_code error;
  for (fs::recursive_directory_iterator item(options.output, error), end; !error && item != end;
       item.increment(error)) {
    if (item->path().string().ends_with(".part.d") && Journal::is_in(*item)) return *item;
  }
  return {};
}

/// Opens a checkpoint or model folder if it is one of the models in a journal's `identity`.
std::optional<model::ModelFolder> open_if_recorded(const fs::path& path,
                                                   const std::string& identity) {
  const auto is_recorded = [&](const model::ModelFolder& folder) {
    return identity.find(infer::model_identity({folder})) != std::string::npos;
  };
  try {
    if (fs::exists(path / "model.yaml")) {
      const model::ModelFolder folder(path);
      return is_recorded(folder) ? std::optional(folder) : std::nullopt;
    }
    // A job that began with the run's `model/` identifies the weights by the hashes of its files.
    for (const bool by_file_hashes : {false, true}) {
      auto folder = catalogue::open_checkpoint(path, {.by_file_hashes = by_file_hashes});
      if (is_recorded(folder)) return folder;
    }
  } catch (const Error& error) {
    log::warn("{}", error.what());
  }
  return std::nullopt;
}

/// Finds the saved step of a training run that matches a journal's `identity`. `step` is 0 in the
/// journals of releases up to 0.3.0, and then every saved step is tried.
std::optional<model::ModelFolder> find_begun_model(const fs::path& name, std::int64_t step,
                                                   const std::string& identity) {
  const fs::path run = catalogue::run_of_name(name);
  if (run.empty()) return std::nullopt;
  if (fs::exists(name / "state.json")) return open_if_recorded(name, identity);
  // The named folder comes first, because another copy of its weights may have other settings.
  if (fs::exists(name / "model.yaml")) {
    if (auto found = open_if_recorded(name, identity)) return found;
  }
  for (const catalogue::SavedStep& saved : catalogue::saved_steps(run, /*with_best=*/true)) {
    if (step != 0 && saved.step != step) continue;
    if (auto found = open_if_recorded(saved.path, identity)) return found;
  }
  return std::nullopt;
}

bool is_same_name(const fs::path& a, const fs::path& b) {
  return !b.empty() &&
         fs::weakly_canonical(fs::absolute(a)) / "" == fs::weakly_canonical(fs::absolute(b)) / "";
}

}  // namespace

std::list<catalogue::PinnedModel> pin_begun_models(const FileOptions& options, bool batch) {
  std::list<catalogue::PinnedModel> pins;
  if (!options.resume || is_distilled(options.model)) return pins;
  const fs::path folder = batch ? journal_of_batch(options) : Journal::folder_of(options.output);
  if (folder.empty() || !Journal::is_in(folder)) return pins;
  Journal::Record journal;
  try {
    journal = Journal::read_stored(folder);
  } catch (const Error&) {
    return pins;  // the unreadable journal is reported when its video is processed
  }
  const std::string& begun_with = journal.settled["model"];
  const auto names = infer::names_in(name_or(options.model, begun_with));
  const auto begun_names = infer::names_in(begun_with);
  std::istringstream steps(journal.settled[kModelSteps]);
  for (std::size_t i = 0; i < std::min(names.size(), begun_names.size()); ++i) {
    std::int64_t step = 0;
    steps >> step;
    if (const auto found = find_begun_model(names[i], step, journal.work["model"])) {
      pins.emplace_back(names[i], *found);
    } else if (step != 0 && is_same_name(names[i], begun_names[i])) {
      throw Error(
          ExitCode::usage,
          fmt::format("--resume: this job began with step {} of {}, which is gone or has changed: "
                      "restore that checkpoint, or delete the folder {} to start from scratch. "
                      "oasis-convert pack keeps a step for a long job",
                      step, names[i], folder.string()));
    }
  }
  return pins;
}

}  // namespace oasis::jobs
