#include "jobs/plan/job_plan.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "core/precision.h"
#include "infer/hdr_look.h"
#include "infer/resources.h"
#include "jobs/device_list.h"
#include "jobs/frame_format.h"
#include "jobs/model_choice/typical_frame.h"
#include "jobs/plan/default_precision.h"
#include "jobs/plan/encoder_threads.h"
#include "jobs/plan/pattern_trial.h"
#include "jobs/plan/plan_fields.h"
#include "jobs/resume/journal.h"
#include "jobs/resume/older_journals.h"
#include "media/decode/copied_range.h"
#include "media/decode/prevailing_aspect.h"
#include "media/decode/stream_reader.h"
#include "media/encode/output_codec.h"
#include "media/encode/size_limits.h"
#include "media/file_kind.h"
#include "media/image/photo_folder.h"
#include "media/image/unrelated_images.h"
#include "model/family.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace {

std::string given_or(const std::string& given, const std::string& otherwise) {
  return given.empty() ? otherwise : given;
}

media::ReaderOptions requested_reading(const FileOptions& options) {
  media::ReaderOptions reading = options.reading;
  const bool writes_png = media::names_images(options.output) &&
                          !media::is_jpeg_name(options.output) && options.writing.codec != "exr";
  reading.transparency = writes_png ? media::Transparency::keep : media::Transparency::on_black;
  return reading;
}

EarlierChoices earlier_choices(const FileOptions& options) {
  const std::filesystem::path folder = Journal::folder_of(options.output);
  const bool resumes = options.resume && Journal::is_in(folder);
  const Journal::Record record = resumes ? Journal::read(folder) : Journal::Record();
  EarlierChoices choices = resumes ? adopt_choices(record) : EarlierChoices();
  choices.reading = requested_reading(options);
  choices.reading.scans_alpha &= !choices.unused_alpha;
  if (resumes) fit_older_parts(options, record, choices);
  return choices;
}

/// Resolves the devices, precision and model options. Also turns TF32 off for fp32.
model::LoadOptions resolve_loading(const FileOptions& options, const EarlierChoices& earlier) {
  const auto devices = options.devices.empty()
                           ? std::vector{parse_device(given_or(options.device, earlier.device))}
                           : parse_device_list(options.devices, devices_here());
  const std::string precision = given_or(options.precision, earlier.precision);
  set_tf32_for(precision);
  return {devices.front(),
          precision_from(precision, devices.front()),
          options.model_options,
          {devices.begin() + 1, devices.end()},
          given_or(options.decoder_conv, earlier.decoder_conv) == "direct",
          options.allow_edited_adapter};
}

/// Resolves the reader's options. Also sets the number of threads for tensor operations.
media::ReaderOptions resolve_reading(const FileOptions& options, const EarlierChoices& earlier,
                                     const model::LoadOptions& loading) {
  const bool network = !model::family_without_files(name_or(options.model, earlier.model));
  const auto shares = infer::share_threads(options.threads, network, infer::devices_of(loading));
  set_threads(shares.model);
  media::ReaderOptions reading = earlier.reading;
  reading.threads = shares.reader;
  return reading;
}

void add_warning(JobPlan& plan, const std::string& text) {
  if (text.empty()) return;
  log::warn("{}", text);
  plan.warnings.push_back(text);
}

/// Logs the size of an output above 4K, and warns if players may not decode it.
void announce_size(const std::string& output, JobPlan& plan) {
  const int width = static_cast<int>(plan.frames.output.width);
  const int height = static_cast<int>(plan.frames.output.height);
  if (std::max(width, height) <= media::kLargestH264Side) return;
  const std::string& codec = plan.writing.codec;
  log::info("{} will be {}x{} ({}), larger than 4K; --fit 3840x2160 gives a 4K output", output,
            width, height, codec);
  const std::string warning = media::playback_warning(codec, width, height, plan.source.frame_rate);
  if (!warning.empty()) add_warning(plan, output + ": " + warning);
}

void resolve_aspect(const FileOptions& options, JobPlan& plan) {
  const auto [aspect, warning] =
      media::prevailing_aspect(options.input, plan.reading, options.range);
  if (aspect.num > 0) plan.reading.display_aspect = aspect;
  add_warning(plan, warning);
}

/// Returns the input's images if a folder output keeps their names, because numbering them anew
/// would close the gaps.
std::vector<std::filesystem::path> images_with_kept_names(const FileOptions& options,
                                                          const media::VideoInfo& source) {
  if (!source.image_folder || !media::names_picture_folder(options.output)) return {};
  std::vector<std::filesystem::path> images = media::pictures_in(options.input);
  if (!media::are_numbered_with_gaps(images)) images.clear();
  return images;
}

