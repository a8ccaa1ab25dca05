#include "oasis/infer/scene_model.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

#include "checkpoint/safetensors.h"
#include "core/interrupt.h"
#include "frame_ops/color/color_fix.h"
#include "frame_ops/color/color_steps.h"
#include "infer/capabilities.h"
#include "infer/changed_areas.h"
#include "infer/clip_line.h"
#include "infer/planned_scenes.h"
#include "infer/repeat_resumer.h"
#include "infer/scene_driver.h"
#include "infer/split_scenes.h"
#include "infer/stabiliser.h"
#include "oasis/core/error.h"

namespace oasis::infer {
namespace {

/// The colour correction that a model without its own leaves to `OutputChain`. Throws for an
/// unknown name.
std::string requested_color_fix(const SceneSettings& settings) {
  const bool none = settings.color_fix.empty() ||
                    frame_ops::color_fix_from(settings.color_fix) == frame_ops::ColorFix::none;
  return none ? std::string() : settings.color_fix;
}

/// Upscales a scene in chunks, each of which starts `chunk - overlap` frames after the one before.
/// The frames that two chunks share are cross-faded with `fade_in_weight`. The last chunk takes
/// what is left, its last frame repeated up to a length that suits the model.
/// With `reuse`, a repeated frame gets the result before it, and a chunk of repeats is skipped.
class ChunkedModel : public SceneDriver {
 public:
  ChunkedModel(std::unique_ptr<model::ClipModel> model, const SceneSettings& settings,
               const ModelPlan& plan)
      : ChunkedModel(*model, settings, plan) {
    owned_ = std::move(model);
  }

  ChunkedModel(model::ClipModel& model, const SceneSettings& settings, const ModelPlan& plan)
      : length_(plan.chunk),
        overlap_(plan.overlap),
        reuses_(settings.reuse),
        frame_step_(model.rules().frame_step),
        line_(model, tiling_of(settings, plan)) {
    set_output({line_.device(), model.scale(), requested_color_fix(settings)});
    if (length_ < 1 || padded_length(length_, frame_step_) != length_) {
      throw Error(ExitCode::usage,
                  fmt::format("the model does not support chunks of {} frames: choose {} * n + 1",
                              length_, frame_step_));
    }
    if (overlap_ < 0 || 2 * overlap_ > length_) {
      throw Error(ExitCode::usage, fmt::format("an overlap of {} frames is invalid for chunks of "
                                               "{}: choose from 0 to half the chunk",
                                               overlap_, length_));
    }
  }

  void begin(const Scene& scene) override {
    done_ = scene.done;
    first_ = 0;
    frames_.clear();
    repeats_.clear();
    has_tail_ = false;
  }

  void add_frame(const SceneFrame& frame) override {
    // The first wanted frame has no earlier result to reuse.
    repeats_.push_back(frame.repeats && reuses_ && first_ + std::ssize(frames_) > done_);
    frames_.push_back(frame.pixels);
    if (static_cast<std::int64_t>(frames_.size()) >= length_) close_chunk(overlap_);
  }

  void end_scene() override {
    const std::int64_t shared = first_ > 0 ? overlap_ : 0;
    if (static_cast<std::int64_t>(frames_.size()) > shared) {
      close_chunk(0);
    } else if (has_tail_) {  // the last chunk ended with the scene
      line_.push({}, 0, [this, shared, from = unwanted(), repeats = repeats_](ClipResult&) {
        ClipResult tail = std::exchange(tail_, {});
        deliver(tail, repeats, from, shared, 0);
      });
    }
  }

  void flush() override {
    line_.finish();
    reusable_.reset();
  }

  ModelWork work() const override { return line_.work(); }

