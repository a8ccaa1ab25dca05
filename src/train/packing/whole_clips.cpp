#include "train/packing/whole_clips.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <opencv2/core.hpp>
#include <string>
#include <vector>

#include "core/files/input_identity.h"
#include "core/files/json_file.h"
#include "core/files/utf8_name.h"
#include "core/files/write_file.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/on_threads.h"
#include "core/progress.h"
#include "data/clip_index.h"
#include "data/decoding_room.h"
#include "data/media/clip_frames.h"
#include "data/media/clip_search.h"
#include "degrade/named_sample.h"
#include "degrade/options.h"
#include "degrade/read_options.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "oasis/media/video_reader.h"
#include "oasis/media/video_writer.h"
#include "train/packing/write_packed.h"
#include "train/run/failure_of.h"
#include "train/samples/training_index.h"
#include "train/samples/training_samples.h"
#include "trainable/saved_state.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

constexpr int kLeastSide = 64;  // of HQ: 16 pixels of LQ

/// Releases up to 0.15.0 cut a folder's name at its last dot, and could put an absolute path into a
/// name.
enum class Naming { today, earlier };

/// What an evaluation set calls its clips: a file's stem or a folder's name. Clips with the same
/// name get their path in the dataset `root` instead.
std::vector<std::string> names_of(const std::vector<data::Clip>& clips, const fs::path& root,
                                  Naming naming) {
  std::vector<std::string> names;
  std::map<std::string, std::vector<fs::path>> namesakes;
  for (const auto& clip : clips) {
    const bool is_whole = naming == Naming::today && fs::is_directory(clip.path);
    names.push_back(is_whole ? data::folder_name(clip.path) : clip.path.stem().string());
    namesakes[names.back()].push_back(fs::absolute(clip.path).lexically_normal());
  }
  for (std::size_t i = 0; i < clips.size(); ++i) {
    std::string& name = names[i];
    const std::vector<fs::path>& paths = namesakes[name];
    if (paths.size() == 1) continue;
    name = clips[i].path.lexically_relative(root);
    // A list may name clips outside its own folder.
    if (naming == Naming::today && (name.empty() || name.starts_with("../../"))) {
      name = fs::absolute(clips[i].path)
                 .lexically_normal()
                 .lexically_relative(data::common_folder(paths));
    }
    std::ranges::replace_if(
        name, [](char c) { return c == '/' || c == '.'; }, '_');
  }
  return names;
}

/// A lossless video (FFV1) of 8-bit RGB pictures.
class LosslessVideo {
 public:
  LosslessVideo(const fs::path& path, const media::VideoInfo& source, cv::Size size) {
    fs::create_directories(path.parent_path());
    media::VideoInfo info = source;
    info.layout = media::PixelLayout::rgb;
    info.bit_depth = 8;
    info.color.matrix = 0;
    info.color.full_range = true;
    info.chroma_location = 0;
    media::WriterOptions options;
    options.codec = "ffv1";
    writer_ = media::VideoWriter::create(path, options, info, size.width, size.height);
  }

  /// `times`: the frame of the source that the picture's times come from.
  void write(const cv::Mat& picture, const media::Frame& times) {
    frame_.resize(picture.cols, picture.rows);
    frame_.pts = times.pts;
    frame_.duration = times.duration;
    cv::Mat values;
    picture.convertTo(values, CV_32FC3, 1.0 / 255.0);
    std::vector<cv::Mat> planes;
    for (int channel = 0; channel < 3; ++channel) {
      planes.emplace_back(picture.rows, picture.cols, CV_32FC1, frame_.plane(channel));
    }
    cv::split(values, planes);
    writer_->write(frame_);
  }
  void finish() { writer_->finish(); }

 private:
  std::unique_ptr<media::VideoWriter> writer_;
  media::Frame frame_;
};

/// The first frame of a video in 8 bits, its top left `size`; empty if the video is smaller.
cv::Mat first_picture(const fs::path& path, cv::Size size, bool allow_hdr) {
  const auto reader = media::VideoReader::open(path, data::clip_reading(allow_hdr));
  media::Frame frame;
  if (!reader->next(frame) || frame.width < size.width || frame.height < size.height) return {};
  return degrade::quantise(data::cut_picture(frame, {{0, 0}, size}));
}

