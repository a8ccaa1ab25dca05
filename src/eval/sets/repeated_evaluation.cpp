#include "eval/sets/repeated_evaluation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <system_error>
#include <utility>

#include "core/format_size.h"
#include "core/interrupt.h"
#include "core/metric_value.h"
#include "core/quiet_work.h"
#include "eval/clip_evaluation.h"
#include "eval/frame_stream.h"
#include "eval/iqa/iqa_metrics.h"
#include "eval/metric_failure.h"
#include "eval/published.h"
#include "eval/sets/earlier_results.h"
#include "eval/sets/set_cost.h"
#include "eval/weights.h"
#include "media/file_kind.h"
#include "media/result_mark.h"
#include "oasis/core/log.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

/// The key in a baseline's `EvaluationResult::versions` that holds `Set::identity`.
constexpr const char* kSetIdentityKey = "test_set";

/// Returns the metrics of `options` without their networks. Throws if one could not be loaded.
std::vector<Metric> available_metrics(const EvaluationOptions& options) {
  WeightFolder weights(options.weights, options.checked_weights);
  IqaMetrics iqa(options);
  std::vector<Metric> metrics;
  for (const std::string& name : options.metrics) {
    Metric& metric = metrics.emplace_back(
        name.starts_with(kIqaPrefix) ? iqa.load(name) : metric_named(name, options.protocol));
    metric.make = {};
    for (const WeightFile& file : metric.files) {
      const WeightFolder::Found found = weights.find(file);
      if (found.wrong) throw Error(ExitCode::unreadable_input, found.problem);
    }
  }
  if (weights.absent().empty()) return metrics;
  throw Error(
      ExitCode::usage,
      fmt::format("{}: weights are missing: {}{}, or use --download-weights", options.names.metrics,
                  kRunOasisModels, fmt::join(weights.absent(), " ")));
}

/// All networks are loaded together, but only one of them runs at a time.
std::int64_t metric_bytes(const std::vector<Metric>& metrics, std::int64_t pixels) {
  std::int64_t fixed = 0, per_pixel = 0;
  for (const Metric& metric : metrics) {
    fixed += metric.memory.fixed;
    per_pixel = std::max(per_pixel, metric.memory.per_pixel);
  }
  return fixed + per_pixel * pixels;
}

/// Estimates the host RAM for scoring: the decoded frames, the weights while they are loaded, and
/// the Python process of IQA-PyTorch.
std::int64_t metric_host_bytes(const std::vector<Metric>& metrics, std::int64_t pixels) {
  constexpr std::int64_t per_pixel = 200, python = 2'000'000'000;
  const bool uses_python = std::ranges::any_of(
      metrics, [](const Metric& metric) { return metric.name.starts_with(kIqaPrefix); });
  return per_pixel * pixels + metric_bytes(metrics, 0) + (uses_python ? python : 0);
}

std::string first_problem(const std::vector<ClipPair>& clips) {
  const auto failed =
      std::ranges::find_if(clips, [](const ClipPair& clip) { return !clip.problem.empty(); });
  return failed == clips.end() ? "" : failed->problem;
}

/// Names a clip that is gone or has other content than when it was listed, or returns "".
std::string find_changed_clip(const std::vector<InputIdentity>& files) {
  for (const InputIdentity& listed : files) {
    if (exists(listed.path()) &&
        InputIdentity(listed.path(), media::is_image_file).matches(listed.record())) {
      continue;
    }
    return listed.path().string() + " was changed or removed after this program started";
  }
  return {};
}

/// Returns the part of `Set::identity` that is not about the clips. Runs store that identity, so
/// this text must not change.
std::string describe_scoring(const EvaluationOptions& options) {
  std::vector<std::pair<std::string, std::string>> lines;
  for (const auto& line : protocol_lines(options.protocol))
    lines.emplace_back(line.what, line.which);
  return fmt::format("{}:{} {}", options.frames.first_frame, options.frames.end_frame, lines);
}

