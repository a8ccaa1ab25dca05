#include "eval/compare/figure_crops.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <regex>
#include <utility>

#include "core/files/input_identity.h"
#include "core/interrupt.h"
#include "core/short_list.h"
#include "eval/clip_evaluation.h"
#include "eval/frame_match.h"
#include "eval/frame_stream.h"
#include "eval/pair_check.h"
#include "eval/sets/set_upscaler.h"
#include "infer/run/fingerprint.h"
#include "media/result_mark.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/eval/clip_pairs.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

constexpr std::int64_t kProfileFrames = 128, kDefaultBox = 96;
constexpr const char* kGroundTruthLabel = "ground truth";

/// One clip of the figure, and how it lies on the ground truth.
struct FigureClip {
  std::string label;
  fs::path path;
  StreamOptions reading;
  Box area;  ///< Its frames are resized to this size, and have their top left corner here.
  std::map<std::int64_t, std::int64_t> frames = {};  ///< its frame for each of the ground truth
};

std::pair<const StudySet*, std::string> select_clip(const Study& study, const std::string& wanted) {
  std::vector<std::pair<const StudySet*, std::string>> found;
  std::vector<std::string> all, matching;
  for (const StudySet& set : study.sets) {
    for (const ClipResult& clip : set.methods.front().clips) {
      if (!clip.error.empty()) continue;
      all.push_back(study.sets.size() > 1 ? set.name + "/" + clip.name : clip.name);
      if (wanted.empty() || wanted == set.name + "/" + clip.name) return {&set, clip.name};
      if (wanted != clip.name) continue;
      found.emplace_back(&set, clip.name);
      matching.push_back(all.back());
    }
  }
  if (found.size() == 1) return found.front();
  throw Error(ExitCode::usage,
              fmt::format("--clip {}: {}; choose from {}", wanted,
                          found.empty() ? "no such clip was scored" : "several sets have this clip",
                          short_list(found.empty() ? all : matching, 20)));
}

/// Returns the clip's ground truth or LQ clip: the first that a method has recorded and that
/// exists, or else the partner of the first output in `given`. It is empty if it is not known.
fs::path locate_clip(const std::vector<const ClipResult*>& scored, fs::path ClipResult::*which,
                     const fs::path& given, const char* option) {
  fs::path recorded;
  for (const ClipResult* clip : scored) {
    if (fs::exists(clip->*which)) return clip->*which;
    if (recorded.empty()) recorded = clip->*which;
  }
  if (given.empty() && recorded.empty()) return {};
  for (const ClipPair& pair :
       given.empty() ? std::vector<ClipPair>() : pair_clips(scored[0]->output, given)) {
    if (pair.problem.empty()) return pair.reference;
  }
  throw Error(ExitCode::unreadable_input,
              given.empty()
                  ? fmt::format("--figure: {} is missing. Run this command in the folder "
                                "where the clip was scored, or pass {}",
                                recorded.string(), option)
                  : fmt::format("{} {} has no clip {}", option, given.string(), scored[0]->name));
}

Box whole_area(const fs::path& clip) {
  const FrameStream stream(clip, {});
  return {0, 0, stream.info().width, stream.info().height};
}

/// Describes `pair.output` as the evaluator pairs it with `pair.reference`.
FigureClip paired_clip(const std::string& label, const ClipPair& pair,
                       const StreamOptions& reading) {
  FigureClip clip{label, pair.output, reading, whole_area(pair.output)};
  const FrameMatch match = match_frames(pair, reading);
  for (std::int64_t i = 0; i < match.frames; ++i) {
    const std::int64_t in_order = reading.frames.first_frame + i;
    const bool is_in_order = match.output.empty();
    clip.frames[is_in_order ? in_order : match.reference[i]] =
        is_in_order ? in_order : match.output[i];
  }
  return clip;
}

/// Whether the mark of an upscaled clip shows that another model than that of `scores` wrote it.
/// Other programs' clips and those of early releases record no model.
bool is_of_other_model(const fs::path& clip, const EvaluationResult& scores) {
  const std::string mark = media::stored_fingerprint(clip);
  const auto differs = [](const std::string& a, const std::string& b) {
    return !a.empty() && !b.empty() && a != b;
  };
  auto versions = scores.versions;
  return !versions["model"].empty() &&
         (differs(infer::model_of_mark(mark), short_hash(versions["model"])) ||
          differs(infer::settings_of_mark(mark), versions["model_settings"]));
}

