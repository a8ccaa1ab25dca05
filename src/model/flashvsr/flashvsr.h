#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "checkpoint/state_dict.h"
#include "model/flashvsr/network/frame_decoder.h"
#include "model/flashvsr/network/projector.h"
#include "model/flashvsr/network/transformer.h"
#include "model/flashvsr/settings.h"
#include "model/stage_timer.h"
#include "model/streaming_model.h"
#include "oasis/model/clip_model.h"

namespace oasis::flashvsr {

/// The published tensors of the three parts, and the embedded prompt `[rows, text_dim]` of the
/// training, whose rows all count, zeros too.
struct Weights {
  checkpoint::StateDict projector;
  std::filesystem::path dit;  ///< its safetensors file
  checkpoint::StateDict decoder;
  at::Tensor prompt;
};

/// What one chunk comes to.
struct Chunk {
  at::Tensor latent;  ///< [1, C, n, H/8, W/8]; undefined if there were tiles
  at::Tensor frames;  ///< [1, 3, F, H, W], about -1 to 1
  at::Tensor lq;      ///< the LQ frames of the same numbers, [1, 3, F, H, W]
};

/// A part of the frames, in pixels of the result, all multiples of 128.
struct Tile {
  std::int64_t top = 0;
  std::int64_t left = 0;
  std::int64_t height = 0;
  std::int64_t width = 0;
  at::Tensor weight;  ///< [height, width]: its share of the result
};

/// A loaded FlashVSR model and what it remembers of the video that streams through it.
class FlashVsr : public model::ClipModel, public model::StreamingModel {
 public:
  /// `oasis::Error` for weights that do not fit the settings.
  FlashVsr(const Settings& settings, const Weights& weights, const model::LoadOptions& options);

  static std::unique_ptr<FlashVsr> load(const model::ModelFolder& model,
                                        const model::LoadOptions& options);

  const Settings& settings() const { return settings_; }
  const model::LoadOptions& options() const { return options_; }
  /// How often it is shown each frame: "repeat-frames" of the options, or else 1.
  std::int64_t repeats() const;

  /// A new video begins.
  void reset();

  /// LQ frames that the next chunk reads. Latent frame j is decoded to frame 0 (j = 0) or to frames
  /// 4j-3 to 4j, and takes a look at the LQ frames up to 4j+4.
  std::int64_t frames_wanted() const;

  /// Whether the caches of the transformer wait for the next chunk in bfloat16 and on the host.
  void keep_caches_small(bool small);

  /// From now on the model sees the frames in tiles of one size, each as a video of its own, whose
  /// results are added up by weight; without any, whole frames. A new video begins.
  void use_tiles(std::vector<Tile> tiles);

  /// The next chunk. lq `[1, 3, frames_wanted(), H, W]` in [-1, 1], already at the size of the
  /// result, whose sides are multiples of 128. `noise` `[1, C, n, H/8, W/8]`; undefined: that of
  /// `latent_noise`. Four frames fewer are finished than have been read.
  Chunk next(const at::Tensor& lq, at::Tensor noise = {});

  /// The stages of `next`: LQ frames -> tokens -> latent -> frames. Each goes on where it left off.
  at::Tensor project(const at::Tensor& lq);
  at::Tensor restore(const at::Tensor& noise, const at::Tensor& tokens);
  at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq);

  /// Each clip as a video of its own (see `Stream`).
  at::Tensor upscale(const at::Tensor& lq) override;
  c10::Device device() const override { return options_.device; }
  model::ClipRules rules() const override { return {.corrects_colors = true}; }
  std::unique_ptr<model::SceneModel> scenes(const model::SceneSettings& settings) override;
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override;
  model::StageTimes times() const override { return times_.seconds(); }
  std::int64_t chunks() const { return chunks_; }  ///< since the model was made
  std::string description() const override;

  std::unique_ptr<model::SceneModel> stream(const model::SceneSettings& settings,
                                            bool caches_on_host) override;
  model::StreamBytes stream_bytes(const model::TilePlan& tiles, bool caches_on_host) const override;
  std::unique_ptr<model::ClipModel> runs(const model::SceneSettings& settings) override;
  std::vector<std::int64_t> run_lengths() const override;

 private:
  /// What the parts remember of a video.
  struct Past {
    LqProjector::Past projector;
    Transformer::Past transformer;
    model::CausalStream decoder;
  };
  void exchange(Past& past);
  at::Tensor upscale_tiles(const at::Tensor& seen, const at::Tensor& lq, const at::Tensor& noise);

  bool at_start() const { return next_latent_ == 0; }
  std::int64_t chunk_latents() const { return settings_.stream.chunk_latents[at_start() ? 0 : 1]; }
  at::Tensor make_noise(const at::Tensor& lq) const;

  Settings settings_;
  model::LoadOptions options_;
  LqProjector projector_;
  std::unique_ptr<Transformer> transformer_;
  std::int64_t block_buffer_bytes_ = 0;  ///< see `WanDit::block_buffer_bytes`
  std::unique_ptr<FrameDecoder> decoder_;
  std::vector<Tile> tiles_;
  std::vector<Past> pasts_;  ///< of each tile
  std::int64_t next_latent_ = 0;
  std::int64_t chunks_ = 0;
  at::Tensor lookahead_;  ///< the last four LQ frames, read but not finished
  model::StageClocks times_;
};

}  // namespace oasis::flashvsr