/// Decodes a clip up to the end of the frame range, and returns the number of those frames. Throws
/// if it is damaged.
std::int64_t decode_clip(const std::filesystem::path& path, StreamOptions reading) {
  reading.frames.first_frame = 0;
  std::int64_t frames = 0;
  for (FrameStream clip(path, reading); clip.next(); ++frames) throw_if_interrupted();
  return frames;
}

/// Deletes the upscaled clips in `folder`, except where the test set's own file lies there.
void delete_outputs(const TestSet& set, const std::filesystem::path& folder,
                    bool keeps_intact = false) {
  for (const ClipPair& clip : set.clips) {
    const std::filesystem::path output = output_path(clip, folder);
    if (keeps_intact && !media::stored_fingerprint(output).empty()) continue;
    std::error_code error;
    if (equivalent(output, clip.input, error) || equivalent(output, clip.reference, error))
      continue;
    remove(output, error);
  }
}

/// Removes `folder` and the subfolders for the set's clips, as far as they are empty.
void remove_empty_folders(const TestSet& set, const std::filesystem::path& folder) {
  std::error_code error;
  for (const ClipPair& clip : set.clips) {
    for (std::filesystem::path below = clip.name; below.has_relative_path();) {
      below = below.parent_path();
      if (is_directory(symlink_status(folder / below, error))) remove(folder / below, error);
    }
  }
}

/// Gives `now` the scores and the cost that `file` has for the same step, so that only further
/// metrics are new.
void keep_stored_scores(const std::filesystem::path& file, EvaluationResult& now) try {
  const EvaluationResult stored = read_results(file);
  if (stored.step != now.step ||
      !std::ranges::equal(stored.clips, now.clips, {}, &ClipResult::name, &ClipResult::name)) {
    return;
  }
  if (stored.cost.parameters) now.cost = stored.cost;  // The adapter may have been edited since.
  for (MetricInfo& metric : now.metrics) {
    const std::string key = metric.key;
    const auto before = std::ranges::find(stored.metrics, key, &MetricInfo::key);
    if (before == stored.metrics.end() || !stored.means.contains(key)) continue;
    if (metric_values_differ(before->fixed_value, metric.fixed_value)) {
      log::warn(
          "{} was edited after step {} was scored, and that step keeps its earlier value. For the "
          "new one, score the run with your program's eval --model",
          key, now.step.value_or(0));
    }
    metric = *before;
    const auto keep = [&key](const auto& from, auto& to) {
      if (from.contains(key)) to[key] = from.at(key);
    };
    keep(stored.means, now.means);
    for (std::size_t i = 0; i < now.clips.size(); ++i) {
      keep(stored.clips[i].scores, now.clips[i].scores);
      keep(stored.clips[i].per_frame, now.clips[i].per_frame);
    }
  }
} catch (const Error& error) {
  log::debug("{}", error.what());  // A missing or damaged file is written again.
}

/// Runs `work`, and returns the first line of its error, or "". An interruption and the error of a
/// registered metric are not caught.
std::string problem_of(const std::function<void()>& work) try {
  work();
  return {};
} catch (const RegisteredMetricError&) {
  throw;
} catch (const std::exception& error) {
  throw_if_interrupted();
  const std::string text = error.what();
  return text.empty() ? "unknown error" : text.substr(0, text.find('\n'));
}

}  // namespace

RepeatedEvaluation::RepeatedEvaluation(ModelEvaluation job, EvaluationOptions options,
                                       const std::function<bool(const std::string&)>& is_new)
    : job_(std::move(job)), options_(std::move(options)) {
  const SettingNames& names = options_.names;
  const std::vector<Metric> metrics = available_metrics(options_);
  for (ListedSet& listed : list_sets(job_, names)) {
    Set& set = sets_.emplace_back(Set{std::move(listed)});
    set.metrics = metrics;
    std::erase_if(set.metrics,
                  [&](const Metric& m) { return m.needs_reference && set.gt.empty(); });
    if (set.metrics.empty()) {
      throw Error(ExitCode::usage, fmt::format("{} has no ground truth: add a metric that needs "
                                               "none, such as clipiqa, to {}",
                                               set.name, names.metrics));
    }
    if (const std::string problem = first_problem(set.clips); !problem.empty()) {
      throw Error(ExitCode::unreadable_input, fmt::format("{}: {}", names.datasets, problem));
    }
    std::string facts = describe_scoring(options_);
    for (const ClipPair& clip : set.clips) {
      for (const std::filesystem::path& path : {clip.input, clip.reference}) {
        if (path.empty()) continue;
        facts += set.files.emplace_back(path, media::is_image_file).content();
        set.files.back().stamp();  // It is read on first use, which must be now.
      }
    }
    set.identity = short_hash(facts);
    set.is_new = is_new(set.identity);
    for (const ClipPair& clip : set.clips) {
      const StreamOptions reading = stream_options(options_);
      frames_ += set.is_new ? decode_clip(clip.input, reading)
                            : std::min(FrameStream(clip.input, {}).info().frame_count,
                                       reading.frames.end_frame);
      if (set.is_new && !clip.reference.empty()) decode_clip(clip.reference, reading);
    }
  }
}

