#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <opencv2/core.hpp>
#include <opencv2/imgproc.hpp>

#include "bench/benchmarks.h"
#include "config/degradation_file.h"
#include "core/interrupt.h"
#include "data/media/clip_frames.h"
#include "degrade/pipeline.h"
#include "degrade/read_options.h"
#include "oasis/core/error.h"
#include "oasis/media/video_reader.h"

namespace oasis::bench {
namespace {

/// Random detail of all sizes, that moves by a pixel a frame.
degrade::Frames drifting_texture(const DegradeBench& options) {
  cv::setRNGSeed(1);
  cv::Mat texture(options.height, options.width + options.frames, CV_32FC3, cv::Scalar::all(128));
  for (int cell = 1; cell <= 256; cell *= 2) {
    cv::Mat coarse(texture.rows / cell + 2, texture.cols / cell + 2, CV_32FC3), fine;
    cv::randn(coarse, 0, 1.5 * std::sqrt(cell));
    cv::resize(coarse, fine, texture.size(), 0, 0, cv::INTER_CUBIC);
    texture += fine;
  }
  degrade::Frames clip;
  for (int t = 0; t < options.frames; ++t) {
    clip.push_back(degrade::quantise(texture(cv::Rect(t, 0, options.width, options.height))));
  }
  return clip;
}

/// The middle of a video's first frames.
degrade::Frames read_clip(const DegradeBench& options) {
  const media::VideoInfo info = media::VideoReader::open(options.input)->info();
  if (info.width < options.width || info.height < options.height) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: {}x{} is smaller than the required {}x{}; choose another --input",
                            options.input.string(), info.width, info.height, options.width,
                            options.height));
  }
  const cv::Rect middle((info.width - options.width) / 2, (info.height - options.height) / 2,
                        options.width, options.height);
  const data::Clip clip{options.input, info.width, info.height, options.frames, false, {}};
  data::OpenVideos videos;
  degrade::Frames frames = data::read_block(videos, clip, 0, options.frames, middle);
  for (cv::Mat& frame : frames) frame = degrade::quantise(frame);
  return frames;
}

}  // namespace

Json measure_degradation(const DegradeBench& options) {
  const degrade::Pipeline pipeline(
      options.config.empty() ? degrade::stage_options(options.stage)
                             : degrade::named_options(config::find_degradation(options.config)));
  const auto hq = options.input.empty() ? drifting_texture(options) : read_clip(options);
  const auto draws = static_cast<std::size_t>(options.draws);
  std::vector<double> clips(draws);
  std::vector<std::vector<double>> operators(draws);
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t draw = next++; draw < draws && pending_signal() == 0; draw = next++) {
      const degrade::SampleKey sample{/*seed=*/1, static_cast<std::uint32_t>(options.stage), draw};
      clips[draw] = time_once(c10::kCPU, [&] {
        pipeline.run(hq, pipeline.plan(sample, options.frames), &operators[draw]);
      });
    }
  };
  const double wall = time_once(c10::kCPU, [&] {
    std::vector<std::future<void>> workers;
    for (int i = 0; i < options.threads; ++i) {
      workers.push_back(std::async(std::launch::async, work));
    }
    for (auto& worker : workers) worker.get();
  });
  throw_if_interrupted();

  Json rows = Json::array();
  double all = 0;
  for (std::size_t op = 0; op < operators.front().size(); ++op) {
    double sum = 0;
    for (const auto& seconds : operators) sum += seconds[op];
    rows.push_back(
        {{"name", pipeline.options().operators[op].name}, {"mean_seconds", sum / options.draws}});
  }
  for (const double seconds : clips) all += seconds;
  std::sort(clips.begin(), clips.end());
  return {{"stage", options.stage},
          {"size", {options.width, options.height}},
          {"frames", options.frames},
          {"clips", options.draws},
          {"clips_at_a_time", options.threads},
          {"mean_seconds", all / options.draws},
          {"median_seconds", clips[draws / 2]},
          {"seconds_of_90_percent", clips[draws * 9 / 10]},
          {"clips_per_second", options.draws / wall},
          {"operators", rows}};
}

}  // namespace oasis::bench
