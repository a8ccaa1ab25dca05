#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "model/decoders/decoder.h"
#include "model/model_folder.h"
#include "model/wan/wan_yaml.h"
#include "frame_ops/color/color_fix.h"

/// FlashVSR (arXiv 2510.12747) and FlashVSR+ (arXiv 2610.17552): x4 upscalers of videos that take
/// one diffusion step and remember what they have seen, so that a video of any length streams
/// through them. The published versions are one model with different settings.
namespace oasis::flashvsr {

/// How far the self-attention of one layer sees.
struct LayerReach {
  std::int64_t local_range = 11;   ///< blocks along each side, see `near_blocks`
  std::int64_t cached_groups = 3;  ///< groups of latent frames before the chunk

  bool operator==(const LayerReach&) const = default;
};

/// How a video is cut into chunks, and which blocks their self-attention chooses. The defaults are
/// those of v1 and v1.1.
struct StreamSettings {
  std::array<std::int64_t, 2> chunk_latents{6, 2};  ///< of the first chunk, of each other one
  /// Key blocks that a set of query blocks takes, as a share of n², n the blocks of a group.
  /// 0: `sparse_ratio`, divided by the picture's size in units of 768 x 1280.
  double topk_ratio = 0;
  double sparse_ratio = 2;
  bool whole_chunk = false;        ///< `SelectionRules::whole_chunk`
  bool never_empty = false;        ///< `SelectionRules::never_empty`
  std::vector<LayerReach> layers;  ///< one for each layer of the transformer

  /// `SelectionRules::topk` for groups of rows x cols blocks.
  std::int64_t topk(std::int64_t rows, std::int64_t cols) const;
};

/// The part that makes tokens of the LQ frames.
struct ProjectorSettings {
  /// What stands before each clip of four frames: its own last two (v1) instead of the last two of
  /// the clip before. Weights of one kind do not fail with the other; the pictures are wrong.
  bool own_clip = false;
  std::array<std::int64_t, 2> widths{2048, 3072};
  std::int64_t unshuffle = 16;  ///< pixels along each side that become channels of one token
};

struct DecoderSettings {
  /// Wan's own decoder, if it is to be used in place of the small one that looks at the LQ frames.
  std::shared_ptr<const model::DecoderConfig> wan_vae;
  std::array<std::int64_t, 4> widths{512, 256, 128, 128};  ///< of the small one
};

/// `model.yaml` of a FlashVSR folder.
struct Settings : model::ModelCard {
  std::string version;  ///< for people; the program looks at what follows
  model::WanDitConfig dit;
  model::WanVaeConfig vae = model::WanVaeConfig::wan21();  ///< latent channels, Wan's decoder
  ProjectorSettings projector;
  DecoderSettings decoder;
  StreamSettings stream;
  double timestep = 1000;
  double sigma = 1;
  frame_ops::ColorFix color_fix = frame_ops::ColorFix::none;
};

/// Reads and checks `folder/model.yaml`. `oasis::Error` (usage) with file and line.
Settings read_settings(const model::ModelFolder& folder);

/// Writes `folder/model.yaml` with the hashes of the safetensors files that lie in the folder.
void write_settings(const std::filesystem::path& folder, const Settings& settings);

}  // namespace oasis::flashvsr