RepeatedEvaluation::Plan RepeatedEvaluation::plan(std::unique_ptr<model::ClipModel> model,
                                                  const model::LoadOptions& loading,
                                                  const infer::MemoryBudget& budget) {
  options_.device = loading.device;
  job_.model.loading = loading;
  options_.checked = job_.check_content ? CheckedClips::inputs : CheckedClips::none;
  job_.model.budget = budget;
  const SetUpscaler upscaler(std::move(model), job_.model, options_);
  std::int64_t disk = 0, metrics = 0;
  infer::MemoryNeed need;
  std::string facts;
  for (Set& set : sets_) {
    facts += set.identity;
    std::map<std::string, infer::MemoryPlan> largest;  // by layout
    for (const ClipPair& clip : set.clips) {
      const auto [plan, size, bytes] = upscaler.plan(clip);
      if (set.is_new) check_input(clip, options_, size);
      auto& kept = largest.try_emplace(plan.layout, plan).first->second;
      if (plan.need.device > kept.need.device) kept = plan;
      disk += set.sizes.emplace_back(bytes);
      facts += fmt::format(" {} {}", clip.name, plan.record());
      const std::int64_t pixels = size.width * size.height;
      metrics = std::max(metrics, metric_bytes(set.metrics, pixels));
      need = {std::max({need.device, plan.need.device, metrics - budget.weights}),
              std::max(need.host, plan.need.host + metric_host_bytes(set.metrics, pixels)),
              std::max(need.pinned, plan.need.pinned)};
    }
    for (const auto& item : largest)
      log::info("evaluation of {}: {}", set.name, describe(item.second));
  }
  // The model has been freed when the metrics run.
  if (const std::int64_t free = budget.device + budget.weights; metrics > free) {
    log::warn(
        "the evaluation's metrics need about {}, but only {} are free between steps, so it may "
        "give no scores: leave out lpips_vgg, dists or ewarp, or free some memory",
        format_size(metrics), format_size(free));
  } else if (metrics > 0) {
    log::info("evaluation: the metrics then need about {}", format_size(metrics));
  }
  return {disk, need, short_hash(facts)};
}

std::vector<std::vector<int>> RepeatedEvaluation::deal(const Round& round) const {
  std::vector<std::int64_t> sizes;
  for (const std::size_t i : round.sets) {
    sizes.insert(sizes.end(), sets_[i].sizes.begin(), sets_[i].sizes.end());
  }
  const std::vector<int> owners = deal_clips(sizes, round.processes);
  std::vector<std::vector<int>> by_set;
  for (auto next = owners.begin(); const std::size_t i : round.sets) {
    by_set.emplace_back(next, next + std::ssize(sets_[i].sizes));
    next += std::ssize(sets_[i].sizes);
  }
  return by_set;
}

std::filesystem::path RepeatedEvaluation::folder_of(const Round& round) const {
  return round.is_baseline ? job_.output / round.name : job_.output;
}

EvaluationOptions RepeatedEvaluation::options_for(const Round& round) const {
  EvaluationOptions options = options_;
  options.checked = CheckedClips::none;  // `plan` has checked the LQ clips.
  const std::string run = absolute(job_.output).parent_path().filename();
  options.method = round.is_baseline ? round.name : run + " " + round.name;
  return options;
}

