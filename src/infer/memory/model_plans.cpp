#include "infer/memory/model_plans.h"

#include <ATen/Context.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "frame_ops/temporal/stabilise.h"
#include "infer/capabilities.h"
#include "infer/clip_upscaler.h"
#include "model/tiles.h"

namespace oasis::infer {
namespace {

constexpr std::int64_t kShortestChunk = 5;

// Penalties and weights in the estimate `CostedPlan::work`.
constexpr double kHostWork = 1.1;  // offloaded results or caches are copied to the host and back
// A streaming model that runs in chunks loses its caches each time.
constexpr double kRunWork = 1.25;
constexpr double kTileWork = 1e-4;  // added per tile, so that ties go to the coarser grid
constexpr double kDitWork = 0.4;  // the DiT's fraction of the arithmetic; the rest is the decoder's
constexpr std::int64_t kChunkStartFrames = 4;  // a causal model pads the start of a clip

/// One way to split the frame into tiles.
struct TileGrid {
  model::TilePlan tiles;
  bool as_requested = true;

  Size tile() const { return {tiles.cols.front().count, tiles.rows.front().count}; }
  double work() const {
    return static_cast<double>(tiles.count() * frame_bytes(tile())) /
               static_cast<double>(frame_bytes(tiles.frame)) +
           kTileWork * static_cast<double>(tiles.count());
  }
};

std::vector<TileGrid> tile_grids(const model::ClipRules& rules, Size frame,
                                 const TileSettings& settings) {
  const TileGrid requested{model::tiles_for(rules, frame, settings.tile, settings.overlap)};
  if (rules.per_pixel_local) return {requested};
  const bool automatic = settings.tile == Size{};
  const Size largest = requested.tile();
  std::vector<TileGrid> grids;
  if (!automatic) grids.push_back(requested);
  const auto widths = model::tile_sides(rules, frame.width, settings.overlap);
  const auto heights = model::tile_sides(rules, frame.height, settings.overlap);
  for (const std::int64_t width : widths) {
    for (const std::int64_t height : heights) {
      const bool smallest = width == widths.back() && height == heights.back();
      const bool slow = rules.most_pixels > 0 && width * height > rules.most_pixels;
      if ((slow && !smallest) || width > largest.width || height > largest.height) continue;
      grids.push_back(
          {model::tiles_for(rules, frame, {width, height}, settings.overlap), automatic});
    }
  }
  return grids;
}

/// Returns the grid with the least work among those whose tiles are small enough for a DiT.
std::optional<TileGrid> coarsest_dit_grid(const std::vector<TileGrid>& grids) {
  std::optional<TileGrid> coarsest;
  for (const TileGrid& grid : grids) {
    if (grid.tile().width * grid.tile().height > model::kMostDitPixels) continue;
    if (!coarsest || grid.work() < coarsest->work()) coarsest = grid;
  }
  return coarsest;
}

/// Returns `longest` and shorter valid chunk lengths, each about an eighth below the previous one.
std::vector<std::int64_t> chunk_lengths(std::int64_t longest, std::int64_t frame_step) {
  const std::int64_t step = (4 + frame_step - 1) / frame_step * frame_step;
  std::vector<std::int64_t> lengths{longest};
  while (lengths.back() - step >= kShortestChunk) {
    lengths.push_back(lengths.back() - step * std::max<std::int64_t>(1, lengths.back() / step / 8));
  }
  return lengths;
}

/// The bytes of source frames, which stay on the device for colour correction until their results
/// are finished. HDR frames also keep the SDR-like model input and the residual that it omits.
std::int64_t source_bytes(const VideoExtent& video, std::int64_t frames) {
  return frame_bytes(video.frame) * frames * (video.hdr ? 3 : 1);
}

/// Lists the plans of one model.
class PlanList {
 public:
  /// `halves` are given for a model that runs split in two (infer/split_scenes.h).
  PlanList(const model::ClipModel& model, std::int64_t copies, const SceneSettings& settings,
           const VideoExtent& video, std::optional<model::SplitModel> halves = {})
      : model_(model),
        halves_(std::move(halves)),
        rules_(model.rules()),
        settings_(settings),
        video_(video),
        grids_(tile_grids(rules_, video.frame, settings.tiles)),
        backlog_(copies > 1 || works_ahead() ? 2 * copies : 0) {}