/// Returns the output's codec. Throws if the output cannot be written at this size.
std::string resolve_codec(const FileOptions& options, const EarlierChoices& earlier,
                          const media::VideoInfo& source, Size size) {
  std::string codec = media::output_codec(
      options.output, options.writing, output_info(source, size, options.frames.to_sdr),
      static_cast<int>(size.width), static_cast<int>(size.height));
  if (!options.writing.codec.empty() || !earlier.exist) return codec;
  return given_or(earlier.codec, codec == "hevc" && !earlier.large_hevc ? "h264" : codec);
}

/// Returns the name of the model to use. The fields of `plan` that do not depend on the model must
/// already be resolved.
std::string resolve_model(const FileOptions& options, const EarlierChoices& earlier,
                          const JobPlan& plan, const media::RangedReader& range,
                          SharedRun& shared) {
  const Size source{plan.source.width, plan.source.height};
  const auto output = requested_output(source, options.size, plan.source.sample_aspect.value());
  if (!earlier.model.empty() && name_or(options.model, "").empty() &&
      !is_distilled(options.model)) {
    // The rest of a batch takes the journal's model only if the request is still the same.
    if (earlier.request.empty() || earlier.request == shared.work.request) {
      shared.chosen_models.try_emplace(prefers_x2(source, output), earlier.model);
    } else {
      log::info("{} keeps {}, the model that it began with", options.output.string(),
                earlier.model);
      shared.work.request = earlier.request;
    }
    return earlier.model;
  }
  const auto sample = [&] {
    return infer::as_ordinary(typical_frame(options.input, range.first(), plan.reading),
                              plan.source.color);
  };
  const auto distillation = [&] {
    DistillationJob job = distillation_job(options);
    job.reading = plan.reading;
    job.loading = plan.loading;
    job.writing.threads = plan.writing.threads;
    job.deadline = shared.deadline;
    job.fingerprint.input = shared.work.input;
    return job;
  };
  return shared.model_for(
      options, {plan.loading, source, output, range.expected_frames(), sample, distillation});
}

/// Whether the input is a folder of unrelated images, such as numbered pages, which must not be
/// blended like the frames of a video.
bool has_separate_frames(const FileOptions& options, const EarlierChoices& earlier,
                         const media::VideoInfo& source) {
  if (!source.image_folder || options.photos || !media::names_picture_folder(options.output)) {
    return false;
  }
  return earlier.exist ? earlier.separate_frames
                       : media::are_unrelated(media::pictures_in(options.input));
}

/// Chooses the chunk length and tiles, or adopts those of `earlier` if they fit in memory. Throws
/// if nothing fits.
std::unique_ptr<infer::UpscaleRun> plan_run(const FileOptions& options,
                                            const EarlierChoices& earlier, const JobPlan& plan,
                                            const infer::Models& models,
                                            const infer::UpscaleRequest& request) {
  // `--join` never runs the model, so it needs no memory plan.
  if (options.video_shard.join) return std::make_unique<infer::UpscaleRun>(models, request);
  const Size output = request.frames.output;
  const auto layout = media::output_yuv_layout(
      options.output, plan.writing, output_info(plan.source, output, request.frames.to_sdr),
      static_cast<int>(output.width), static_cast<int>(output.height));
  return std::make_unique<infer::UpscaleRun>(
      models, request,
      infer::PlanRequest{
          .frame = plan.network_input,
          .frames = infer::frame_limit(plan.source, options.range, !options.reading.filter.empty()),
          .recorded = earlier.memory_plan,
          .yuv_bytes = layout ? layout->bytes() : 0});
}

}  // namespace

media::NativeSource PlannedVideo::frames() const {
  const auto resized = [this](media::Frame& frame) {
    if (!range->next(frame)) return false;
    resize_frame(frame, plan.network_input, plan.source.color);
    return true;
  };
  const bool keeps_size = plan.network_input == Size{plan.source.width, plan.source.height};
  auto source = keeps_size ? media::native_source(*reader, *range) : media::rgb_source(resized);
  if (plan.excerpt_frames == 0) return source;
  return media::hold_last_frame(std::move(source), *reader, plan.excerpt_frames);
}