/// `set.json` lists a clip before any of its files is begun, and a file gets its name when it is
/// complete: what is there and listed is therefore what the list says, however a run has ended.
/// Sets that b7f2570 had not finished have no list; their files are looked at.
class EvaluationSet {
 public:
  EvaluationSet(const fs::path& folder, const TrainConfig& config, const WholeClipOptions& options)
      : folder_(folder), config_(config), options_(options), pipeline_(make_pipeline(config)) {
    if (!fs::exists(folder / "set.json")) {
      if (fs::exists(folder / "lq")) {
        log::warn(
            "{}: no set.json records how the existing clips were degraded: assuming that they "
            "match this configuration",
            folder.string());
      }
      return;
    }
    try {
      const Json json = read_json<Json>(folder / "set.json");
      for (const Json& entry : json.at("clips")) listed_[entry.at("name")] = entry;
      has_index_ = json.contains("config");
    } catch (const InvalidJson&) {
      refuse("it does not describe an evaluation set");
    } catch (const Json::exception&) {
      refuse("it does not describe an evaluation set");
    }
  }

  /// Whether an earlier run has begun `clip` under this name.
  bool has(const data::Clip& clip, const std::string& name) const {
    const auto found = listed_.find(utf8_name(name));
    if (found == listed_.end()) return fs::exists(hq_path(name)) || fs::exists(lq_path(name, 0));
    return found->second.value("source", Json()) == utf8_name(clip.path.filename());
  }

  /// Whether the pipeline has a registered operator, and the folder already has LQ clips.
  bool reuses_work_of_user_code() const {
    if (!pipeline_ || !degrade::has_registered_operator(pipeline_->options())) return false;
    std::error_code no_folder;
    return std::ranges::any_of(
        fs::recursive_directory_iterator(folder_ / "lq", no_folder),
        [](const fs::directory_entry& file) { return file.path().extension() == ".mkv"; });
  }

  /// Lists a clip. Throws if files of this name are there that this run would make otherwise.
  void add(const data::Clip& clip, const std::string& name) {
    Json entry = {{"name", utf8_name(name)},
                  {"source", utf8_name(clip.path.filename())},
                  {"bytes", total_bytes(clip.path)},
                  {"frames", count_of(clip)},
                  {"width", size_of(clip).width},
                  {"height", size_of(clip).height}};
    for (int seed = 0; seed < options_.seeds; ++seed) {
      entry["variants"].push_back(pipeline_ ? degrade::describe(plan(clip, name, seed))
                                            : fmt::format("bicubic / {}, antialiased", scale()));
    }
    const std::string& stage = config_.degradation;
    const std::string recorded =
        degrade::is_stage(stage) ? degradation_label({stage, degrade::values_hash(stage)}) : stage;
    if (recorded != stage) entry["edited_stage"] = recorded;
    require_same(entry, name, {clip.path, media::is_image_file});
    if (!listed_.contains(utf8_name(name))) require_files_of(clip, name);
    listed_[utf8_name(name)] = entry;
  }

  void write_list() const {
    Json clips = Json::array();
    for (const auto& [name, entry] : listed_) clips.push_back(entry);
    const Json json = {
        {"program", version()},        {"seed", config_.seed},
        {"stage", config_.stage},      {"layout", to_string(config_.dataset({}).layout)},
        {"reading", data::kClipRules}, {"clips", clips}};
    write_file(folder_ / "set.json", json.dump(1) + "\n");
    if (!has_index_) return;
    for (const char* cache : {"index.json", "signatures.cache"}) fs::remove(folder_ / cache);
  }

