#include "eval/sets/set_upscaler.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <utility>

#include "core/files/input_identity.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "eval/clip_evaluation.h"
#include "eval/frame_stream.h"
#include "infer/output_frame.h"
#include "infer/run/upscale_run.h"
#include "media/file_kind.h"
#include "media/result_mark.h"
#include "model/full_size_model.h"
#include "model/user_code.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/infer/upscaler.h"
#include "oasis/media/video_writer.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;
using infer::Size;

constexpr std::int64_t kWholeClip = media::FrameRange().end_frame;
/// In the mark of an output that ends early, this and its length follow the options.
constexpr std::string_view kCutAt = "-first-";

/// Ends a run whose requested frames are finished.
struct RangeFinished : std::exception {};

Size scaled_by(Size size, std::int64_t factor) {
  return {size.width * factor, size.height * factor};
}

std::int64_t largest_difference(Size a, Size b) {
  return std::max(std::abs(a.width - b.width), std::abs(a.height - b.height));
}

Size frame_size_of(const fs::path& clip, const StreamOptions& reading) {
  const FrameStream stream(clip, reading);
  return {stream.info().width, stream.info().height};
}

/// Describes an output that is stored as it is scored: RGB, without a conversion to Y'CbCr.
media::VideoInfo lossless_format(const media::VideoInfo& source) {
  media::VideoInfo info;
  info.width = source.width;
  info.height = source.height;
  info.bit_depth = source.bit_depth <= 8 ? 8 : 16;
  info.layout = media::PixelLayout::rgb;
  info.color.matrix = 0;
  info.color.full_range = true;
  info.sample_aspect = source.sample_aspect;
  if (source.frame_rate.num > 0) info.frame_rate = source.frame_rate;
  info.time_base = {info.frame_rate.den, info.frame_rate.num};
  return info;
}

/// Returns the summary's note on how the model's input or output is resized; empty if neither is.
std::string resampling_note(const ClipSizes& sizes, std::int64_t scale) {
  if (sizes.network != sizes.lq) {
    return fmt::format(
        "LQ has the size of GT, and this model cannot take full-size input, so the input was "
        "downscaled by {} (antialiased bicubic)",
        scale);
  }
  if (sizes.output == scaled_by(sizes.lq, scale)) return {};
  if (sizes.output == sizes.lq) return "LQ has the size of GT, so the model ran at scale 1";
  return fmt::format("the set is x{}, so the output of the x{} model is resized (bicubic)",
                     sizes.output.width / sizes.lq.width, scale);
}

/// Returns how many frames of `work` the file at `output` holds: 0, a count, or `kWholeClip`.
/// Throws if it is not an unmodified output of oasis-eval, because such a file must not be
/// replaced.
std::int64_t finished_frames(const fs::path& output, infer::Fingerprint work,
                             const infer::ModelRecord& model) {
  if (!fs::exists(fs::symlink_status(output))) return 0;
  const std::string found = fs::is_symlink(output) ? "" : media::stored_fingerprint(output);
  if (found.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} exists and is not an unmodified output of oasis-eval; delete it, "
                            "or choose another --output",
                            output.string()));
  }
  std::int64_t frames = kWholeClip;
  if (const std::size_t cut = found.find(kCutAt); cut != std::string::npos) {
    frames = std::strtoll(&found[cut + kCutAt.size()], nullptr, 10);
    work.options += fmt::format("{}{}", kCutAt, frames);
  }
  if (!work.matches(found) ||
      !model.settings.accepts(infer::settings_of_mark(found), "pass --fresh")) {
    log::info("{} is from another input, model or settings; replacing it", output.string());
    return 0;
  }
  if ((model.program.empty() || model.program == infer::program_of_mark(found)) &&
      model::match_adapter(infer::adapter_of_mark(found), model.adapter) ==
          model::AdapterMatch::same) {
    return frames;
  }
  static std::atomic_bool said = false;
  if (!said.exchange(true)) {
    log::info(
        "the model runs this program's code, which may have changed since the clips were upscaled: "
        "upscaling and scoring them again");
  }
  return 0;
}

}  // namespace

ClipSizes plan_clip_sizes(Size lq, Size gt, std::int64_t scale, bool takes_full_size) {
  const std::int64_t nearest = std::max<std::int64_t>(1, (gt.width + lq.width / 2) / lq.width);
  const bool fits =
      gt != Size{} && largest_difference(scaled_by(lq, nearest), gt) <= kMaxProtocolCrop;
  const std::int64_t factor = fits ? nearest : scale;
  const bool downscales = factor == 1 && !takes_full_size;
  return {lq, downscales ? infer::divided_up(lq, scale) : lq, scaled_by(lq, factor)};
}