  void add_frames() {
    for (const TileGrid& grid : grids_) {
      if (!can_index(grid, 1)) continue;
      const ModelPlan plan{1, 0, grid.tile(), grid.tiles.count(), false};
      plans_.push_back({plan, framewise_cost(plan), grid.work(), true, grid.as_requested});
    }
  }

  void add_chunks(std::int64_t chunk, std::int64_t overlap, double surcharge, bool keeps_chunk) {
    const double in_time = surcharge * static_cast<double>(chunk + kChunkStartFrames) /
                           static_cast<double>(std::max<std::int64_t>(1, chunk - overlap));
    for (const TileGrid& grid : grids_) {
      if (!can_index(grid, video_.frames == 0 ? chunk : std::min(chunk, video_.frames + 3)))
        continue;
      for (const bool on_host : {false, true}) {
        const ModelPlan plan{chunk, overlap, grid.tile(), grid.tiles.count(), on_host};
        plans_.push_back({plan, clip_cost(plan), in_time * grid.work() * (on_host ? kHostWork : 1),
                          keeps_chunk, grid.as_requested});
      }
    }
  }

  /// Repeats the plans of `add_chunks` with the DiT on its largest tiles, where that saves work.
  void add_dit_tiles(const model::LatentModel& stages) {
    if (!stages.has_latent() || settings_.tiles.tile != Size{}) return;
    const std::optional<TileGrid> coarse = coarsest_dit_grid(grids_);
    if (!coarse) return;
    const std::vector<CostedPlan> wide = wide_decoder_plans(*coarse);
    for (const CostedPlan& each : std::vector(plans_)) {
      if (each.plan.tiles > coarse->tiles.count()) add_with_dit(each, *coarse, stages);
    }
    // The decoder's tiles span the borders of the DiT's tiles, so those need less overlap.
    TileSettings closer = settings_.tiles;
    closer.overlap /= 2;
    const TileGrid close =
        coarsest_dit_grid(tile_grids(rules_, video_.frame, closer)).value_or(*coarse);
    for (CostedPlan each : wide) {
      each.plan.dit_overlap = closer.overlap;
      add_with_dit(each, close, stages);
    }
  }

  void add_streams(const model::StreamingModel& streaming) {
    for (const TileGrid& grid : grids_) {
      for (const bool on_host : {false, true}) {
        const model::StreamBytes bytes = streaming.stream_bytes(grid.tiles, on_host);
        if (!can_index(grid, bytes.frames)) continue;
        const ModelCost cost{.held = bytes.held + source_bytes(video_, 2 * bytes.frames),
                             .working = bytes.working,
                             .delivering = bytes.frames * frame_bytes(video_.frame, rules_.scale),
                             .host = bytes.host,
                             .pinned = model_.device().is_cpu() ? 0 : bytes.host,
                             .burst = bytes.frames};
        plans_.push_back({{0, 0, grid.tile(), grid.tiles.count(), on_host},
                          cost,
                          grid.work() * (on_host ? kHostWork : 1),
                          true,
                          grid.as_requested});
      }
    }
  }

  std::vector<CostedPlan> sorted() && {
    std::ranges::stable_sort(plans_, {}, &CostedPlan::work);
    return std::move(plans_);
  }

 private:
  /// Adds a copy of the plan `each` in which the DiT runs on the tiles of `grid`.
  void add_with_dit(CostedPlan each, const TileGrid& grid, const model::LatentModel& stages) {
    const Size tile = grid.tile(), whole = grid.tiles.padded;
    const std::int64_t frames = each.cost.burst;
    const model::LatentCost dit = stages.latent_cost(frames, tile.height, tile.width);
    if (!is_indexable(dit.largest_tensor)) return;
    const double fine =
        TileGrid{model::tiles_for(rules_, video_.frame, each.plan.tile, settings_.tiles.overlap)}
            .work();
    each.work *= 1 - kDitWork + kDitWork * grid.work() / fine;
    each.plan.dit_tile = tile;
    each.plan.dit_tiles = grid.tiles.count();
    each.cost.held += dit.cached_bytes;
    each.cost.working = stages.latent_cost(frames, whole.height, whole.width).latent_bytes +
                        std::max(each.cost.working, frames * frame_bytes(tile) + dit.working_bytes);
    plans_.push_back(each);
  }

