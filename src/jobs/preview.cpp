#include "jobs/preview.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "catalogue/catalogue.h"
#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "core/files/report_path.h"
#include "core/files/staged_folder.h"
#include "core/files/write_file.h"
#include "core/progress.h"
#include "core/threads.h"
#include "core/url.h"
#include "jobs/frame_format.h"
#include "jobs/learning_plan.h"
#include "jobs/model_choice/speed_trial.h"
#include "jobs/plan/job_plan.h"
#include "media/decode/spread_frames.h"
#include "media/image/image_io.h"
#include "media/stream_address.h"
#include "model/model_folder.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"
#include "oasis/media/frame_range.h"
#include "report/page.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

using Clip = std::vector<media::Frame>;

constexpr int kMoments = 3;
constexpr int kClipFrames = 12;
constexpr Size kView{240, 136};  // The size of the centre crop that is shown, in source pixels.
// A model that would take longer than this for all clips shows single frames instead.
constexpr double kMovingSeconds = 30;
// If the first frame takes less than this, it is run again for a timing without the warm-up.
constexpr double kPreparingSeconds = 3;
constexpr int kJpegQuality = 92;

fs::path page_for(const FileOptions& options) {
  fs::path page = options.output;
  if (page.empty()) (page = options.input) += ".preview.html";
  if (page.extension() != ".html") {
    throw Error(
        ExitCode::usage,
        fmt::format("--preview writes an HTML page: {} does not end in .html", page.string()));
  }
  check_report_path("--preview", page, {options.input});
  if (fs::exists(page) && !options.writing.overwrite) {
    throw Error(ExitCode::usage, fmt::format("{} exists; --overwrite replaces it", page.string()));
  }
  return page;
}

void require_writable_page(const fs::path& page) try {
  const WholeFile trial(page);  // removed again, since it is not finished
} catch (const Error& error) {
  throw Error(error.code(),
              fmt::format("{}; name a page in a writable folder, as in: oasis-infer IN page.html "
                          "--preview",
                          error.what()));
}

/// The output in the page's commands. Matroska holds every codec but OpenEXR, which needs a folder.
std::string suggested_output(const FileOptions& options) {
  fs::path name = options.input.has_filename() ? options.input : options.input.parent_path();
  if (is_url(name)) {
    const std::string url = without_secrets(name);
    name = fs::path(url.substr(0, url.find_first_of("?#"))).filename();
  }
  return name.replace_extension().string() +
         (options.writing.codec == "exr" ? "-large/" : "-large.mkv");
}

media::Frame middle_of(const media::Frame& frame) {
  media::Frame part;
  part.resize(std::min<int>(frame.width, kView.width), std::min<int>(frame.height, kView.height));
  const int left = (frame.width - part.width) / 2;
  const int top = (frame.height - part.height) / 2;
  for (int channel = 0; channel < 3; ++channel) {
    for (int y = 0; y < part.height; ++y) {
      const float* row = frame.plane(channel) + std::ptrdiff_t{top + y} * frame.width + left;
      std::copy_n(row, part.width, part.plane(channel) + std::ptrdiff_t{y} * part.width);
    }
  }
  return part;
}

/// Whether `folder` holds a model that has yet to be trained, such as a base model.
bool is_untrained(const fs::path& folder) {
  try {
    return !model::ModelFolder(folder).card.trained;
  } catch (const Error&) {
    return false;  // reported when the preview opens the model
  }
}

/// Returns the models that can be previewed without a download, bicubic first, and `wanted`.
std::vector<std::string> models_here(const catalogue::Catalogue& catalogue,
                                     const std::string& wanted) {
  std::vector<std::string> names{"bicubic"};
  for (const auto& entry : catalogue.entries()) {
    const fs::path folder = entry.upscales ? catalogue::installed(entry) : fs::path();
    if (folder.empty() ? !catalogue::saved_weights(entry).empty() : !is_untrained(folder)) {
      names.push_back(entry.name);
    }
  }
  if (!wanted.empty() && std::find(names.begin(), names.end(), wanted) == names.end()) {
    names.push_back(wanted);
  }
  return names;
}