  /// Makes what is missing of a clip. May be called by several threads, each with its own clips.
  void make(const data::Clip& clip, const std::string& name) const {
    std::vector<int> missing;
    for (int seed = 0; seed < options_.seeds; ++seed) {
      if (!fs::exists(lq_path(name, seed))) missing.push_back(seed);
    }
    const bool with_hq = !fs::exists(hq_path(name));
    if (missing.empty() && !with_hq) return;
    const auto reader = media::VideoReader::open(
        clip.path, data::clip_reading(config_.data.pass_hdr, clip.deinterlace));
    const cv::Size size = size_of(clip), small = size / scale();
    std::unique_ptr<LosslessVideo> hq, bicubic;
    if (with_hq) hq = std::make_unique<LosslessVideo>(hq_path(name), reader->info(), size);
    if (!pipeline_ && !missing.empty()) {
      bicubic = std::make_unique<LosslessVideo>(lq_path(name, 0), reader->info(), small);
    }
    degrade::Frames pictures;
    std::vector<media::Frame> times;
    media::Frame frame;
    std::int64_t place = 0;  // of the reader's next frame
    for (std::int64_t t = 0; t < count_of(clip); ++t) {
      throw_if_interrupted();
      const auto wanted = clip.places.empty() ? t : clip.places[static_cast<std::size_t>(t)];
      while (place++ < wanted) reader->skip(frame);
      if (!reader->next(frame) || frame.width != clip.width || frame.height != clip.height) {
        throw Error(
            ExitCode::unreadable_input,
            fmt::format("{}: frame {} cannot be read or has another size", clip.path.string(), t));
      }
      const cv::Mat picture = degrade::quantise(data::cut_picture(frame, {{0, 0}, size}));
      if (hq) hq->write(picture, frame);
      if (bicubic) bicubic->write(data::downscale(picture, scale()), frame);
      if (!pipeline_) continue;
      pictures.push_back(picture);
      times.push_back({0, 0, {}, frame.pts, frame.duration});
    }
    if (bicubic) bicubic->finish();
    for (const int seed : missing) {
      if (!pipeline_) break;
      const auto degraded = pipeline_->run(pictures, plan(clip, name, seed)).lq;
      LosslessVideo lq(lq_path(name, seed), reader->info(), small);
      for (std::size_t t = 0; t < degraded.size(); ++t) lq.write(degraded[t], times[t]);
      lq.finish();
    }
    if (hq) hq->finish();
  }

 private:
  int scale() const { return static_cast<int>(config_.scale); }
  cv::Size size_of(const data::Clip& clip) const {
    return cv::Size(clip.width, clip.height) / scale() * scale();
  }
  std::int64_t count_of(const data::Clip& clip) const {
    return options_.frames > 0 ? std::min(options_.frames, clip.frames) : clip.frames;
  }
  fs::path hq_path(const std::string& name) const { return folder_ / "hq" / (name + ".mkv"); }
  fs::path lq_path(const std::string& name, int seed) const {
    return folder_ / "lq" / fmt::format("seed{}", seed) / (name + ".mkv");
  }

  degrade::Plan plan(const data::Clip& clip, const std::string& name, int seed) const {
    const degrade::SampleKey key{config_.seed, static_cast<std::uint32_t>(config_.stage),
                                 degrade::uid_of_name(name, seed)};
    return pipeline_->plan(key, static_cast<int>(count_of(clip)));
  }

  void require_same(Json& entry, const std::string& name, const InputIdentity& input) const {
    const auto found = listed_.find(utf8_name(name));
    const Json before = found == listed_.end() ? Json::object() : found->second;
    const Json drawn = before.value("variants", Json::array());
    bool files = fs::exists(hq_path(name));
    for (int seed = 0; seed < options_.seeds; ++seed) {
      if (!fs::exists(lq_path(name, seed))) continue;
      files = true;
      const auto i = static_cast<std::size_t>(seed);
      if (i >= drawn.size() || drawn[i] == entry["variants"][i]) continue;
      refuse(
          fmt::format("variant {} of clip {} was degraded with different operators from those that "
                      "this configuration samples",
                      seed, name));
    }
    if (!files) entry["input"] = input.record();
    if (!files || before.empty()) return;
    if (before.value("edited_stage", "") != entry.value("edited_stage", "")) {
      refuse(fmt::format("the degradation's file has changed since clip {} was created", name));
    }
    for (const std::string key : {"source", "bytes", "frames", "width", "height"}) {
      const Json was = before.value(key, entry[key]);
      // A folder's size includes files that are not frames, so only its content is compared.
      if (was == entry[key] || (key == "bytes" && fs::is_directory(input.path()))) continue;
      refuse(fmt::format("clip {} was created with {} {}, not {}", name, key, was.dump(),
                         entry[key].dump()));
    }
    if (before.contains("input")) {  // Releases up to 0.7.0 did not record it.
      entry["input"] = before["input"];
      if (!input.matches(before["input"])) {
        refuse(fmt::format("the content of {} has changed since", input.path().string()));
      }
    }
    for (std::size_t i = entry["variants"].size(); i < drawn.size(); ++i) {
      entry["variants"].push_back(drawn[i]);
    }
  }

