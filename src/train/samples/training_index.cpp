#include "train/samples/training_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "data/media/checks/checked_dataset.h"
#include "data/packed_samples.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/samples/held_out_clips.h"
#include "train/samples/held_out_packs.h"

namespace oasis::train {
namespace {

data::IndexOptions training_indexing(const TrainConfig& config) {
  data::IndexOptions options;
  options.least_width = static_cast<int>(config.data.width);
  options.least_height = static_cast<int>(config.data.height);
  options.least_frames = std::max<std::int64_t>(options.least_frames, config.data.frames);
  options.stills = config.data.stills != StillUse::skip;
  options.shared = true;
  options.pass_hdr = config.data.pass_hdr;
  options.threads = static_cast<int>(config.data.threads);
  options.dataset = config.dataset(config.data.train_options);
  options.validation = config.data.validation;
  options.validation_options = config.dataset(config.data.validation_options);
  return options;
}

}  // namespace

data::ClipIndex index_training_set(const TrainConfig& config) {
  std::filesystem::create_directories(config.output);
  return data::index_clips(config.data.train, with_test_clips(training_indexing(config), config),
                           config.output / "index.json");
}

std::vector<data::HeldOutClip> find_held_out(const TrainConfig& config) {
  if (!data::packed_shards(config.data.train).empty()) {
    return hold_out_of_packs(config, [](const std::string&) {}).clips;
  }
  return data::read_checked_dataset(config.data.train,
                                    with_test_clips(training_indexing(config), config), {})
      .held_out;
}

std::string fitting_settings(const data::ClipIndex& index) {
  const auto [frames, width, height] = index.fitting;
  std::string settings;
  if (frames > 0) settings += fmt::format(" --set data.frames={}", (frames - 1) / 4 * 4 + 1);
  if (width > 0) settings += fmt::format(" --set data.width={}", width / 16 * 16);
  if (height > 0) settings += fmt::format(" --set data.height={}", height / 16 * 16);
  if (!settings.empty()) return "the clips that are too short or too small would fit" + settings;
  if (!index.clips.empty() || index.skipped_photos == 0) return {};
  return "to use its photos, pass --set data.stills=motion, or --set data.layout=frames if they "
         "are "
         "the frames of videos";
}

void advise_on_hdr(const data::ClipIndex& index) {
  const auto count =
      std::ranges::count(index.problems, data::ClipProblem::Kind::hdr, &data::ClipProblem::kind);
  if (count == 0) return;
  log::warn("{} skipped: --set data.hdr=pass uses PQ and HLG clips without conversion",
            data::counted(count, "HDR clip"));
}

std::string earlier_rules_warning(const std::filesystem::path& folder) {
  return fmt::format(
      "{} was begun by an earlier release. It keeps all that it has, and continues with today's "
      "rules for finding and pairing clips, which may give other samples",
      folder.string());
}

void report_warnings(const data::ClipIndex& index, const Warn& warn, const std::string& key,
                     const std::vector<std::string>& exclude) {
  constexpr std::size_t shown = 10;
  const std::size_t count = index.warnings.size();
  for (std::size_t i = 0; i < std::min(shown, count); ++i) warn(index.warnings[i]);
  if (count > shown)
    warn(fmt::format("{} more warnings, which oasis-data check lists", count - shown));
  for (const auto& text : data::summarise(index.findings, /*all=*/false, key, exclude)) warn(text);
}

void log_index(const TrainConfig& config, const data::ClipIndex& index, const Warn& warn) {
  report_warnings(index, warn, "data.train", config.data.train_options.exclude);
  report_held_out(config, index.held_out, index.clips.empty() && index.problems.empty(), warn);
  constexpr std::size_t shown = 10;
  for (std::size_t i = 0; i < std::min(shown, index.problems.size()); ++i) {
    const auto& problem = index.problems[i];
    log::warn("skipped: {}: {} ({})", problem.path.string(), data::to_string(problem.kind),
              problem.detail);
  }
  advise_on_hdr(index);
  std::string rest;
  const auto deinterlaced = std::ranges::count_if(index.clips, &data::Clip::deinterlace);
  if (deinterlaced > 0) rest += fmt::format("; {} deinterlaced", deinterlaced);
  if (index.skipped_photos > 0) rest += "; photos are skipped by data.stills: skip";
  if (std::ranges::any_of(index.clips, [](const auto& clip) { return clip.lq != nullptr; })) {
    rest += "; pairs are not degraded";
  }
  if (index.problems.size() > shown) rest += "; oasis-data check lists them all";
  if (index.sampled) rest += "; a sample was checked by content, and oasis-data check reads all";
  log::info("found {} in {}: {} clips to train on, {} skipped{}", index.summary,
            config.data.train.string(), index.clips.size(), index.problems.size(), rest);
  data::require_matching_pairs(index);
  const std::string fitting = fitting_settings(index);
  if (index.clips.empty() && !fitting.empty()) {
    throw Error(ExitCode::usage, fmt::format("{}: no clip can be used for training; {}",
                                             config.data.train.string(), fitting));
  }
  if (!fitting.empty()) log::info("{}", fitting);
}

}  // namespace oasis::train
