#include "bench/media/video.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <optional>
#include <utility>

#include "bench/media/part_timer.h"
#include "core/clock.h"
#include "core/files/staged_folder.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/progress.h"
#include "core/threads.h"
#include "infer/native_upscaler.h"
#include "infer/resources.h"
#include "infer/run/upscale_run.h"
#include "jobs/plan/default_precision.h"
#include "jobs/plan/encoder_threads.h"
#include "jobs/size_request.h"
#include "media/pixel_aspect.h"
#include "media/stream_address.h"
#include "model/family.h"
#include "oasis/core/device.h"

namespace oasis::bench {
namespace {

using Seconds = std::atomic<double>;

/// Wraps a `SceneModel`, and adds the CPU time of its calls to `seconds`.
class TimedScenes : public infer::SceneModel {
 public:
  TimedScenes(SceneModel& model, Seconds& seconds) : model_(&model), seconds_(seconds) {}
  TimedScenes(std::unique_ptr<SceneModel> model, Seconds& seconds)
      : owned_(std::move(model)), model_(owned_.get()), seconds_(seconds) {}

  c10::Device device() const override { return model_->device(); }
  std::int64_t scale() const override { return model_->scale(); }
  std::string color_fix() const override { return model_->color_fix(); }
  void begin(const infer::Scene& scene) override { model_->begin(scene); }
  std::vector<at::Tensor> push(const at::Tensor& frame) override {
    const PartTimer timer(seconds_);
    return model_->push(frame);
  }
  std::vector<at::Tensor> end() override {
    const PartTimer timer(seconds_);
    return model_->end();
  }
  std::vector<at::Tensor> finish() override {
    const PartTimer timer(seconds_);
    return model_->finish();
  }
  infer::ModelWork work() const override { return model_->work(); }

 private:
  std::unique_ptr<SceneModel> owned_;
  SceneModel* model_;
  Seconds& seconds_;
};

/// Wraps a `ClipModel`, and adds the CPU time of its calls to `seconds`.
class TimedNetwork : public model::ClipModel {
 public:
  TimedNetwork(std::unique_ptr<ClipModel> model, Seconds& seconds)
      : model_(std::move(model)), seconds_(seconds) {}

  at::Tensor upscale(const at::Tensor& lq) override {
    const PartTimer timer(seconds_);
    return model_->upscale(lq);
  }
  std::unique_ptr<infer::SceneModel> scenes(const infer::SceneSettings& settings) override {
    auto scenes = model_->scenes(settings);
    return scenes ? std::make_unique<TimedScenes>(std::move(scenes), seconds_) : nullptr;
  }
  c10::Device device() const override { return model_->device(); }
  model::ClipRules rules() const override { return model_->rules(); }
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    return model_->peak_bytes(frames, height, width);
  }
  std::string description() const override { return model_->description(); }

 private:
  std::unique_ptr<ClipModel> model_;
  Seconds& seconds_;
};

/// Measures the CPU time of one pipeline thread, inside and outside its codec calls. Timing starts
/// at the first `step`, which excludes the model's warm-up.
class StageThread {
 public:
  /// Records the time since the last call as non-codec work on `frames` frames.
  void step(std::int64_t frames) {
    const double now = thread_seconds();
    if (last_) {
      own_ += now - *last_;
      frames_ += frames;
    }
    last_ = now;
  }

  /// Records a `step` of one frame, then runs `codec` and counts its time as codec time.
  void call(const std::function<void()>& codec) {
    step(1);
    const double begin = thread_seconds();
    codec();
    const double end = thread_seconds();
    in_codec_ += end - begin;
    last_ = end;
  }

  double codec_seconds() const { return in_codec_; }
  double own_seconds() const { return own_; }
  double own_ms_per_frame() const {
    return frames_ > 0 ? 1000 * own_ / static_cast<double>(frames_) : 0;
  }

 private:
  std::optional<double> last_;
  std::int64_t frames_ = 0;
  double own_ = 0, in_codec_ = 0;
};

double percent(double part, double whole) { return std::round(1000 * part / whole) / 10; }

}  // namespace