 private:
  /// Gives the open chunk to the model. Keeps the last `held` frames, which the next chunk shares,
  /// and emits those before them that are wanted.
  void close_chunk(std::int64_t held) {
    const auto count = static_cast<std::int64_t>(frames_.size());
    const std::int64_t finished = count - held;
    if (first_ + count > done_) {
      const bool skips =
          std::find(repeats_.begin() + unwanted(), repeats_.end(), false) == repeats_.end();
      // Without a tail the chunk before was done already, and with it the frames that both cover.
      const auto finish = [this, faded = has_tail_ ? overlap_ : 0, from = unwanted(), finished,
                           held, skips, repeats = repeats_](ClipResult& result) {
        deliver(result, repeats, from, finished, faded);
        tail_ = std::move(result);
        if (!skips) tail_.keep_last(held);
      };
      line_.push(skips ? ClipLine::Frames() : frames_, padded_length(count, frame_step_), finish);
      has_tail_ = held > 0;
    }
    frames_.erase(frames_.begin(), frames_.begin() + finished);
    repeats_.erase(repeats_.begin(), repeats_.begin() + finished);
    first_ += finished;
  }

  /// Leading frames of the open chunk that nobody needs.
  std::int64_t unwanted() const { return std::max<std::int64_t>(0, done_ - first_); }

  /// Passes on frames `[from, end)` of a chunk, whose first `faded` ones fade in from the tail.
  void deliver(ClipResult& result, const std::vector<bool>& repeats, std::int64_t from,
               std::int64_t end, std::int64_t faded) {
    for (std::int64_t i = from; i < end; ++i) {
      if (repeats[i]) {
        emit({reusable_, /*repeats=*/true});
        continue;
      }
      at::Tensor frame = result.take(i);
      if (i < faded) {
        const at::Tensor old = tail_.take(i);
        // a + w (b - a): exact where both agree.
        frame.sub_(old).mul_(model::fade_in_weight(i, faded)).add_(old);
      }
      // Without overlap, the frame after a chunk's last one is not known yet.
      const bool keeps = i + 1 < std::ssize(repeats) ? repeats[i + 1] : reuses_ && overlap_ == 0;
      if (keeps && repeats.size() > 1) frame = frame.clone();  // A view would keep its whole chunk.
      reusable_ = keeps ? frame : at::Tensor();
      emit({frame});
    }
  }

  std::unique_ptr<model::ClipModel> owned_;  ///< the model, unless the caller keeps it
  const std::int64_t length_;
  const std::int64_t overlap_;
  const bool reuses_;
  const std::int64_t frame_step_;
  std::int64_t done_ = 0;           ///< leading frames of the scene that nobody needs
  std::int64_t first_ = 0;          ///< number in the scene of `frames_.front()`
  std::vector<at::Tensor> frames_;  ///< of the open chunk, `[3, h, w]` each
  std::vector<bool> repeats_;  ///< for each of `frames_`: it gets the result of the frame before
  at::Tensor reusable_;        ///< the latest result, if the next frame may be a repeat
  bool has_tail_ = false;  ///< the chunk before was needed, and shares frames with this one
  ClipResult tail_;        ///< the last `overlap` frames of the chunk that was finished last
  ClipLine line_;  ///< the last member: it uses the others
};

/// Upscales frame by frame. What a network invents anew in each frame is held still. A frame that
/// repeats the one before has its result, and areas that stand still have theirs.
class FramewiseModel : public SceneDriver {
 public:
  FramewiseModel(model::ClipModel& model, const SceneSettings& settings, const ModelPlan& plan)
      : stabilises_(settings.stabilise && !model.rules().per_pixel_local),
        // The host chooses the areas, so on a GPU it would wait for each frame.
        reuses_(settings.reuse && stabilises_ && model.device().is_cpu()),
        margin_(model.rules().tile_overlap / 2),  // tiles see as much beyond their seams
        parts_(settings.parts),
        part_frames_(settings.part_frames),
        state_tag_(settings.state_tag),
        stabiliser_(model.scale()),
        line_(model, tiling_of(settings, plan), settings.ahead) {
    set_output({line_.device(), model.scale(), requested_color_fix(settings)});
  }

  void begin(const Scene& scene) override {
    scene_ = scene;
    next_ = 0;
  }