std::vector<FigureClip> list_figure_clips(const StudySet& set, const std::string& name,
                                          const FigureRequest& request) {
  std::vector<const ClipResult*> scored;
  for (std::size_t i = 0; i + (set.has_stored_bicubic ? 1 : 0) < set.methods.size(); ++i) {
    const EvaluationResult& method = set.methods[i];
    const auto clip = std::ranges::find(method.clips, name, &ClipResult::name);
    const bool is_scored = clip != method.clips.end() && clip->error.empty();
    if (!is_scored || !fs::exists(clip->output)) {
      throw Error(
          ExitCode::unreadable_input,
          fmt::format("--figure: {} has no upscaled clip {}{}. Upscale it again with "
                      "oasis-eval --model, or choose another --clip",
                      method.method, name, is_scored ? " at " + clip->output.string() : ""));
    }
    if (is_of_other_model(clip->output, method)) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("--figure: {} was replaced by another model's clip after {} was "
                              "scored. Run oasis-eval --model again, with another --output",
                              clip->output.string(), method.method));
    }
    scored.push_back(&*clip);
  }
  ClipPair pair;
  pair.reference = locate_clip(scored, &ClipResult::reference, request.reference, "--reference");
  pair.input = locate_clip(scored, &ClipResult::input, request.input, "--input");
  const Box truth = whole_area(pair.reference.empty() ? scored[0]->output : pair.reference);
  std::vector<FigureClip> clips;
  StreamOptions reading;  // ends up as that of the first method
  for (std::size_t i = scored.size(); i-- > 0;) {
    EvaluationOptions options;
    options.protocol = set.methods[i].settings;
    options.frames = set.methods[i].frames;
    options.checked = CheckedClips::none;
    pair.output = scored[i]->output;
    reading = stream_options(options);
    reading.pair_matrix = shared_matrix(pair, reading);
    FigureClip clip = paired_clip(set.methods[i].method, pair, reading);
    if (const int matrix = check_pair(pair, options, *scored[i]).output_matrix; matrix != 0) {
      clip.reading.pair_matrix = matrix;
    }
    if (options.protocol.align == Align::resize) clip.area = truth;
    if (options.protocol.centred) {
      clip.area.x = (truth.width - clip.area.width) / 2;
      clip.area.y = (truth.height - clip.area.height) / 2;
    }
    clips.insert(clips.begin(), std::move(clip));
  }
  if (std::ranges::count(clips, kBicubicMethod, &FigureClip::label) == 0 && !pair.input.empty()) {
    pair.output = pair.input;
    Box& area = clips.insert(clips.begin(), paired_clip(kBicubicMethod, pair, reading))->area;
    const auto [width, height] =
        plan_clip_sizes({area.width, area.height}, {truth.width, truth.height}, 4, true).output;
    area = {0, 0, width, height};
  } else if (pair.input.empty()) {
    log::info("the LQ clip is not known: pass --input to show bicubic in the figure");
  }
  if (!pair.reference.empty()) {
    FigureClip reference{kGroundTruthLabel, pair.reference, reading, truth};
    for (const auto& [frame, own] : clips.back().frames) reference.frames[frame] = frame;
    clips.push_back(std::move(reference));
  }
  return clips;
}

/// Returns the frames of the profile: those around `chosen` that all clips have. Sets `chosen` to
/// the middle frame if it is empty.
std::vector<std::int64_t> select_frames(const std::vector<FigureClip>& clips,
                                        std::optional<std::int64_t>& chosen) {
  std::vector<std::int64_t> common;
  for (const auto& entry : clips.front().frames) {
    const auto has = [&](const FigureClip& clip) { return clip.frames.contains(entry.first); };
    if (std::ranges::all_of(clips, has)) common.push_back(entry.first);
  }
  if (common.empty())
    throw Error(ExitCode::unreadable_input, "--figure: the methods share no frame");
  if (!chosen) chosen = common[common.size() / 2];
  const auto found = std::ranges::find(common, *chosen);
  if (found == common.end()) {
    throw Error(
        ExitCode::usage,
        fmt::format("--frame {}: not all methods have scored it; they share frames {} to {}",
                    *chosen, common.front(), common.back()));
  }
  const std::int64_t count = std::min<std::int64_t>(kProfileFrames, std::ssize(common));
  const auto first = common.begin() + std::clamp<std::int64_t>(found - common.begin() - count / 2,
                                                               0, std::ssize(common) - count);
  return {first, first + count};
}

