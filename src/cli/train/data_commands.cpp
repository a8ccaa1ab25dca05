#include "cli/train/data_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "cli/common_options.h"
#include "data/media/checks/checked_dataset.h"
#include "data/packed_samples.h"
#include "distill/teacher.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/packing/write_packed.h"
#include "train/samples/contact_sheet.h"
#include "train/samples/own_samples.h"
#include "train/samples/training_index.h"
#include "train/samples/training_samples.h"

namespace oasis::cli {
namespace {

/// Returns the warnings about the training and validation sets, listing every affected clip.
std::vector<std::string> all_warnings(const train::TrainConfig& config,
                                      const data::ClipIndex& training) {
  std::vector<std::string> all;
  const auto add = [&all](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      if (std::ranges::find(all, text) == all.end()) all.push_back(text);
    }
  };
  add(training.warnings);
  add(summarise(training.findings, /*all=*/true, "data.train", config.data.train_options.exclude));
  if (config.data.validation.empty()) return all;
  const data::Dataset validation = data::read_checked_dataset(
      config.data.validation,
      {.dataset = config.dataset(config.data.validation_options), .shared = true}, config.output);
  add(validation.warnings);
  add(summarise(validation.findings, /*all=*/true, "data.validation"));
  for (const data::DatasetClip& clip : validation.clips) {
    if (clip.mismatch.empty()) continue;
    all.push_back(fmt::format("data.validation: {}: {}", clip.hq.path.string(), clip.mismatch));
  }
  return all;
}

}  // namespace

void add_pack_options(CLI::App& app, PackOptions& options) {
  auto* whole = app.add_flag(
      "--whole", options.whole,
      "Write whole clips, losslessly, as an evaluation set instead of training samples");
  add_number(app, "--samples", options.samples, "Number of training samples to write")
      ->excludes(whole);
  app.add_option("--seeds", options.clips.seeds,
                 "With --whole: number of degraded variants of each clip")
      ->check(CLI::Range(1, 1000))
      ->needs(whole)
      ->capture_default_str();
  app.add_option("--frames", options.clips.frames,
                 "With --whole: maximum number of frames per clip (default: all)")
      ->check(CLI::PositiveNumber)
      ->needs(whole);
}

int check_data(const train::TrainConfig& config, const JsonOutput& output) {
  const bool as_text = output.prints_text();
  train::TrainConfig thorough = config;
  thorough.data.train_options.check = thorough.data.validation_options.check =
      data::ContentCheck::all;
  thorough.data.train_options.reopen = true;
  // As in training, packed samples take the place of all other clips.
  const std::size_t packed =
      data::packed_shards(config.data.train).empty() ? 0 : train::make_source(config)->epoch_size();
  data::ClipIndex index;
  if (packed > 0) {
    std::filesystem::create_directories(config.output);
    index.summary = fmt::format("{} packed samples", packed);
  } else {
    train::make_pipeline(config);  // refuses a degradation that training would refuse
    index = train::index_training_set(thorough);
  }
  const std::vector<std::string> warnings = all_warnings(thorough, index);
  for (const std::string& warning : warnings) log::warn("{}", warning);
  auto held_out = nlohmann::ordered_json::array();
  for (const auto& [path, twin, key] : index.held_out) {
    const char* section = key == data::kTestSetsKey ? "evaluation" : "validation";
    if (as_text) fmt::print("held out    {}  ({} has {})\n", path.string(), section, twin.string());
    held_out.push_back({{"path", path.string()}, {section, twin.string()}});
  }
  std::int64_t frames = 0, photos = 0, pairs = 0, deinterlaced = 0;
  for (const auto& clip : index.clips) {
    pairs += clip.lq ? 1 : 0;
    deinterlaced += clip.deinterlace ? 1 : 0;
    frames += clip.still ? 0 : clip.frames;
    photos += clip.still ? 1 : 0;
  }
  const auto videos = static_cast<std::int64_t>(index.clips.size()) - photos;
  std::map<std::string, int> counts;
  auto problems = nlohmann::ordered_json::array();
  for (const auto& problem : index.problems) {
    const std::string kind = data::to_string(problem.kind);
    const std::string path = problem.path.string();
    if (as_text) fmt::print("{:<10}  {}  ({})\n", kind, path, problem.detail);
    problems.push_back({{"path", path}, {"kind", kind}, {"detail", problem.detail}});
    ++counts[kind];
  }
  if (output.wanted) {
    const nlohmann::ordered_json json = {{"videos", videos},
                                         {"frames", frames},
                                         {"photos", photos},
                                         {"pairs", pairs},
                                         {"packed_samples", packed},
                                         {"deinterlaced", deinterlaced},
                                         {"skipped_photos", index.skipped_photos},
                                         {"found", index.summary},
                                         {"hidden", index.hidden},
                                         {"held_out", held_out},
                                         {"problems", problems},
                                         {"warnings", warnings}};
    write_json(json.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n",
               output.file);
  }
  if (packed > 0) {
    if (as_text) fmt::print("usable: {}\n", index.summary);
    return static_cast<int>(ExitCode::done);
  }
  if (as_text) {
    if (index.hidden > 0) fmt::print("hidden, skipped: {}\n", index.hidden);
    fmt::print("found: {}\n", index.summary);
    if (index.skipped_photos > 0)
      fmt::print("photos, skipped by data.stills: {}\n", index.skipped_photos);
    fmt::print("usable: {} videos with {} frames, {} photos{}{}\n", videos, frames, photos,
               pairs > 0 ? fmt::format("; {} pairs", pairs) : "",
               deinterlaced > 0 ? fmt::format("; {} deinterlaced", deinterlaced) : "");
    for (const auto& [kind, count] : counts) fmt::print("{}: {}\n", kind, count);
  }
  train::advise_on_hdr(index);
  const std::string fitting = train::fitting_settings(index);
  if (!index.clips.empty() && !fitting.empty()) log::info("{}", fitting);
  if (index.clips.empty()) {
    std::fflush(stdout);  // so that the list of problems appears before the error
    std::string left_out;
    for (const auto& [kind, count] : counts) left_out += fmt::format(", {} {}", count, kind);
    if (!index.held_out.empty()) {
      left_out += fmt::format(", {} held out for validation or evaluation", index.held_out.size());
    }
    if (!fitting.empty()) left_out += "; " + fitting;
    throw Error(ExitCode::usage,
                fmt::format("{}: nothing to train on{}", config.data.train.string(), left_out));
  }
  return static_cast<int>(index.problems.empty() ? ExitCode::done : ExitCode::batch_partly_failed);
}

int preview_data(const train::TrainConfig& config, int samples,
                 const std::shared_ptr<const data::SampleSource>& own) {
  const auto path = config.output / "preview.png";
  const auto source =
      own ? train::as_learnt(train::own_samples(own, config), config) : train::make_source(config);
  std::filesystem::create_directories(config.output);
  train::write_contact_sheet(path, *source, samples);
  log::info("{}", path.string());
  return 0;
}

int pack_data(const train::TrainConfig& config, const PackOptions& options,
              const std::shared_ptr<const data::SampleSource>& own) {
  if (options.whole) {
    return train::write_whole_clips(options.folder, config, options.clips, options.resume);
  }
  train::Teacher teacher;
  if (!config.teacher.empty())
    teacher = distill::open_teacher(config.teacher, parse_device(""), config.scale);
  train::write_packed(options.folder, config, options.samples, teacher,
                      own ? train::own_samples(own, config) : nullptr, options.resume);
  return 0;
}

}  // namespace oasis::cli