  void add_frame(const SceneFrame& input) override {
    const at::Tensor& frame = input.pixels;
    const std::int64_t number = next_++;
    if (number < scene_.done) return;
    const bool begins = number == scene_.done;
    const std::int64_t place = scene_.first + number;
    const Stabiliser::History resumed =
        begins && stabilises_ && number > 0 ? stored_history(place) : Stabiliser::History();
    const bool is_known = input.repeats && (!begins || resumed.output.defined());
    // A run that goes on from a part has the stabiliser's state alone, and must make the same
    // frames as one that was not interrupted.
    if (begins || place % part_frames_ == 0) changed_.reset();
    const auto [areas, light] = is_known ? Changes() : changes_in(frame);
    const bool has_changed = !areas.empty() || light.defined();
    const auto complete = [=, this, light = light] {
      if (begins) {
        stabiliser_.restore(resumed);
        result_ = resumed.output;
      }
      const bool is_new = has_changed || (is_lit_ && !is_known);
      if (is_new) {
        is_lit_ = light.defined();
        const at::Tensor made =
            is_lit_ ? frame_ops::add_cells(light, made_, /*clamps=*/false) : made_;
        result_ = stabilises_ ? stabiliser_.push(frame.clamp(0, 1), made) : made;
      }
      if (stabilises_) keep_state(place + 1);
      emit({result_, /*repeats=*/!is_new && !begins});
    };
    if (areas.empty()) line_.push({}, 0, [=](ClipResult&) { complete(); });
    const Size size{frame.size(2), frame.size(1)};
    for (const Area& area : areas) {
      const Area seen = area.with_margin(margin_, size);
      const bool last = &area == &areas.back();
      const auto finish = [=, this](ClipResult& result) {
        if (area.pixels() == size.width * size.height) {
          made_ = result.take(0);
        } else {
          put(area, seen, result.take(0));
        }
        if (last) complete();
      };
      line_.push({seen.of(frame)}, 1, finish);
    }
  }

  void flush() override { line_.finish(); }
  ModelWork work() const override { return line_.work(); }

 private:
  Changes changes_in(const at::Tensor& frame) {
    if (reuses_) return changed_.push(frame, margin_);
    return {{Area{{0, frame.size(1)}, {0, frame.size(2)}}}, {}};
  }

  /// Takes an area from what the model has made of it and its surroundings.
  void put(const Area& area, const Area& seen, const at::Tensor& result) {
    const Area within{{area.rows.first - seen.rows.first, area.rows.count},
                      {area.cols.first - seen.cols.first, area.cols.count}};
    area.of(made_, scale()).copy_(within.of(result, scale()));
  }

  std::filesystem::path state_file(std::int64_t frame) const {
    return parts_ / fmt::format("stabiliser-{}{}.safetensors", state_tag_, frame);
  }

  /// What an interrupted run kept for frame `next` of the video; nothing if it lacks the source.
  Stabiliser::History stored_history(std::int64_t next) const {
    const auto file = checkpoint::read_safetensors(state_file(next));
    if (!file.has("source")) return {};  // up to release 2a1c1b8
    // Copies: the file is removed while its frames are still needed.
    return {file.tensor("source").clone().to(device()),
            file.tensor("last").squeeze(0).clone().to(device())};
  }

  /// Keeps the state with which frame `next` of the video will be made, if a part of the run begins
  /// there: an interrupted run then goes on from any finished part with the frames that it would
  /// have made. Comes before the frame before is handed on: a finished part has its state.
  void keep_state(std::int64_t next) const {
    if (parts_.empty() || next % part_frames_ != 0) return;
    const auto& [source, output] = stabiliser_.history();
    checkpoint::write_safetensors(state_file(next),
                                  {{"source", source.cpu()}, {"last", output.unsqueeze(0).cpu()}},
                                  {{"format", "pt"}});
    // Frames that wait for the writer, at most: so far back a part may still be unfinished.
    constexpr std::int64_t frames_under_way = 96;  // including the PNG writer's 32
    const std::int64_t parts_under_way = 1 + (frames_under_way + part_frames_ - 1) / part_frames_;
    std::error_code not_there;
    std::filesystem::remove(state_file(next - (parts_under_way + 1) * part_frames_), not_there);
  }