SetUpscaler::SetUpscaler(ModelSettings settings, EvaluationOptions evaluation)
    : model_(std::move(settings)), evaluation_(std::move(evaluation)) {
  const model::LoadOptions& loading = model_.loading;
  const auto folders = infer::find_models(model_.name);
  const infer::SceneSettings& scene = model_.scene;
  identity_.adapter = model::summarise_adapter(folders, loading.device);
  adapter_cost_ = count_stored_adapter(folders.front(), loading.device);
  models_ = infer::open_models(folders, loading);
  inspect_models();
  identity_.settings = catalogue::SettingsHash(folders);
  identity_.program = model::user_code_hash(folders);
  identity_.text = fmt::format("{}; {}, color-fix {}, chunk {}, overlap {}, tile {}x{}",
                               infer::model_identity(folders), precision_name(loading.precision),
                               scene.color_fix.empty() ? "auto" : scene.color_fix, scene.chunk,
                               scene.overlap, model_.tile.width, model_.tile.height);
  if (loading.direct_convolution) identity_.text += ", decoder-conv direct";
  // Releases up to 0.15.0 deflickered the output of these models, so it must not be reused.
  const auto was_deflickered = [](const auto& model) {
    return model->rules().frames_alone && !model->rules().per_pixel_local;
  };
  if (std::ranges::any_of(models_, was_deflickered)) identity_.text += ", no stabiliser";
  if (folders.size() == 1) step_ = folders.front().card.origin.step;
  log::info("upscaling with {} on {}", infer::describe(models_, folders),
            infer::device_names(loading));
}

SetUpscaler::SetUpscaler(std::unique_ptr<model::ClipModel> model, ModelSettings settings,
                         EvaluationOptions evaluation)
    : model_(std::move(settings)), evaluation_(std::move(evaluation)) {
  models_.push_back(std::move(model));
  inspect_models();
  identity_.text = evaluation_.method;
}

MethodCost SetUpscaler::count_cost() const {
  MethodCost cost = count_base_cost(models_);
  add_adapter_cost(adapter_cost_, cost);
  return cost;
}

void SetUpscaler::inspect_models() {
  scale_ = infer::UpscaleRun(models_, model_).scenes().scale();
  if (auto restorer = models_.size() == 1 ? model::at_full_size(*models_.front()) : nullptr) {
    full_size_.push_back(std::move(restorer));
  }
}

infer::UpscaleRun SetUpscaler::make_run(const ClipSizes& sizes, const media::VideoInfo& lq,
                                        bool quiet) const {
  infer::UpscaleRequest request = model_;
  request.scene.ahead = true;
  request.scene.stabilise = false;  // The scores are those of the network's own frames.
  request.frames.output = sizes.output;
  const bool full_size = runs_at_full_size(sizes);
  if (full_size) request.scene.tiles.overlap *= scale_;  // the overlap is in input pixels
  return {full_size ? full_size_ : models_,
          request,
          {.frame = sizes.network,
           .frames = infer::frame_limit(lq, {}),
           .quiet = quiet,
           .fixed_budget = model_.budget}};
}

ClipPlan SetUpscaler::plan(const ClipPair& clip) const {
  const ClipSizes sizes = sizes_of(clip);
  const media::VideoInfo lq = FrameStream(clip.input, {}).info();
  // A header's count may be absent or wrong, so only counted frames refuse a clip.
  const std::int64_t stated = lq.frame_count > evaluation_.frames.first_frame
                                  ? lq.frame_count
                                  : count_frames(clip.input, {});
  if (stated <= evaluation_.frames.first_frame) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} has no frames in the range of {}", clip.input.string(),
                            evaluation_.names.frames));
  }
  const std::int64_t frame = sizes.output.width * sizes.output.height * (lq.bit_depth > 8 ? 6 : 3);
  return {make_run(sizes, lq, /*quiet=*/true).plan().value_or(infer::MemoryPlan()), sizes.output,
          frame * std::min(stated, evaluation_.frames.end_frame)};
}

UpscaledSet SetUpscaler::upscale(const TestSet& set, const fs::path& folder, bool resume,
                                 const ClipDone& clip_done) const {
  UpscaledSet done{set.clips, {}};
  done.timings.resize(set.clips.size());
  std::size_t number = 0;
  for (ClipPair& clip : done.pairs) {
    ++number;
    if (!clip.problem.empty()) continue;
    throw_if_interrupted();
    clip.output = output_path(clip, folder);
    try {
      const ClipSizes sizes = sizes_of(clip);
      const infer::Fingerprint work = fingerprint_of(clip, sizes);
      const std::int64_t finished =
          finished_frames(clip.output, work, resume ? identity_ : infer::ModelRecord());
      const std::int64_t end = std::max(finished, evaluation_.frames.end_frame);
      const bool kept = resume && finished == end;
      log::info("{} [{}/{}] {}: {}", set.name, number, done.pairs.size(), clip.name,
                kept ? "already upscaled"
                     : fmt::format("{}x{} -> {}x{}", sizes.lq.width, sizes.lq.height,
                                   sizes.output.width, sizes.output.height));
      if (!kept) done.timings[number - 1] = write_clip(clip, sizes, work, end);
      done.downscaled |= sizes.network != sizes.lq;
      const std::string note = resampling_note(sizes, scale_);
      if (!note.empty() && std::ranges::find(done.notes, note) == done.notes.end()) {
        done.notes.push_back(note);
      }
    } catch (const Error& error) {
      if (error.code() != ExitCode::unreadable_input) throw;
      clip.problem = error.what();
    }
    clip_done();
  }
  return done;
}