MethodCost RepeatedEvaluation::cost_of(const SetUpscaler& upscaler, const Round& round) {
  // The baseline and the start model may have other architectures, but all later steps share one.
  if (round.step.value_or(0) == 0) return upscaler.count_cost();
  if (!trained_cost_) trained_cost_ = upscaler.count_cost();
  return *trained_cost_;
}

Share RepeatedEvaluation::score_share(const MakeModel& make_model, const Round& round, int process,
                                      const std::function<void(double)>& progress) {
  std::vector<Set> own;
  std::size_t passes = 0, done = 0;  // Each clip takes two passes: upscaling and scoring.
  for (const std::vector<int>& owners : deal(round)) {
    const Set& whole = sets_[round.sets[own.size()]];
    std::vector<ClipPair>& clips = own.emplace_back(whole).clips;
    clips.clear();
    for (std::size_t i = 0; i < owners.size(); ++i) {
      if (owners[i] == process) clips.push_back(whole.clips[i]);
    }
    passes += 2 * clips.size();
  }
  const ClipDone clip_done = [&] {
    progress(static_cast<double>(++done) / static_cast<double>(passes));
  };
  QuietWork quiet;
  EvaluationOptions options = options_for(round);
  std::vector<SetShare> shares(own.size());
  std::vector<std::vector<ClipPair>> pairs(own.size());
  std::vector<std::vector<ClipTiming>> timings(own.size());
  std::optional<SetUpscaler> upscaler;
  MethodCost cost;
  for (std::size_t n = 0; n < own.size(); ++n) {
    const Set& set = own[n];
    SetShare& share = shares[n];
    share.problem = find_changed_clip(set.files);
    if (!share.problem.empty() || set.clips.empty()) continue;
    const std::filesystem::path folder = folder_of(round) / set.name;
    rename_earlier_clips(set, folder);
    // An earlier round may have left a damaged clip. `upscale` would take it for a user's file, and
    // refuse to replace it.
    const bool reuses = std::ranges::count(round.upscaled, round.sets[n]) > 0;
    delete_outputs(set, folder, /*keeps_intact=*/reuses);
    share.problem = problem_of([&] {
      if (!upscaler) cost = cost_of(upscaler.emplace(make_model(), job_.model, options), round);
      UpscaledSet upscaled = upscaler->upscale(set, folder, /*resume=*/reuses, clip_done);
      share = {.notes = std::move(upscaled.notes), .downscaled = upscaled.downscaled};
      pairs[n] = std::move(upscaled.pairs);
      timings[n] = std::move(upscaled.timings);
    });
    // The clips of a failed set are useless, and may fill the disk that the other sets need.
    if (!share.problem.empty()) {
      delete_outputs(set, folder);
    } else {
      share.problem = first_problem(pairs[n]);
      share.is_clip_at_fault = !share.problem.empty();
    }
  }
  upscaler.reset();  // This frees the model before the metrics' networks are loaded.
  for (std::size_t n = 0; n < own.size(); ++n) {
    if (!shares[n].problem.empty() || pairs[n].empty()) continue;
    options.metrics.clear();
    for (const Metric& metric : own[n].metrics) options.metrics.push_back(metric.name);
    shares[n].problem = problem_of([&] {
      shares[n].evaluation = evaluate(pairs[n], options, clip_done);
      add_costs(cost, timings[n], shares[n].evaluation.result);
    });
  }
  return {std::move(shares), std::move(quiet.warnings)};
}