/// Returns each frame as a JPEG data URI.
nlohmann::ordered_json data_uris_of(const Clip& clip, const fs::path& folder) {
  auto addresses = nlohmann::ordered_json::array();
  for (const media::Frame& frame : clip) {
    media::write_jpeg(folder / "frame.jpg", frame, kJpegQuality);
    std::ifstream file(folder / "frame.jpg", std::ios::binary);
    addresses.push_back(report::data_uri("image/jpeg", {std::istreambuf_iterator<char>(file), {}}));
  }
  return addresses;
}

/// Upscales the preview's sample clips with one model, and times it.
class ModelView {
 public:
  ModelView(const FileOptions& options, const std::string& name, const media::VideoInfo& video)
      : models_(infer::open_models(
            infer::find_models(name, infer::takes_denoise(name) ? options.denoise : std::nullopt),
            loading_of(options))),
        run_(models_, request_for(options, video), {.frames = kClipFrames, .quiet = true}),
        source_{video.width, video.height} {
    const auto output = requested_output(source_, options.size, video.sample_aspect.value());
    input_ = output ? network_input(source_, *output, options.size, scale()) : source_;
  }

  /// The seconds per frame of the last call of `enlarge`.
  double frame_seconds() const { return frame_seconds_; }

  /// Returns the estimated seconds for a whole frame of the video. `fraction` is the part of a
  /// frame's area that the last call of `enlarge` processed.
  double whole_frame_seconds(double fraction) const {
    if (models_.back()->device().is_cpu()) return frame_seconds_ / fraction;
    return seconds_per_frame(models_, run_.scene(), input_);
  }

  Clip enlarge(const Clip& clip) {
    Clip results;
    auto next = clip.begin();
    const auto read = [&](media::Frame& frame) {
      if (next == clip.end()) return false;
      frame = *next++;
      resize_frame(frame,
                   {std::max<std::int64_t>(1, frame.width * input_.width / source_.width),
                    std::max<std::int64_t>(1, frame.height * input_.height / source_.height)},
                   run_.frames().color);
      return true;
    };
    const auto report =
        run_.run(media::rgb_source(read),
                 media::rgb_sink([&](const media::Frame& frame) { results.push_back(frame); }));
    frame_seconds_ = report.times.model / static_cast<double>(clip.size());
    return results;
  }

 private:
  static infer::UpscaleRequest request_for(infer::UpscaleRequest request,
                                           const media::VideoInfo& video) {
    request.frames.color = video.color;
    request.frames.to_sdr = video.color.is_hdr();
    return request;
  }

  std::int64_t scale() const { return models_.back()->scale(); }

  const infer::Models models_;
  infer::UpscaleRun run_;
  const Size source_;
  Size input_;  ///< The model's input size for a whole frame.
  double frame_seconds_ = 0;
};

/// Adds the estimated time of `--like` to each model for which that is faster than the model
/// itself.
void estimate_learning(nlohmann::ordered_json& models, double part_pixels, double parts) {
  // The source pixels in one teacher patch and in one training step.
  constexpr double patch = 224 * 224, step = 4 * 64 * 64;
  constexpr double learning = 12;  // cost of training relative to inference, per pixel
  const auto student = std::find_if(models.begin(), models.end(), [](const auto& model) {
    return model["name"] == "oasis-student";
  });
  if (student == models.end() || parts == 0) return;  // 0: the frame count is unknown
  const double by_student = student->at("seconds").template get<double>();
  for (auto& model : models) {
    const double by_teacher = model["seconds"];
    const LearningSpeeds speeds{by_teacher / parts * patch / part_pixels,
                                learning * by_student / parts * step / part_pixels, by_student,
                                by_teacher};
    const LearningPlan plan = plan_learning(speeds, {});
    if (!plan.teacher_itself) model["like_seconds"] = duration_of(plan, speeds);
  }
}

