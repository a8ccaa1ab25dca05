#include "eval/sets/repeated_evaluation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/format_size.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "core/quiet_work.h"
#include "eval/clip_evaluation.h"
#include "eval/frame_stream.h"
#include "eval/iqa/iqa_metrics.h"
#include "eval/published.h"
#include "eval/sets/earlier_results.h"
#include "media/file_kind.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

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
  throw Error(ExitCode::usage,
              fmt::format("--metrics: weights are missing: {}{}, or use --download-weights",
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

/// Decodes a clip up to the end of the frame range, and returns the number of those frames. Throws
/// if it is damaged.
std::int64_t decode_clip(const std::filesystem::path& path, StreamOptions reading) {
  reading.frames.first_frame = 0;
  std::int64_t frames = 0;
  for (FrameStream clip(path, reading); clip.next(); ++frames) throw_if_interrupted();
  return frames;
}

/// Deletes the upscaled version of `clip` in `folder`, unless the test set's own file lies there.
void delete_output(const ClipPair& clip, const std::filesystem::path& folder) {
  const std::filesystem::path output = output_path(clip, folder);
  std::error_code error;
  if (equivalent(output, clip.input, error) || equivalent(output, clip.reference, error)) return;
  remove(output, error);
}

/// Runs `work`, and returns the first line of its error, or "". An interruption is not caught.
std::string problem_of(const std::function<void()>& work) try {
  work();
  return {};
} catch (const std::exception& error) {
  throw_if_interrupted();
  const std::string text = error.what();
  return text.empty() ? "unknown error" : text.substr(0, text.find('\n'));
}

}  // namespace

RepeatedEvaluation::RepeatedEvaluation(ModelEvaluation job, EvaluationOptions options)
    : job_(std::move(job)), options_(std::move(options)) {
  const std::vector<Metric> metrics = available_metrics(options_);
  for (ListedSet& listed : list_sets(job_)) {
    Set& set = sets_.emplace_back(Set{std::move(listed)});
    set.metrics = metrics;
    std::erase_if(set.metrics,
                  [&](const Metric& m) { return m.needs_reference && set.gt.empty(); });
    if (set.metrics.empty()) {
      throw Error(ExitCode::usage, fmt::format("{} has no ground truth: add a metric that needs "
                                               "none, such as clipiqa, to --metrics",
                                               set.name));
    }
    if (const std::string problem = first_problem(set.clips); !problem.empty()) {
      throw Error(ExitCode::unreadable_input, "--dataset: " + problem);
    }
    std::string facts = fmt::format("{}:{} {}", options_.frames.first_frame,
                                    options_.frames.end_frame, protocol_lines(options_.protocol));
    for (const ClipPair& clip : set.clips) {
      for (const std::filesystem::path& path : {clip.input, clip.reference}) {
        if (path.empty()) continue;
        facts += set.files.emplace_back(path, media::is_image_file).content();
        set.files.back().stamp();  // It is read on first use, which must be now.
      }
      frames_ += decode_clip(clip.input, stream_options(options_));
      if (!clip.reference.empty()) decode_clip(clip.reference, stream_options(options_));
    }
    set.identity = short_hash(facts);
  }
}

std::int64_t RepeatedEvaluation::plan(std::unique_ptr<model::ClipModel> model, c10::Device device,
                                      const infer::MemoryBudget& budget) {
  options_.device = device;
  options_.checked = job_.check_content ? CheckedClips::inputs : CheckedClips::none;
  job_.model.budget = budget;
  const SetUpscaler upscaler(std::move(model), job_.model, options_);
  std::int64_t disk = 0, metrics = 0;
  for (const Set& set : sets_) {
    std::map<std::string, infer::MemoryPlan> largest;  // by layout
    for (const ClipPair& clip : set.clips) {
      const auto [plan, size, bytes] = upscaler.plan(clip);
      check_input(clip, options_, size);
      auto& kept = largest.try_emplace(plan.layout, plan).first->second;
      if (plan.need.device > kept.need.device) kept = plan;
      disk += bytes;
      metrics = std::max(metrics, metric_bytes(set.metrics, size.width * size.height));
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
  return disk;
}

std::vector<RepeatedEvaluation::Scores> RepeatedEvaluation::run(
    const MakeModel& make_model, const std::string& name, const std::vector<std::size_t>& indices) {
  std::int64_t clips = 0, passes = 0;
  for (const std::size_t i : indices) clips += std::ssize(sets_[i].clips);
  Progress progress("evaluating " + name, "clips", clips);
  // Upscaling and scoring each count as half a clip.
  const ClipDone clip_done = [&] { progress.update(++passes / 2); };
  options_.method =
      fmt::format("{} {}", absolute(job_.output).parent_path().filename().string(), name);
  std::vector<Scores> all(indices.size());
  std::vector<std::string> warnings;
  {
    QuietWork quiet;
    std::vector<UpscaledSet> upscaled(indices.size());
    std::optional<SetUpscaler> upscaler(std::in_place, make_model(), job_.model, options_);
    const infer::ModelRecord model = upscaler->identity();
    for (std::size_t n = 0; n < indices.size(); ++n) {
      const Set& set = sets_[indices[n]];
      all[n].problem = find_changed_clip(set.files);
      if (!all[n].problem.empty()) continue;
      const std::filesystem::path folder = job_.output / set.name;
      const auto delete_outputs = [&] {
        for (const ClipPair& clip : set.clips) delete_output(clip, folder);
      };
      rename_earlier_clips(set, folder);
      // `upscale` refuses to replace a damaged clip, since it cannot tell who wrote that.
      delete_outputs();
      all[n].problem = problem_of(
          [&] { upscaled[n] = upscaler->upscale(set, folder, /*resume=*/false, clip_done); });
      // The clips of a failed set are useless, and may fill the disk that the other sets need.
      if (!all[n].problem.empty()) {
        delete_outputs();
      } else if (const std::string problem = first_problem(upscaled[n].pairs); !problem.empty()) {
        all[n] = {.problem = problem, .is_clip_at_fault = true};
      }
    }
    upscaler.reset();  // This frees the model before the metrics' networks are loaded.
    for (std::size_t n = 0; n < indices.size(); ++n) {
      if (!all[n].problem.empty()) continue;
      const std::string problem = problem_of(
          [&] { all[n] = score(sets_[indices[n]], std::move(upscaled[n]), model, clip_done); });
      if (!problem.empty()) all[n].problem = problem;
    }
    warnings = std::move(quiet.warnings);
  }
  progress.update(clips);
  progress.finish();
  for (const std::string& warning : warnings) {
    if (logged_warnings_.insert(warning).second) log::warn("evaluation: {}", warning);
  }
  return all;
}

RepeatedEvaluation::Scores RepeatedEvaluation::score(const Set& set, UpscaledSet upscaled,
                                                     const infer::ModelRecord& model,
                                                     const ClipDone& clip_done) const {
  EvaluationOptions options = options_;
  options.checked = CheckedClips::none;  // `plan` has checked the LQ clips.
  options.metrics.clear();
  for (const Metric& metric : set.metrics) options.metrics.push_back(metric.name);
  const auto [scored, code] = score_set(set, std::move(upscaled), model, options, clip_done);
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
  write_set_results(job_.output, scored);
  const auto paper = std::ranges::find(result.published, "OASIS", &PublishedRow::method);
  if (paper != result.published.end() && set.has_dove_layout &&
      follows_published_protocol(result) && describe_other_clip_count(result).empty()) {
    scores.paper = paper->values;
  }
  return scores;
}

}  // namespace oasis::eval