std::vector<RepeatedEvaluation::Scores> RepeatedEvaluation::combine(const Round& round,
                                                                    std::vector<Share> shares) {
  std::vector<Scores> all;
  {
    QuietWork quiet;
    for (const std::vector<int>& owners : deal(round)) {
      const Set& set = sets_[round.sets[all.size()]];
      std::vector<SetShare> parts;
      parts.reserve(shares.size());
      for (Share& share : shares) parts.push_back(std::move(share.sets.at(all.size())));
      if (round.is_baseline) {
        std::error_code error;  // If this round fails, outdated scores must not remain.
        remove(folder_of(round) / (set.name + ".json"), error);
        delete_outputs(set, folder_of(round) / set.name);
        remove_empty_folders(set, folder_of(round) / set.name);
      }
      try {
        all.push_back(
            finish(round, set, join_shares(std::move(parts), owners, options_.protocol.decimals)));
      } catch (const std::exception& error) {
        all.push_back({.problem = error.what()});  // such as a full disk
      }
    }
    shares.push_back({.warnings = std::move(quiet.warnings)});
  }
  for (const Share& share : shares) {
    for (const std::string& warning : share.warnings) {
      if (logged_warnings_.insert(warning).second) log::warn("evaluation: {}", warning);
    }
  }
  return all;
}

std::optional<EvaluationResult> RepeatedEvaluation::stored_baseline(const std::string& name,
                                                                    const Set& set) const try {
  EvaluationResult stored = read_results(job_.output / name / (set.name + ".json"));
  const auto is_stored = [&](const Metric& metric) {
    return std::ranges::count(stored.metrics, metric.columns.front().key, &MetricInfo::key) > 0;
  };
  if (stored.versions[kSetIdentityKey] != set.identity) return std::nullopt;
  return std::ranges::all_of(set.metrics, is_stored) ? std::optional(stored) : std::nullopt;
} catch (const Error&) {
  return std::nullopt;  // The file is missing or damaged, and the next round replaces it.
}

RepeatedEvaluation::Scores RepeatedEvaluation::finish(const Round& round, const Set& set,
                                                      SetShare joined) const {
  if (!joined.problem.empty()) {
    return {.problem = joined.problem, .is_clip_at_fault = joined.is_clip_at_fault};
  }
  joined.evaluation.result.step = round.step;
  add_adapter_cost(round.adapter_cost, joined.evaluation.result.cost);
  if (std::ranges::any_of(round.upscaled, [&](std::size_t i) { return &sets_[i] == &set; })) {
    const std::filesystem::path file = folder_of(round) / (set.name + ".json");
    keep_stored_scores(file, joined.evaluation.result);
    keep_stored_timings(file, joined.evaluation.result);
  }
  if (round.is_baseline) joined.evaluation.result.versions[kSetIdentityKey] = set.identity;
  const auto [scored, code] =
      complete_set_result(set, {{}, std::move(joined.notes), joined.downscaled},
                          {options_for(round).method}, std::move(joined.evaluation));
  const EvaluationResult& result = scored.result;
  for (const std::string& note : scored.notes) {
    if (note != set.shift) log::warn("{}: {}", set.name, note);  // `list_sets` warns of a shift.
  }
  for (const ClipResult& clip : result.clips) {
    for (const std::string& note : clip.notes) log::warn("{}/{}: {}", set.name, clip.name, note);
  }
  if (!result.missing.empty()) {
    return {.problem = result.missing.front().key + ": " + result.missing.front().reason};
  }
  Scores scores;
  for (const MetricInfo& column : result.metrics) {
    if (column.is_registered) scores.fixed_values[column.key] = column.fixed_value;
    const auto lacking = std::ranges::find_if(
        result.clips, [&](const ClipResult& clip) { return !clip.scores.contains(column.key); });
    if (lacking == result.clips.end()) {
      scores.means[column.key] = result.means.at(column.key);
      continue;
    }
    if (!lacking->error.empty()) return {.problem = lacking->error, .is_clip_at_fault = true};
    const std::string problem = fmt::format("{} has no {} ({})", lacking->name, column.key,
                                            fmt::join(lacking->notes, "; "));
    if (code != ExitCode::done) return {.problem = problem};
    // The metric can never score this clip, like the warping error of a single frame.
    log::warn("{} gets no {}, because {}", set.name, column.key, problem);
  }
  write_set_results(folder_of(round), scored);
  const auto paper = std::ranges::find(result.published, "OASIS", &PublishedRow::method);
  if (paper != result.published.end() && set.has_dove_layout &&
      follows_published_protocol(result) && describe_other_clip_count(result).empty()) {
    scores.paper = paper->values;
  }
  return scores;
}

}  // namespace oasis::eval