/// Returns the upscaling models that are not installed but that `oasis-models get` can download.
nlohmann::ordered_json models_elsewhere(const catalogue::Catalogue& catalogue) {
  auto list = nlohmann::ordered_json::array();
  for (const auto& entry : catalogue.entries()) {
    if (!entry.upscales || entry.sources.empty() || !catalogue::installed(entry).empty()) continue;
    list.push_back({{"name", entry.name},
                    {"summary", entry.summary},
                    {"needs", entry.needs},
                    {"bytes", catalogue::download_size(entry.sources.front())}});
  }
  return list;
}

}  // namespace

fs::path write_preview(const FileOptions& options, const std::vector<std::string>& arguments) {
  if (media::is_pipe(options.input)) {
    throw Error(ExitCode::usage,
                "--preview has to seek in the video and cannot read a pipe: pass a file");
  }
  const fs::path page = page_for(options);
  set_threads(thread_count(options.threads));
  const auto reader = media::VideoReader::open(options.input, options.reading);
  require_writable_page(page);
  const media::VideoInfo& video = reader->info();
  std::vector<Clip> moments =
      media::spread_clips(options.input, kMoments, kClipFrames, options.reading);
  if (moments.empty()) moments.push_back({media::RangedReader(*reader, {}).first()});
  for (Clip& moment : moments) {
    std::transform(moment.begin(), moment.end(), moment.begin(), middle_of);
  }
  const media::Frame& part = moments.front().front();
  const double fraction = static_cast<double>(part.plane_size()) / video.width / video.height;
  const auto frames = static_cast<double>(video.frame_count);

  const auto catalogue = catalogue::Catalogue::load();
  const auto names = models_here(catalogue, name_or(options.model, ""));
  const StagedFolder scratch(fs::temp_directory_path() / fmt::format("oasis-preview-{}", getpid()));
  auto models = nlohmann::ordered_json::array();
  std::int64_t tried = 0;
  int width = 0;  // the width of the largest result; the page shows all results at this width
  Progress progress("previewing", "models", static_cast<std::int64_t>(names.size()));
  for (const std::string& name : names) {
    progress.note(name);
    try {
      ModelView model(options, name, video);
      // The first call also prepares the weights, so it is repeated for the timing unless it was
      // slow.
      Clip first = model.enlarge({moments.front().front()});
      if (model.frame_seconds() < kPreparingSeconds) {
        first = model.enlarge({moments.front().front()});
      }
      const bool moves = model.frame_seconds() * kClipFrames * static_cast<double>(moments.size()) <
                         kMovingSeconds;
      auto images = nlohmann::ordered_json::array();
      for (const Clip& moment : moments) {
        const bool done = !moves && images.empty();
        images.push_back(data_uris_of(
            done ? first : model.enlarge(moves ? moment : Clip{moment.front()}), scratch.path()));
      }
      models.push_back({{"name", name},
                        {"seconds", model.whole_frame_seconds(fraction) * frames},
                        {"pictures", std::move(images)}});
      if (options.denoise && infer::takes_denoise(name)) {
        models.back()["options"] =
            std::vector<std::string>{"--denoise", fmt::format("{}", *options.denoise)};
      }
      width = std::max(width, first.front().width);
    } catch (const Error& error) {
      if (error.code() == ExitCode::interrupted || error.code() == ExitCode::terminated) throw;
      log::warn("skipping {}: {}", name, error.what());
    }
    progress.update(++tried);
  }
  progress.finish();
  estimate_learning(models, static_cast<double>(part.plane_size()), frames / fraction);
  report::write_page({{"film", options.input.string()},
                      {"upscaled", suggested_output(options)},
                      {"options", arguments},
                      {"fps", video.frame_rate.value()},
                      {"width", width},
                      {"models", std::move(models)},
                      {"elsewhere", models_elsewhere(catalogue)}},
                     page);
  return page;
}

}  // namespace oasis::jobs
