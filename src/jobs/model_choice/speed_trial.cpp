#include "jobs/model_choice/speed_trial.h"

#include <ATen/ops/rand.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <filesystem>
#include <iterator>
#include <utility>
#include <vector>

#include "core/clock.h"
#include "core/files/staged_folder.h"
#include "infer/run/upscale_run.h"
#include "infer/scene_driver.h"
#include "jobs/frame_format.h"
#include "media/decode/spread_frames.h"
#include "media/file_kind.h"

namespace oasis::jobs {
namespace {

double pixels_of(Size size) {
  return static_cast<double>(size.width) * static_cast<double>(size.height);
}

/// Returns the seconds for upscaling one scene of noise, including the wait for the device.
double time_noise_scene(infer::SceneModel& scenes, Size size, std::int64_t frames) {
  const at::Tensor noise = at::rand({frames, 3, size.height, size.width}).to(scenes.device());
  const auto start = std::chrono::steady_clock::now();
  const auto results = infer::upscale_scene(scenes, noise.unbind(0), scenes.device());
  results.back().select(0, 0).select(0, 0).cpu();  // synchronises with the GPU
  return seconds_since(start);
}

/// Returns about 1% of a video's frames (at most 36), as clips from three positions.
std::vector<media::Frame> excerpts_of(const DistillationJob& job, media::VideoReader& reader,
                                      std::int64_t frames) {
  const int length = static_cast<int>(std::clamp<std::int64_t>(frames / 300, 2, 12));
  std::vector<media::Frame> all;
  for (auto& clip : media::spread_clips(job.input, 3, length, job.reading)) {
    std::move(clip.begin(), clip.end(), std::back_inserter(all));
  }
  if (all.empty()) all.push_back(media::RangedReader(reader, {}).first());
  std::int64_t pts = 0;
  for (media::Frame& frame : all) {
    frame.pts = pts;
    const double period = 1 / (reader.info().frame_rate.value() * reader.info().time_base.value());
    frame.duration = std::isfinite(period) ? std::max<std::int64_t>(1, std::llround(period)) : 1;
    pts += frame.duration;
  }
  return all;
}

}  // namespace

Size trial_size(c10::Device device, Size frame) {
  constexpr std::int64_t cpu_side = 96;
  constexpr double gpu_pixels = 1 << 21;
  if (device.is_cpu()) return {std::min(frame.width, cpu_side), std::min(frame.height, cpu_side)};
  const double factor = std::min(1.0, std::sqrt(gpu_pixels / pixels_of(frame)));
  const auto side = [factor](std::int64_t whole) {
    return std::max<std::int64_t>(1, std::llround(factor * static_cast<double>(whole)));
  };
  return {side(frame.width), side(frame.height)};
}

double seconds_per_frame(infer::SceneModel& scenes, Size frame, Size trial, std::int64_t frames) {
  constexpr double brief = 0.25, lengthy = 10;  // seconds
  const c10::InferenceMode no_gradients;
  double seconds = time_noise_scene(scenes, trial, frames);
  // With a fast network the stabiliser's time matters, and it only runs from the second frame on.
  if (seconds < brief) frames = std::max<std::int64_t>(frames, 5);
  // The first run includes preparing the weights, so time a second one unless the first was long.
  if (seconds < lengthy) seconds = time_noise_scene(scenes, trial, frames);
  return seconds / static_cast<double>(frames) * pixels_of(frame) / pixels_of(trial);
}

double seconds_per_frame(const infer::Models& models, infer::SceneSettings scene, Size frame) {
  const c10::Device device = models.back()->device();
  const bool alone =
      std::ranges::all_of(models, [](const auto& each) { return each->rules().frames_alone; });
  const std::int64_t frames = !alone ? 5 : device.is_cpu() ? 1 : 3;
  const auto copies = device.is_cpu() ? 1 : models.back()->copies().size();
  scene.parts.clear();
  scene.reuse = false;
  infer::UpscaleRun run(models, {.scene = scene}, {.quiet = true});
  return seconds_per_frame(run.scenes(), frame, trial_size(device, frame),
                           alone ? frames * static_cast<std::int64_t>(copies) : frames);
}

double rehearse(const DistillationJob& job, const infer::Models& models, std::int64_t frames) {
  media::ReaderOptions reading = job.reading;
  reading.quiet = true;
  const auto reader = media::VideoReader::open(job.input, reading);
  const media::VideoInfo& info = reader->info();
  const std::vector<media::Frame> excerpts = excerpts_of(job, *reader, frames);

  const Size source{info.width, info.height};
  const std::int64_t scale = models.back()->scale();
  infer::UpscaleRequest request = job.request;
  request.scene.reuse = false;  // the excerpts may be the video's only static scenes
  request.scene.ahead = true;
  infer::UpscaleSettings& settings = request.frames;
  settings.color = info.color;
  settings.output = output_size(source, job.size, scale, info.sample_aspect.value());
  const Size input = network_input(source, settings.output, job.size, scale);

  const StagedFolder scratch(std::filesystem::temp_directory_path() /
                             fmt::format("oasis-rehearsal-{}", ::getpid()));
  std::filesystem::path output = scratch.path() / "output";
  if (!media::names_images(job.output)) output += job.output.extension();
  media::WriterOptions writing;
  writing.codec = job.writing.codec;
  writing.crf = job.writing.crf;
  writing.threads = job.writing.threads;
  writing.encoder_options = job.writing.encoder_options;
  const auto writer = media::VideoWriter::create(
      output, writing, output_info(info, settings.output, settings.to_sdr),
      static_cast<int>(settings.output.width), static_cast<int>(settings.output.height));

  auto next = excerpts.begin();
  const auto read = [&](media::Frame& frame) {
    if (next == excerpts.end()) return false;
    frame = *next++;
    resize_frame(frame, input, info.color);
    return true;
  };
  const auto start = std::chrono::steady_clock::now();
  const media::NativeSink sink = media::native_sink(*writer);
  infer::UpscaleRun(models, request,
                    {.quiet = true, .yuv_bytes = sink.layout ? sink.layout->bytes() : 0})
      .run(media::rgb_source(read), sink);
  writer->finish();
  return seconds_since(start) / static_cast<double>(excerpts.size());
}

}  // namespace oasis::jobs