PlannedVideo plan_video(const FileOptions& options, const media::WriterOptions& claimed,
                        SharedRun& shared) {
  const EarlierChoices earlier = earlier_choices(options);
  JobPlan plan;
  add_warning(plan, earlier.warning);
  plan.loading = resolve_loading(options, earlier);
  plan.reading = resolve_reading(options, earlier, plan.loading);
  plan.writing = claimed;
  plan.writing.threads = resolve_encoder_threads(options.encoder_threads, earlier.encoder_threads,
                                                 plan.loading.device);
  media::survey_excerpt(options.input, plan.reading, options.range);
  if (earlier.surveys_aspect) resolve_aspect(options, plan);
  auto reader = media::VideoReader::open(options.input, plan.reading);
  plan.source = reader->info();
  if (plan.source.image_folder && !earlier.image_aspect) plan.source.sample_aspect = {1, 1};
  auto* const stream = dynamic_cast<media::StreamReader*>(reader.get());
  const bool holds_audio =
      !media::names_images(options.output) && !media::names_y4m(options.output);
  if (stream != nullptr && holds_audio) stream->refuse_piped_audio();
  if (earlier.image_names) plan.writing.named_like = images_with_kept_names(options, plan.source);
  auto range = std::make_unique<media::RangedReader>(*reader, options.range, earlier.start);

  // A mistake in the output's options is reported before any download or training.
  const Size source{plan.source.width, plan.source.height};
  resolve_codec(options, earlier, plan.source,
                output_size(source, options.size, 1, plan.source.sample_aspect.value()));
  plan.model = resolve_model(options, earlier, plan, *range, shared);
  // A distilled network has learnt the denoising of its teacher.
  std::optional<double> denoise = options.denoise;
  if (is_distilled(options.model) && !infer::takes_denoise(plan.model)) denoise.reset();
  if (options.precision.empty() && !earlier.exist) {
    plan.loading.precision = default_precision(plan.model, denoise, plan.loading.device);
  }
  auto models = shared.models.open(plan.model, plan.loading, denoise);
  plan.model_identity = shared.models.identity();
  plan.model_steps = shared.models.steps();
  plan.request = shared.work.request;
  if (!shared.work.options.empty()) plan.writing.mark = shared.work.mark(plan.model_identity);
  const std::int64_t scale = models->back()->scale();

  const Size output = output_size(source, options.size, scale, plan.source.sample_aspect.value());
  plan.network_input = network_input(source, output, options.size, scale);

  infer::UpscaleRequest request = options;
  request.scene.parts = claimed.parts;
  request.scene.ahead = true;
  request.frames.color = plan.source.color;
  request.frames.output = output;
  request.frames.separate_frames = has_separate_frames(options, earlier, plan.source);
  request.frames.source_colors &= earlier.source_colors && request.scene.color_fix.empty();
  plan.color_correction = request.frames.source_colors ? kSourceColors : request.scene.color_fix;

  plan.writing.codec = resolve_codec(options, earlier, plan.source, output);
  if (plan.writing.crf >= 0 && !media::has_crf(plan.writing.codec)) {
    add_warning(plan, "--crf has no effect on the codec " + plan.writing.codec);
  }
  plan.writing.range =
      holds_audio ? media::copied_range(options.input, options.range, *range) : range->pts_range();
  if (plan.writing.range && plan.writing.range->end == media::kUntilLastFrame &&
      options.range.first_second == 0) {
    plan.excerpt_frames = options.range.end_frame - options.range.first_frame;
  }
  auto run = plan_run(options, earlier, plan, *models, request);
  if (run->plan() && !earlier.exist) try_defined_patterns(*models, *run->plan());
  plan.scene = run->scene();
  plan.frames = run->frames();
  plan.memory_plan = run->plan() ? run->plan()->record() : earlier.memory_plan;
  announce_size(options.output, plan);
  return {std::move(plan), std::move(reader), std::move(range), std::move(models), std::move(run)};
}

model::LoadOptions loading_of(const FileOptions& options) { return resolve_loading(options, {}); }

std::string SharedRun::model_for(const FileOptions& options, ModelTask task) {
  const bool x2 = prefers_x2(task.source, task.output);
  if (chosen_models.contains(x2)) return chosen_models[x2];
  task.frames = std::llround(static_cast<double>(task.frames) * files);
  const auto [name, reason, other] = select_model(options, task);
  if (!reason.empty())
    log::info("model: {} ({}){}{}", name, reason, other.empty() ? "" : "; ", other);
  return chosen_models[x2] = name;
}

std::string model_for_video(const FileOptions& options, SharedRun& shared) {
  JobPlan plan;
  plan.loading = loading_of(options);
  plan.reading = options.reading;
  plan.reading.quiet = true;
  const auto reader = media::VideoReader::open(options.input, plan.reading);
  plan.source = reader->info();
  return resolve_model(options, {}, plan, media::RangedReader(*reader, options.range), shared);
}

DistillationJob distillation_job(const FileOptions& options) {
  return {.input = options.input,
          .output = options.output,
          .reading = options.reading,
          .range = options.range,
          .size = options.size,
          .loading = loading_of(options),
          .denoise = options.denoise,
          .request = options,
          .writing = options.writing,
          .resume = options.resume,
          .deadline = {options.within},
          .fingerprint = fingerprint_of({options, options.input, ""}, Product::student)};
}

}  // namespace oasis::jobs