Box select_box(const std::vector<FigureClip>& clips, const std::optional<Box>& wanted) {
  std::int64_t left = 0, top = 0, right = INT32_MAX, bottom = INT32_MAX;
  for (const FigureClip& clip : clips) {
    left = std::max(left, clip.area.x);
    top = std::max(top, clip.area.y);
    right = std::min(right, clip.area.x + clip.area.width);
    bottom = std::min(bottom, clip.area.y + clip.area.height);
  }
  const std::int64_t side = std::min({kDefaultBox, right - left, bottom - top});
  const Box box =
      wanted.value_or(Box{(left + right - side) / 2, (top + bottom - side) / 2, side, side});
  if (box.x >= left && box.y >= top && box.x + box.width <= right && box.y + box.height <= bottom)
    return box;
  throw Error(
      ExitCode::usage,
      fmt::format("--box {},{},{},{} reaches outside the frame: it must lie within {},{},{},{}",
                  box.x, box.y, box.width, box.height, left, top, right - left, bottom - top));
}

}  // namespace

Box parse_box(const std::string& text) {
  static const std::regex form(R"((\d{1,8}),(\d{1,8}),([1-9]\d{0,7}),([1-9]\d{0,7}))");
  std::smatch found;
  if (!std::regex_match(text, found, form)) {
    throw Error(
        ExitCode::usage,
        fmt::format("--box {}: expected X,Y,WIDTH,HEIGHT in pixels, such as 320,180,96,96", text));
  }
  return {std::stoll(found[1]), std::stoll(found[2]), std::stoll(found[3]), std::stoll(found[4])};
}

FigureCrops read_figure_crops(const Study& study, const FigureRequest& request) {
  const auto [set, name] = select_clip(study, request.clip);
  for (const std::string& method : study.methods) {
    if (std::ranges::count(set->methods, method, &EvaluationResult::method) > 0) continue;
    throw Error(
        ExitCode::unreadable_input,
        fmt::format("--figure: {} has no clips of the set {}: choose another --clip SET/NAME",
                    method, set->name));
  }
  std::vector<FigureClip> clips = list_figure_clips(*set, name, request);
  std::optional<std::int64_t> chosen = request.frame;
  const std::vector<std::int64_t> frames = select_frames(clips, chosen);
  FigureCrops crops{study.sets.size() > 1 ? set->name + "/" + name : name,
                    chosen.value_or(0),
                    select_box(clips, request.box),
                    {},
                    {}};
  const Box& box = crops.box;
  for (FigureClip& clip : clips) {
    clip.reading.frames = {};
    for (const std::int64_t frame : frames) clip.reading.places.push_back(clip.frames.at(frame));
    FrameStream stream(clip.path, clip.reading);
    FigureCrops::Panel& panel = crops.panels.emplace_back(FigureCrops::Panel{clip.label, {}, {}});
    std::vector<at::Tensor> rows;
    for (const std::int64_t frame : frames) {
      throw_if_interrupted();
      at::Tensor image = stream.next().value_or(at::Tensor());
      if (!image.defined())
        throw Error(ExitCode::unreadable_input, clip.path.string() + " is truncated");
      if (image.size(1) != clip.area.height || image.size(2) != clip.area.width) {
        image = resize_frame(image, clip.area.height, clip.area.width);
      }
      const at::Tensor crop = image.narrow(1, box.y - clip.area.y, box.height)
                                  .narrow(2, box.x - clip.area.x, box.width);
      rows.push_back(crop.select(1, box.height / 2).clone());
      if (frame != crops.frame) continue;
      panel.crop = crop.clone();
      if (clip.label == kGroundTruthLabel || clip.label == set->methods.front().method)
        crops.whole = image;
    }
    panel.profile = at::stack(rows, 1);
  }
  return crops;
}

}  // namespace oasis::eval