  /// For a model that limits its DiT to small tiles, returns plans whose decoder tiles are larger
  /// than those of `dit`. They decode the blended latent, instead of decoding every overlap twice.
  std::vector<CostedPlan> wide_decoder_plans(const TileGrid& dit) const {
    model::ClipRules rules = rules_;
    rules.most_pixels = model::kMostDitPixels;
    std::vector<TileGrid> wider = tile_grids(rules, video_.frame, settings_.tiles);
    std::erase_if(wider, [&](const TileGrid& grid) { return grid.work() >= dit.work(); });
    std::vector<CostedPlan> plans;
    for (const CostedPlan& each : plans_) {
      if (each.plan.tile != dit.tile()) continue;
      for (const TileGrid& grid : wider) {
        if (!can_index(grid, each.cost.burst)) continue;
        CostedPlan& wide = plans.emplace_back(each);
        wide.plan.tile = grid.tile();
        wide.plan.tiles = grid.tiles.count();
        wide.cost = clip_cost(wide.plan);
        wide.work *= grid.work() / dit.work();
      }
    }
    return plans;
  }

  bool is_indexable(std::int64_t elements) const {
    return model_.device().is_cpu() || elements <= std::numeric_limits<std::int32_t>::max();
  }

  bool can_index(const TileGrid& grid, std::int64_t frames) const {
    return is_indexable(model_.largest_tensor(frames, grid.tile().height, grid.tile().width));
  }

  bool works_ahead() const {
    return settings_.ahead && rules_.frames_alone && model_.device().is_cpu();
  }

  /// Returns the memory that the model uses under `plan`. A split model holds its chunk at the size
  /// of the source, and upscales one frame of it at a time.
  ModelCost clip_cost(const ModelPlan& plan) const {
    if (!halves_) return upscaler_cost(model_, plan);
    const ModelCost chunk = upscaler_cost(*halves_->restorer, plan);
    const ModelCost frame =
        upscaler_cost(*halves_->upscaler, {1, 0, plan.tile, plan.tiles, plan.on_host});
    // The latest upscaled frame is kept, and its tiles are freed before it is passed on.
    return {.held = chunk.held + frame.held + frame_bytes(video_.frame, rules_.scale),
            .working = std::max(chunk.working,
                                chunk.delivering + std::max(frame.working, frame.delivering)),
            .delivering = chunk.delivering,
            .host = chunk.host + frame.host,
            .burst = chunk.burst};
  }

  /// Returns the memory that `ClipUpscaler` and `ClipResult` use to run `model` under `plan`.
  ModelCost upscaler_cost(const model::ClipModel& model, const ModelPlan& plan) const {
    const std::int64_t scale = model.rules().scale;
    const bool continues = video_.frames == 0 || video_.frames > plan.chunk;
    const std::int64_t frames =
        continues ? plan.chunk : padded_length(video_.frames, rules_.frame_step);
    const std::int64_t earlier = continues ? plan.overlap + frames * backlog_ : 0;
    const bool packed = packs_tiles(model_.device(), frames, plan.tiles, scale, plan.on_host);
    const std::int64_t tile = frame_bytes(plan.tile, scale);
    const std::int64_t stored = packed ? tile / 2 : tile;

    ModelCost cost;
    cost.burst = frames;
    cost.held = source_bytes(video_, frames + earlier + 1);
    if (plan.tiles > 1) cost.held += plan.tiles * tile / 3;  // the blending weights
    // Even a model that reports no peak memory needs room for its output.
    cost.working = frames * frame_bytes(plan.tile) +
                   std::max(model.peak_bytes(frames, plan.tile.height, plan.tile.width),
                            frames * (packed ? tile + stored : tile));
    if (packed || plan.tiles > 1) cost.delivering = frame_bytes(video_.frame, scale);
    if (plan.on_host) {
      cost.host = (earlier + frames) * plan.tiles * stored;
    } else {
      cost.held += earlier * plan.tiles * stored;
      cost.working += frames * (plan.tiles - 1) * stored;
      cost.delivering += frames * plan.tiles * stored;
    }
    return cost;
  }