  const bool stabilises_;
  const bool reuses_;
  const std::int64_t margin_;          ///< around an area that is made by itself, in source pixels
  const std::filesystem::path parts_;  ///< folder of the run's parts; empty: nothing is kept
  const std::int64_t part_frames_;
  const std::string state_tag_;
  Stabiliser stabiliser_;
  ChangedAreas changed_;
  at::Tensor made_;      ///< `[3, H, W]`: what the model has made last of each area
  bool is_lit_ = false;  ///< the last result is brighter or darker than `made_`
  at::Tensor result_;    ///< of the frame that was finished last
  Scene scene_;
  std::int64_t next_ = 0;  ///< number in the scene of the frame that comes next
  ClipLine line_;          ///< the last member: it uses the others
};

/// Drives a model that works on scenes in its own way.
class OwnScenes : public SceneDriver {
 public:
  explicit OwnScenes(std::unique_ptr<SceneModel> model) : model_(std::move(model)) {
    copy_output(*model_);
    model_->deliver_to([this](const at::Tensor& frame) { emit({frame}); });
  }

  void begin(const Scene& scene) override { model_->begin(scene); }
  void add_frame(const SceneFrame& frame) override { emit_all(model_->push(frame.pixels)); }
  void end_scene() override { emit_all(model_->end()); }
  void flush() override { emit_all(model_->finish()); }
  ModelWork work() const override { return model_->work(); }

 private:
  void emit_all(const std::vector<at::Tensor>& frames) {
    for (const at::Tensor& frame : frames) emit({frame});
  }

  std::unique_ptr<SceneModel> model_;
};

}  // namespace

std::unique_ptr<SceneDriver> drive_scenes(model::ClipModel& model, const SceneSettings& settings,
                                          const ModelPlan& plan) {
  if (model::StreamingModel* streaming = Capabilities(model).streaming) {
    if (plan.chunk > 0) {
      SceneSettings corrected = settings;
      corrected.color_fix = "none";  // the runs do it
      corrected.reuse = false;       // as when it streams
      return std::make_unique<ChunkedModel>(streaming->runs(settings), corrected, plan);
    }
    SceneSettings tiled = settings;
    tiled.tiles.tile = plan.tile;
    return std::make_unique<OwnScenes>(streaming->stream(tiled, plan.on_host));
  }
  if (auto scenes = model.scenes(settings)) return std::make_unique<OwnScenes>(std::move(scenes));
  if (settings.repeats != 1) {
    throw Error(ExitCode::usage,
                fmt::format("{} does not support --repeat-frames; omit it", model.description()));
  }
  if (model.rules().frames_alone) return std::make_unique<FramewiseModel>(model, settings, plan);
  if (auto split = drive_split_model(model, settings, plan)) return split;
  auto chunks = std::make_unique<ChunkedModel>(model, settings, plan);
  if (!settings.reuse) return chunks;
  return std::make_unique<RepeatResumer>(std::move(chunks), plan.chunk);
}

bool reuses_in_chunks(model::ClipModel& model, const SceneSettings& settings) {
  return settings.reuse && !model.rules().frames_alone && !model.scenes(settings);
}

std::vector<at::Tensor> upscale_scene(SceneModel& model, const std::vector<at::Tensor>& frames,
                                      c10::Device destination) {
  std::vector<at::Tensor> results;
  const auto keep = [&](const std::vector<at::Tensor>& finished) {
    for (const at::Tensor& frame : finished) results.push_back(frame.to(destination));
    throw_if_interrupted();
  };
  model.begin({});
  for (const at::Tensor& frame : frames) keep(model.push(frame.contiguous().to(model.device())));
  keep(model.end());
  keep(model.finish());
  return results;
}

std::unique_ptr<SceneModel> make_scene_model(model::ClipModel& model,
                                             const SceneSettings& settings) {
  if (Capabilities(model).streaming == nullptr) {
    if (auto scenes = model.scenes(settings)) return scenes;
  }
  return make_budgeted_scenes({&model}, settings);
}

}  // namespace oasis::infer