  /// What is there of a clip that no list names must have its length and size, and the HQ file its
  /// first picture.
  void require_files_of(const data::Clip& clip, const std::string& name) const {
    const cv::Size size = size_of(clip);
    for (int seed = 0; seed < options_.seeds; ++seed) {
      const fs::path lq = lq_path(name, seed);
      if (fs::exists(lq)) require_extent(lq, size / scale(), count_of(clip));
    }
    if (!fs::exists(hq_path(name))) return;
    require_extent(hq_path(name), size, count_of(clip));
    const bool hdr = config_.data.pass_hdr;
    const cv::Mat kept = first_picture(hq_path(name), size, hdr);
    const cv::Mat first = first_picture(clip.path, size, hdr);
    if (kept.size() != first.size() || cv::norm(kept, first, cv::NORM_INF) > 0) {
      refuse(hq_path(name),
             fmt::format("its first frame differs from that of {}", clip.path.string()));
    }
  }

  /// Decodes the file.
  static void require_extent(const fs::path& file, cv::Size size, std::int64_t frames) {
    const auto reader = media::VideoReader::open(file, data::clip_reading());
    std::int64_t count = 0;
    for (media::Frame frame; reader->skip(frame); ++count) throw_if_interrupted();
    const cv::Size found(reader->info().width, reader->info().height);
    if (found == size && count == frames) return;
    refuse(file,
           fmt::format("it does not have {} frames of {}x{}", frames, size.width, size.height));
  }

  [[noreturn]] void refuse(const std::string& why) const { refuse(folder_ / "set.json", why); }
  [[noreturn]] static void refuse(const fs::path& file, const std::string& why) {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: left by an earlier run, but {}: choose another folder, or remove this one",
                    file.string(), why));
  }

  fs::path folder_;
  const TrainConfig& config_;
  WholeClipOptions options_;
  std::shared_ptr<const degrade::Pipeline> pipeline_;  ///< none: bicubic
  std::map<std::string, Json> listed_;                 ///< entries of `set.json` by name
  /// Releases up to 0.15.0 kept the clip index in the set, with the paths of the sources.
  bool has_index_ = false;
};

/// Warns if an earlier release began the set in `folder`. A set that was begun with the layout
/// `files` keeps it unless `config` chooses otherwise: its clips were not deinterlaced, and new LQ
/// variants must fit the stored HQ clips. `EvaluationSet` reports a damaged list.
void resume_set(const fs::path& folder, DataConfig& config) {
  if (!fs::exists(folder / "set.json") && !fs::exists(folder / "lq")) return;
  std::string layout = "files";
  int rules = 0;
  failure_of([&] {
    const Json record = read_json<Json>(folder / "set.json");
    layout = record.value("layout", layout);
    rules = record.value("reading", rules);
  });
  if (rules < data::kClipRules) log_warning(earlier_rules_warning(folder));
  const data::DatasetOptions& paths = config.train_options;
  if (layout == "files" && !config.layout && paths.lq.empty() && paths.list.empty()) {
    config.layout = data::Layout::files;
  }
}

