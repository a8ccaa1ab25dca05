#include "oasis/eval/evaluator.h"

#include <ATen/Context.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <opencv2/core/version.hpp>
#include <optional>
#include <utility>

#include "catalogue/install.h"
#include "core/files/sha256.h"
#include "core/files/utf8_name.h"
#include "core/full_float32.h"
#include "core/gpu_memory.h"
#include "eval/clip_done.h"
#include "eval/clip_evaluation.h"
#include "eval/clip_meters.h"
#include "eval/clip_pictures.h"
#include "eval/clip_store.h"
#include "eval/frame_match.h"
#include "eval/iqa/iqa_metrics.h"
#include "eval/means.h"
#include "eval/metric.h"
#include "eval/metric_failure.h"
#include "eval/pair_check.h"
#include "eval/registered_metric.h"
#include "eval/results_json.h"
#include "eval/weights.h"
#include "media/identify_input.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"

namespace oasis::eval {
namespace {

MetricOutcome load(Metric& metric, bool references, WeightFolder& weights, IqaMetrics& iqa,
                   c10::Device device) try {
  using enum MetricOutcome::Kind;
  if (metric.name.starts_with(kIqaPrefix)) metric = iqa.load(metric.name);
  if (metric.needs_reference && !references) return {refused, "needs --reference"};
  std::vector<std::filesystem::path> files;
  MetricOutcome outcome;
  for (const auto& file : metric.files) {
    const auto found = weights.find(file);
    files.push_back(found.path);
    // Files that are fetched together are asked for once.
    if (outcome.reason.find(found.problem) != std::string::npos) continue;
    outcome.kind = std::max(outcome.kind, found.wrong ? wrong_weights : refused);
    outcome.reason += outcome.reason.empty() ? found.problem : "; " + found.problem;
  }
  if (outcome.kind == done && metric.load) metric.make = metric.load(files, device);
  return outcome;
} catch (const RegisteredMetricError&) {
  throw;
} catch (const std::exception& thrown) {
  return report_load_failure(metric.name, thrown);
}

/// Gives one command for all weights that are not installed. `omitted` names their metrics.
void report_missing_weights(const std::vector<std::string>& omitted, bool uses_dis,
                            const WeightFolder& weights) {
  std::vector<std::string> effects;
  if (uses_dis) log::info("ewarp: RAFT's weights are missing, so DIS flow is used");
  if (!omitted.empty())
    effects.push_back(fmt::format("{}: not computed", fmt::join(omitted, ", ")));
  if (uses_dis) effects.emplace_back("ewarp with DIS flow is not comparable with published values");
  if (effects.empty() || weights.absent().empty()) return;
  log::warn("{}: {}{} ({})", fmt::join(effects, "; "), kRunOasisModels,
            fmt::join(weights.absent(), " "), catalogue::describe_download(weights.absent()));
}

bool is_builtin_psnr(const std::string& name) {
  return name.starts_with("psnr") && is_builtin_name(name);
}

/// Explains a PSNR that is infinite because some frames equal their reference.
void note_infinite_psnr(const std::vector<Metric>& metrics, const SettingNames& names,
                        ClipResult& clip) {
  for (const Metric& metric : metrics) {
    const MetricInfo& column = metric.columns.front();
    const auto curve = clip.per_frame.find(column.key);
    if (!is_builtin_psnr(column.key) || curve == clip.per_frame.end()) continue;
    std::vector<double> finite = curve->second;
    const std::size_t equal = std::erase_if(finite, [](double db) { return std::isinf(db); });
    if (equal == 0) continue;
    const std::string rest =
        finite.empty() ? "" : fmt::format("; the others average {:.2f} dB", mean_score(finite, -1));
    clip.notes.push_back(
        fmt::format("{} is infinite because {} of {} frames equal the reference (often black "
                    "frames){}. Leave them out with {}, or cap them at 80 dB with {} dove",
                    column.label, equal, curve->second.size(), rest, names.frames, names.protocol));
  }
}

std::vector<Metric> registered_among(std::vector<Metric> metrics) {
  std::erase_if(metrics,
                [](const Metric& metric) { return !metric.columns.front().is_registered; });
  return metrics;
}

/// Returns the part of `clip` that may be cached. The scores of `registered` metrics may not,
/// because their code and the files that it reads can change unnoticed.
ClipResult cacheable_part(ClipResult clip, const std::vector<Metric>& registered) {
  for (const Metric& metric : registered) {
    const MetricInfo& column = metric.columns.front();
    clip.scores.erase(column.key);
    clip.per_frame.erase(column.key);
    std::erase_if(clip.notes, [&](const std::string& note) {
      return note.starts_with(missing_score_note(column, /*reason=*/""));
    });
  }
  return clip;
}

/// Adds the scores of the `registered` metrics to a `clip` from the cache.
MetricOutcome add_registered_scores(const ClipPair& pair, EvaluationOptions options,
                                    const std::vector<Metric>& registered, ClipResult& clip) {
  options.pictures = false;
  ScoredClip fresh = evaluate_clip(pair, options, registered);
  clip.scores.merge(fresh.result.scores);
  clip.per_frame.merge(fresh.result.per_frame);
  for (const std::string& note : fresh.result.notes) {
    if (std::ranges::count(clip.notes, note) > 0) continue;
    log::info("{}: {}", pair.name, clip.notes.emplace_back(note));
  }
  return fresh.outcome;
}

std::string cache_key(const ClipPair& pair, EvaluationOptions options, const std::string& weights) {
  for (const std::string& name : registered_metrics()) std::erase(options.metrics, name);
  const int matrix = shared_matrix(pair, stream_options(options));
  return clip_key(pair, options, weights) + pairing_key(pair) +
         (matrix == 0 ? "" : fmt::format("matrix {}\n", matrix));
}

ClipIdentity identify_clip(const std::filesystem::path& path,
                           const EvaluationOptions& options) try {
  if (path.empty()) return {};
  StreamOptions reading = stream_options(options);
  reading.frames = {.end_frame = 1};
  const std::optional<at::Tensor> frame = FrameStream(path, reading).next();
  if (!frame) return {};
  const at::Tensor bytes = to_bytes(*frame).contiguous();
  return {
      media::identify_input(path, options.frames).content(),
      Sha256().add({static_cast<const char*>(bytes.const_data_ptr()), bytes.nbytes()}).finish()};
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;
  return {};  // The scores do not need the LQ clip.
}

/// Keeps the first few warnings about clips, and logs them.
void report_warnings(std::vector<std::string>& warnings) {
  constexpr std::size_t max_shown = 10;
  if (warnings.size() > max_shown + 1) {
    warnings[max_shown] = fmt::format("{} more warnings about clips", warnings.size() - max_shown);
    warnings.resize(max_shown + 1);
  }
  for (const std::string& warning : warnings) log::warn("{}", warning);
}

// Scored anew or taken from an earlier run; what goes wrong is in its `error`.
ClipResult clip_result(const ClipPair& pair, const EvaluationOptions& options,
                       const std::vector<Metric>& metrics, const std::string& weights,
                       ClipStore& store, Evaluation& evaluation) {
  std::string problem = pair.problem;
  try {
    if (problem.empty()) {
      const std::string key = cache_key(pair, options, weights);
      auto kept = store.find(pair.name, key);
      if (!kept && !options.pictures) {
        EvaluationOptions with_pictures = options;
        with_pictures.pictures = true;
        kept = store.find(pair.name, cache_key(pair, with_pictures, weights));
        if (kept) kept->pictures = {};
      }
      const auto warn_later = std::back_inserter(evaluation.result.warnings);
      const std::vector<Metric> registered = registered_among(metrics);
      if (kept) {
        std::ranges::copy(check_pair(pair, options, *kept).warnings, warn_later);
        log::info("{}: already done{}", pair.name,
                  registered.empty() ? "" : ", except for your own metrics");
        if (!registered.empty()) {
          record_outcome(add_registered_scores(pair, options, registered, *kept), evaluation);
        }
        ++evaluation.reused;
        note_infinite_psnr(metrics, options.names, *kept);
        return *kept;
      }
      log::info("{}: {} against {}", pair.name, pair.output.string(),
                pair.reference.empty() ? "no reference" : pair.reference.string());
      auto [result, outcome, warnings] = evaluate_clip(pair, options, metrics);
      std::ranges::copy(warnings, warn_later);
      if (!outcome.is_failure()) store.save(cacheable_part(result, registered), key);
      record_outcome(outcome, evaluation);
      note_infinite_psnr(metrics, options.names, result);
      for (const auto& note : result.notes) log::info("{}: {}", pair.name, note);
      return result;
    }
  } catch (const RegisteredMetricError&) {
    throw;
  } catch (const Error& error) {
    if (error.code() == ExitCode::interrupted || error.code() == ExitCode::terminated) throw;
    problem = error.what();
  } catch (const std::filesystem::filesystem_error& error) {
    problem = error.what();
  } catch (const std::exception& error) {
    if (!is_out_of_memory(error)) throw;
    problem = classify_failure(error).reason;
    evaluation.failure = ExitCode::out_of_memory;
  }
  log::error("{}: {}", pair.name, problem);
  ClipResult failed;
  failed.name = pair.name;
  failed.output = pair.output;
  failed.reference = pair.reference;
  failed.error = problem;
  return failed;
}

/// Reads a few clips of a large set again for their images. Only PSNR runs, to find the worst
/// frame.
void add_pictures(const std::vector<ClipPair>& pairs, EvaluationOptions options, ClipStore& store,
                  Evaluation& evaluation) {
  std::erase_if(options.metrics, [](const std::string& name) { return !is_builtin_psnr(name); });
  std::vector<Metric> metrics;
  for (const auto& name : options.metrics) metrics.push_back(metric_named(name, options.protocol));
  const std::vector<std::size_t> chosen = clips_to_picture(evaluation.result, options);
  log::info("collecting the report's images of {} of {} clips", chosen.size(), pairs.size());
  Evaluation again;
  for (const std::size_t i : chosen) {
    evaluation.result.clips[i].pictures =
        clip_result(pairs[i], options, metrics, /*weights=*/"", store, again).pictures;
  }
  evaluation.failure = more_severe(evaluation.failure, again.failure);
}

std::string scores_line(const EvaluationResult& result, const ClipResult& clip) {
  std::vector<std::string> scores;
  for (const auto& column : result.metrics) {
    const auto score = clip.scores.find(column.key);
    if (score == clip.scores.end()) continue;
    scores.push_back(fmt::format("{} {:.{}f}", column.label, score->second, column.decimals));
  }
  return fmt::format("{}", fmt::join(scores, ", "));
}

}  // namespace

Evaluation evaluate(const std::vector<ClipPair>& pairs, const EvaluationOptions& options) {
  return evaluate(pairs, options, [] {});
}

Evaluation evaluate(const std::vector<ClipPair>& pairs, const EvaluationOptions& options,
                    const ClipDone& clip_done) {
  const c10::InferenceMode frozen;
  const FullFloat32 as_published(/*needed=*/true);
  Evaluation evaluation;
  auto& result = evaluation.result;
  result.method = utf8_name(options.method);
  result.protocol = options.protocol.name;
  result.settings = options.protocol;
  result.frames = options.frames;
  result.deviations = deviations(options.protocol);
  if (options.frames != media::FrameRange()) {
    result.deviations.push_back(fmt::format("frames {} only", frame_range_text(options.frames)));
  }
  if (!options.checked_weights) result.deviations.emplace_back("weight files not checked by hash");

  const bool references = std::any_of(pairs.begin(), pairs.end(),
                                      [](const auto& pair) { return !pair.reference.empty(); });
  WeightFolder weights(options.weights, options.checked_weights);
  IqaMetrics iqa(options);
  std::vector<Metric> metrics;
  EvaluationOptions used = options;
  used.metrics.clear();
  used.pictures = options.pictures && pairs.size() <= options.max_clips_with_pictures;
  std::vector<std::string> without_weights;
  bool lacks_weights = false;
  const bool dis_replaces_raft = std::ranges::count(options.metrics, kEwarpByDis) > 0;
  for (const std::string& name : options.metrics) {
    Metric metric = metric_named(name, options.protocol);
    const MetricOutcome outcome = load(metric, references, weights, iqa, options.device);
    record_outcome(outcome, evaluation);
    if (outcome.kind != MetricOutcome::Kind::done) {
      const std::string& problem = outcome.reason;
      const bool applies = references || !metric.needs_reference;
      const auto is_absent = [&](const auto& file) {
        return weights.absent().contains(file.entry);
      };
      result.missing.push_back({name, problem,
                                applies && outcome.kind == MetricOutcome::Kind::refused &&
                                    std::ranges::any_of(metric.files, is_absent)});
      if (name == "ewarp" && dis_replaces_raft) continue;
      lacks_weights = lacks_weights || (applies && outcome.kind == MetricOutcome::Kind::refused);
      if (result.missing.back().can_be_installed) {
        without_weights.push_back(name);
      } else {
        log::info("{}: not computed: {}", name, problem);
      }
      if (name.starts_with("ewarp") && options.warn_of_missing_weights) {
        log::info("{}: {}", name,
                  applies
                      ? "--flow dis needs no weights, but is not comparable with published values"
                      : "--metrics ewarp_evalcrafter, the paper's mode, needs no reference");
      }
      continue;
    }
    result.metrics.insert(result.metrics.end(), metric.columns.begin(), metric.columns.end());
    used.metrics.push_back(name);
    if (name == kEwarpByDis) result.settings.ewarp_dis = true;
    metrics.push_back(std::move(metric));
  }
  if (options.warn_of_missing_weights) {
    report_missing_weights(without_weights, std::ranges::count(used.metrics, kEwarpByDis) > 0,
                           weights);
  }
  if (metrics.empty()) {
    if (evaluation.failure != ExitCode::done) {
      throw Error(evaluation.failure, "none of the metrics could be loaded");
    }
    throw Error(ExitCode::unreadable_input,
                "none of the metrics can be computed: see oasis-eval --weights-help");
  }
  if (lacks_weights && options.requires_weights) {
    evaluation.failure = more_severe(evaluation.failure, ExitCode::failed);
  }
  for (const std::string& name : weights.unverified()) {
    result.deviations.push_back(name + " is not the published weight file");
  }
  result.versions = weights.hashes();
  if (!iqa.version().empty()) result.versions["pyiqa"] = iqa.version();
  const std::string hashes = fmt::format("weights {}", fmt::join(result.versions, " "));
  result.versions.insert(
      {{"oasis", version()}, {"torch", torch_version()}, {"opencv", CV_VERSION}});

  ClipStore store(options.clips);
  for (const auto& pair : pairs) {
    result.clips.push_back(clip_result(pair, used, metrics, hashes, store, evaluation));
    auto& clip = result.clips.back();
    clip.name = utf8_name(pair.name);
    clip.input = pair.input;
    if (clip.error.empty()) {
      clip.reference_identity = identify_clip(pair.reference, options);
      clip.input_identity = identify_clip(pair.input, options);
      log::info("[{}/{}] {}: {} frames: {}", result.clips.size(), pairs.size(), clip.name,
                clip.frames, scores_line(result, clip));
    }
    clip_done();
  }
  // This comes after the clips, so that a metric which adapts to its first input adapts to them.
  for (MetricInfo& column : result.metrics) {
    if (column.is_registered) column.fixed_value = value_on_fixed_pair(column.key);
  }
  if (options.pictures && !used.pictures) add_pictures(pairs, options, store, evaluation);
  report_warnings(result.warnings);
  compute_means(result, options.protocol.decimals);
  return evaluation;
}

}  // namespace oasis::eval