Json measure_film(const FilmOptions& options) {
  const c10::Device device = parse_device(options.device);
  const model::LoadOptions loading{device, options.precision.empty()
                                               ? jobs::default_precision(options.model, {}, device)
                                               : precision_from(options.precision, device)};
  set_tf32_for(options.precision);
  const auto devices = infer::devices_of(loading);
  const auto shares =
      infer::share_threads(options.threads, !model::family_without_files(options.model), devices);
  set_threads(shares.model);
  media::ReaderOptions reading;
  reading.threads = shares.reader;
  reading.allow_hdr = reading.largest_size = true;
  reading.deinterlace = media::Deinterlace::automatic;

  std::unique_ptr<media::VideoReader> reader;
  const auto decoders =
      threads_begun_by([&] { reader = media::VideoReader::open(options.input, reading); });
  media::VideoInfo info = reader->info();
  media::RangedReader frames(*reader, options.range);

  Seconds network = 0, scenes = 0, colors = 0;
  const auto folders = infer::find_models(options.model);
  infer::Models models = infer::open_models(folders, loading);
  for (auto& model : models) model = std::make_unique<TimedNetwork>(std::move(model), network);

  infer::UpscaleRequest request;
  request.scene.ahead = true;
  infer::UpscaleSettings& settings = request.frames;
  settings.color = info.color;
  settings.output = jobs::output_size({info.width, info.height}, {}, models.back()->scale());
  const int width = static_cast<int>(settings.output.width);
  const int height = static_cast<int>(settings.output.height);
  info.sample_aspect = media::pixel_aspect(info, width, height);
  const StagedFolder scratch(std::filesystem::temp_directory_path() /
                             fmt::format("oasis-bench-film-{}", ::getpid()));
  media::WriterOptions writing;
  if (!media::is_pipe(options.input)) writing.source = options.input;
  writing.threads = jobs::resolve_encoder_threads(std::nullopt, 0, device);
  writing.range = frames.pts_range();
  std::unique_ptr<media::VideoWriter> writer;
  const auto encoders = threads_begun_by([&] {
    writer = media::VideoWriter::create(scratch.path() / "film.mkv", writing, info, width, height);
  });

  Progress progress("measuring", "frames", frames.expected_frames());
  const media::NativeSource source = media::native_source(*reader, frames);
  const media::NativeSink sink = media::native_sink(*writer);
  infer::UpscaleRun job(models, request, {.yuv_bytes = sink.layout ? sink.layout->bytes() : 0});
  TimedScenes timed(job.scenes(), scenes);
  StageThread reader_thread, model_thread, writer_thread;
  const double decoded_before = seconds_of(decoders);
  const double before = process_seconds();
  const auto start = std::chrono::steady_clock::now();
  infer::UpscaleReport run;
  std::int64_t delivered = 0;
  {
    const PartTimer timer(colors);
    run = infer::upscale_native_frames(
        timed,
        [&](media::NativeFrame& frame) {
          bool more = false;
          reader_thread.call([&] { more = source(frame); });
          return more;
        },
        {sink.layout,
         [&](const media::NativeFrame& frame) { writer_thread.call([&] { sink.write(frame); }); }},
        job.frames(),
        [&](std::int64_t done) {
          progress.update(done);
          model_thread.step(done - std::exchange(delivered, done));
        });
  }
  colors += reader_thread.own_seconds() + writer_thread.own_seconds();
  const double decoding = reader_thread.codec_seconds() + seconds_of(decoders) - decoded_before;
  double encoding = writer_thread.codec_seconds() + seconds_of(encoders);
  const double before_end = process_seconds();
  writer->finish();
  const double all = process_seconds() - before;
  encoding += process_seconds() - before_end;
  const double wall = seconds_since(start);
  progress.finish();

  Json parts = Json::array();
  const auto add = [&](const char* name, double seconds) {
    parts.push_back(
        {{"name", name}, {"processor_seconds", seconds}, {"percent", percent(seconds, all)}});
  };
  add("decoding", decoding);
  add("network", network);
  add("tiles and steadying", scenes);
  add("colours and size", colors);
  add("encoding", encoding);
  add("other", all - decoding - network - scenes - colors - encoding);
  const double reader_ms = reader_thread.own_ms_per_frame();
  const double model_ms = model_thread.own_ms_per_frame();
  const double writer_ms = writer_thread.own_ms_per_frame();
  const int cores = cpu_count();
  return {{"model", infer::describe(models, folders)},
          {"frames", run.frames},
          {"output_size", {width, height}},
          {"wall_seconds", wall},
          {"processor_seconds", all},
          {"cores", cores},
          {"idle_percent_of_cores", percent(cores * wall - all, cores * wall)},
          {"overhead_percent", percent(all - network - decoding - encoding, all)},
          {"reader_thread_ms_per_frame", reader_ms},
          {"model_thread_ms_per_frame", model_ms},
          {"writer_thread_ms_per_frame", writer_ms},
          {"busiest_thread_ms_per_frame", std::max({reader_ms, model_ms, writer_ms})},
          {"peak_bytes", process_memory("VmHWM")},
          {"parts", parts}};
}

}  // namespace oasis::bench