/// Returns `data.threads`. If that is `auto`, each thread must have the RAM for the largest clip.
std::int64_t threads_for_clips(const DataConfig& config, const std::vector<data::Clip>& clips,
                               std::int64_t most_frames) {
  constexpr std::int64_t held = 12;  // bytes per pixel, for four copies in 8-bit RGB
  std::int64_t bytes = 1;
  for (const data::Clip& clip : clips) {
    const std::int64_t frames = most_frames > 0 ? std::min(most_frames, clip.frames) : clip.frames;
    bytes =
        std::max(bytes, (held * frames + data::kDecodingBytesPerPixel) * clip.width * clip.height);
  }
  if (!config.automatic_threads) return config.threads;
  return std::clamp<std::int64_t>(available_memory() / 2 / bytes, 1, config.threads);
}

data::ClipIndex index_whole_clips(const fs::path& folder, const TrainConfig& training) {
  const DataConfig& config = training.data;
  data::IndexOptions indexing;
  indexing.dataset = training.dataset(config.train_options);
  indexing.pairs = false;
  indexing.least_width = kLeastSide;
  indexing.least_height = kLeastSide;
  indexing.least_frames = 1;
  indexing.stills = false;
  indexing.pass_hdr = config.pass_hdr;
  indexing.threads = static_cast<int>(config.threads);
  indexing.each_once = true;
  fs::create_directories(folder);
  indexing.shared = true;
  // An index holds the paths of the sources, so none is kept in a set, which may be published.
  data::ClipIndex index = data::index_clips(config.train, indexing, {});
  report_warnings(index, log_warning);
  for (const auto& problem : index.problems) {
    log::warn("skipped: {}: {} ({})", problem.path.string(), data::to_string(problem.kind),
              problem.detail);
  }
  advise_on_hdr(index);
  log::info("found {} in {}: {} HQ videos to degrade", index.summary, config.train.string(),
            index.clips.size());
  if (index.clips.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: no video can be used", config.train.string()));
  }
  return index;
}

}  // namespace

int write_whole_clips(const fs::path& folder, const TrainConfig& requested,
                      const WholeClipOptions& options, bool resume) {
  TrainConfig config = requested;
  resume_set(folder, config.data);
  if (config.degradation == "bicubic" && options.seeds > 1) {
    throw Error(ExitCode::usage,
                "--seeds must be 1 with degradation: bicubic, which is deterministic");
  }
  if (!config.data.intervals.empty() || config.data.reverse) {
    log::warn("data.intervals and data.reverse are ignored: --whole keeps all frames in order");
  }
  const data::ClipIndex index = index_whole_clips(folder, config);
  const auto& clips = index.clips;
  EvaluationSet set(folder, config, options);
  std::vector<std::string> names = names_of(clips, config.data.train, Naming::today);
  const std::vector<std::string> earlier = names_of(clips, config.data.train, Naming::earlier);
  for (std::size_t i = 0; i < clips.size(); ++i) {
    if (set.has(clips[i], earlier[i])) names[i] = earlier[i];
  }
  for (std::size_t i = 0; i < clips.size(); ++i) set.add(clips[i], names[i]);
  if (!resume && set.reuses_work_of_user_code()) {
    refuse_without_resume(folder, "degradation operators");
  }
  set.write_list();

  Progress progress("degrading", "clips", static_cast<std::int64_t>(clips.size()));
  std::mutex mutex;
  std::int64_t done = 0;
  std::size_t unreadable = 0;
  const std::int64_t threads =
      threads_for_clips(config.data, clips, config.degradation == "bicubic" ? 1 : options.frames);
  on_threads(threads, clips.size(), [&](std::size_t i, std::size_t) {
    std::string problem;
    try {
      set.make(clips[i], names[i]);
    } catch (const Error& error) {
      if (error.code() != ExitCode::unreadable_input) throw;
      problem = error.what();
    }
    const std::lock_guard lock(mutex);
    if (!problem.empty()) {
      log::warn("skipped: {}", problem);
      ++unreadable;
    }
    progress.update(++done);
  });
  progress.finish();

  log::info("{} clips with {} variants in {}", clips.size() - unreadable, options.seeds,
            folder.string());
  const bool all = index.problems.empty() && unreadable == 0;
  return static_cast<int>(all ? ExitCode::done : ExitCode::batch_partly_failed);
}

}  // namespace oasis::train