  /// `clip_cost` for a per-frame model, plus its previous output and the stabiliser's memory.
  ModelCost framewise_cost(const ModelPlan& plan) const {
    const std::int64_t frame = frame_bytes(video_.frame, rules_.scale);
    ModelCost cost = clip_cost(plan);
    cost.working = std::max(cost.working, cost.delivering);
    cost.delivering = 0;
    cost.held += frame;
    if (!settings_.stabilise || rules_.per_pixel_local) return cost;
    // The stabiliser needs the new output and, on the CPU, the brightness-adjusted frame. Its
    // unfused path also holds the clamped frame, and each pixel's lower bound while the upper bound
    // is pooled with 64-bit indices.
    const c10::Device device = model_.device();
    const bool present = !device.is_cuda() || at::hasCUDA();  // planning must work without a GPU
    const bool fused = present && frame_ops::stabilises_fused(device, rules_.scale);
    const std::int64_t stabilising = (device.is_cpu() ? 2 : fused ? 1 : 8) * frame;
    constexpr std::int64_t source_sized = 11;  // history, flow, masks and cell means
    cost.held += frame;
    cost.working = std::max(cost.working, stabilising + source_sized * frame_bytes(video_.frame));
    return cost;
  }

  const model::ClipModel& model_;
  const std::optional<model::SplitModel> halves_;
  const model::ClipRules rules_;
  const SceneSettings& settings_;
  const VideoExtent& video_;
  const std::vector<TileGrid> grids_;
  const std::int64_t backlog_;  ///< finished clips that may wait in `ClipLine`
  std::vector<CostedPlan> plans_;
};

std::vector<CostedPlan> streaming_plans(model::StreamingModel& streaming,
                                        const SceneSettings& settings, const VideoExtent& video) {
  // The overlap covers the frames at a chunk's ends, which lack past context or lookahead.
  constexpr std::int64_t overlap = 8;
  const auto runs = streaming.runs(settings);
  PlanList list(*runs, 1, settings, video);
  list.add_streams(streaming);
  for (const std::int64_t length : streaming.run_lengths()) {
    list.add_chunks(length, std::min(overlap, length / 2), kRunWork, true);
  }
  return std::move(list).sorted();
}

}  // namespace

ModelPlan unconstrained_plan(model::ClipModel& model, const SceneSettings& settings) {
  ModelPlan plan{.tile = settings.tiles.tile};
  if (model.scenes(settings)) return plan;
  const bool single = model.rules().frames_alone;
  plan.chunk = single ? 1 : settings.chunk;
  plan.overlap = single ? 0 : settings.overlap;
  return plan;
}

std::vector<CostedPlan> possible_plans(model::ClipModel& model, const SceneSettings& settings,
                                       const VideoExtent& video) {
  const Capabilities offers(model);
  if (offers.streaming != nullptr) return streaming_plans(*offers.streaming, settings, video);
  // A model that implements `scenes` itself and reports no cost manages its own memory.
  if (model.scenes(settings)) return {CostedPlan{unconstrained_plan(model, settings), {}}};
  PlanList list(model, static_cast<std::int64_t>(model.copies().size()), settings, video,
                offers.split());
  if (model.rules().frames_alone) {
    list.add_frames();
  } else {
    for (const std::int64_t chunk : chunk_lengths(settings.chunk, model.rules().frame_step)) {
      list.add_chunks(chunk, std::min(settings.overlap, chunk / 2), 1, chunk == settings.chunk);
    }
    if (offers.latent != nullptr) list.add_dit_tiles(*offers.latent);
  }
  return std::move(list).sorted();
}

}  // namespace oasis::infer