ClipSizes SetUpscaler::sizes_of(const ClipPair& clip) const {
  const StreamOptions reading = stream_options(evaluation_);
  const Size lq = frame_size_of(clip.input, reading);
  const Size gt = clip.reference.empty() ? Size{} : frame_size_of(clip.reference, reading);
  const ClipSizes sizes = plan_clip_sizes(lq, gt, scale_, !full_size_.empty());
  // Check the sizes now, so that no time is spent upscaling a clip that cannot be scored.
  if (gt != Size{} && !can_align(evaluation_.protocol, largest_difference(sizes.output, gt))) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} is {}x{} and its ground truth {} is {}x{}, which is not a multiple "
                            "of that; {} to score it anyway",
                            clip.input.string(), lq.width, lq.height, clip.reference.string(),
                            gt.width, gt.height, evaluation_.names.resize));
  }
  return sizes;
}

bool SetUpscaler::runs_at_full_size(const ClipSizes& sizes) const {
  return !full_size_.empty() && sizes.output == sizes.lq;
}

infer::Fingerprint SetUpscaler::fingerprint_of(const ClipPair& clip, const ClipSizes& sizes) const {
  // Releases up to 0.10.0 cut the input at the end of the range, which they recorded here.
  std::string facts = fmt::format("{}x{} {} {}", sizes.output.width, sizes.output.height,
                                  stream_options(evaluation_).take_bt601, kWholeClip);
  if (const int matrix = shared_matrix(clip, stream_options(evaluation_)); matrix != 0) {
    facts += fmt::format(" matrix {}", matrix);
  }
  // Releases up to 0.3.0 downscaled such input, so their outputs must not be reused.
  if (runs_at_full_size(sizes)) facts += " full size";
  const InputIdentity input(clip.input, media::is_image_file);
  const std::string version1 =
      fmt::format("0.1.0\n{}\n{}\n{}", identity_.text, input.stamp(), facts);
  return {.input = input,
          .name = fs::absolute(clip.input),
          .options = short_hash(facts),
          .request = short_hash(identity_.text),
          .version1 = fmt::format("{:016x}", hash_text(version1))};
}

ClipTiming SetUpscaler::write_clip(const ClipPair& clip, const ClipSizes& sizes,
                                   infer::Fingerprint work, std::int64_t end) const {
  StreamOptions reading = stream_options(evaluation_);
  reading.frames = {};
  if (end != kWholeClip && count_frames(clip.input, {{end, end + 1}, reading.threads}) == 0) {
    end = kWholeClip;
  }
  if (end != kWholeClip) work.options += fmt::format("{}{}", kCutAt, end);
  reading.pair_matrix = shared_matrix(clip, reading);
  FrameStream lq(clip.input, reading);
  media::WriterOptions writing;
  writing.codec = "ffv1";
  writing.overwrite = true;
  writing.mark = work.mark(identity_);
  fs::create_directories(clip.output.parent_path());
  const auto writer = media::VideoWriter::create(clip.output, writing, lossless_format(lq.info()),
                                                 static_cast<int>(sizes.output.width),
                                                 static_cast<int>(sizes.output.height));
  infer::UpscaleRun run = make_run(sizes, lq.info(), /*quiet=*/false);
  Progress progress("upscaling", "frames", std::min(lq.info().frame_count, end));
  std::int64_t frames = 0;
  const auto read = [&](media::Frame& frame) {
    const auto next = lq.next();
    if (!next) return false;
    const at::Tensor input = infer::resize_frames(to_unit_range(*next).unsqueeze(1), sizes.network);
    frame.resize(static_cast<int>(sizes.network.width), static_cast<int>(sizes.network.height));
    at::from_blob(frame.rgb.data(), input.sizes()).copy_(input).clamp_(0, 1);
    frame.pts = frames++;
    frame.duration = 1;
    return true;
  };
  std::int64_t written = 0;
  const auto write = [&](const media::Frame& frame) {
    if (written == end) return;
    writer->write(frame);
    ++written;
  };
  // A run that ends early has computed frames that it never delivers, so it is not timed.
  infer::UpscaleReport report;
  try {
    report = run.run(media::rgb_source(read), media::rgb_sink(write), [&](std::int64_t done) {
      progress.update(std::min(done, end));
      if (done >= end) throw RangeFinished();
    });
  } catch (const RangeFinished&) {
    // The run still writes its queued frames, but reports only its first exception.
    if (written < end && pending_signal() == 0) {
      throw Error(
          fmt::format("cannot write frame {} of {}: check the free disk space, or omit "
                      "{} to see the cause",
                      written, clip.output.string(), evaluation_.names.frames));
    }
  }
  throw_if_interrupted();
  if (frames == 0) {
    throw Error(ExitCode::unreadable_input, fmt::format("{} has no frames", clip.input.string()));
  }
  writer->finish();
  progress.finish();
  return {report.times.model, report.frames, describe_timed_device(models_.front()->device()),
          precision_name(model_.loading.precision)};
}

}  // namespace oasis::eval
