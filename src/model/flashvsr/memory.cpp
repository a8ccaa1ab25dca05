#include "model/flashvsr/memory.h"

#include <algorithm>
#include <bit>

#include "core/gpu_generation.h"
#include "core/precision.h"

namespace oasis::flashvsr {
namespace {

constexpr std::int64_t kFloat = 4;
constexpr std::int64_t kRgbFloats = 3 * kFloat;
constexpr std::int64_t kTokenPixels = 256;

/// The sizes that the memory of one tile depends on.
struct TileShape {
  const Settings& settings;
  c10::Device device;
  std::int64_t element;  ///< bytes per tensor element
  std::int64_t pixels;   ///< pixels per frame of the tile's output
  c10::ScalarType precision = c10::kFloat;

  /// Returns the bytes per element in the decoder.
  std::int64_t decoder_element() const {
    const bool widens = convolution_precision(precision, device) != precision;
    return widens ? kFloat : element;
  }
  std::int64_t latents() const { return std::ranges::max(settings.stream.chunk_latents); }
  std::int64_t frames() const { return 4 * latents(); }
  /// Returns the number of elements in one layer's keys for a group of two latent frames.
  std::int64_t group_values() const { return 2 * pixels / kTokenPixels * settings.dit.dim; }
};

std::int64_t transformer_bytes(const TileShape& tile) {
  const auto& dit = tile.settings.dit;
  const bool fused = has_fused_kernels(tile.device);
  const bool fused_attention = fused && runs_tensor_core_kernels(tile.device);
  const std::int64_t tokens = tile.latents() * tile.pixels / kTokenPixels;
  const std::int64_t row = tokens * dit.dim;  // The number of elements in a `[tokens, dim]` tensor.
  std::int64_t cached = 0;
  for (const LayerReach& reach : tile.settings.stream.layers) {
    cached = std::max(cached, reach.cached_groups * tile.group_values());
  }
  // Held throughout: the float32 residual stream, and the projector's tokens in two layouts.
  const std::int64_t held = row * (kFloat + 2 * tile.element);
  // Attention holds the normalised input, q, k, v, its output, and one layer's old and new KV
  // cache. Without the fused kernel, it also holds all keys and values in per-head layout, and the
  // copies gathered for one block.
  const std::int64_t attention = 5 * row + 4 * cached + (fused_attention ? 0 : 4 * (cached + row));
  const std::int64_t feed_forward = 3 * row + tokens * dit.ffn_dim * (fused ? 1 : 2);
  return held + std::max(attention, feed_forward) * tile.element;
}

std::int64_t decoder_bytes(const TileShape& tile) {
  const std::int64_t chunk = tile.frames() * kRgbFloats * tile.pixels;
  if (const auto& wan = tile.settings.decoder.wan_vae) {
    const model::ClipExtent lq{tile.frames(), 1, tile.pixels / 16};
    const bool bf16_caches = tile.decoder_element() != tile.element;
    return 2 * chunk + (bf16_caches ? wan->packed_step_bytes(lq, kFloat, bf16_caches)
                                    : wan->step_bytes(lq, tile.element));
  }
  const auto& widths = tile.settings.decoder.widths;
  // Count four frames of features at half resolution, and two feature maps of one frame at full
  // resolution. CPU convolutions need extra copies to change the memory layout.
  const std::int64_t values =
      widths[2] * (tile.device.is_cpu() ? 3 : 1) + widths[3] + std::max(widths[2], widths[3]);
  // The conditioning frames and the output frames are held throughout. On top of them come either
  // the feature maps or the concatenated copy of the output.
  return 2 * chunk + std::max(values * tile.decoder_element() * tile.pixels, chunk);
}

/// Returns the bytes of state that the projector and the decoder carry from chunk to chunk.
std::int64_t past_bytes(const TileShape& tile) {
  const auto& projector = tile.settings.projector;
  const auto& widths = tile.settings.decoder.widths;
  const std::int64_t unshuffled = 3 * projector.unshuffle * projector.unshuffle;
  return 2 * (unshuffled + projector.widths[0]) * tile.pixels / kTokenPixels * tile.element +
         3 *
             (widths[0] * tile.pixels / 64 + widths[1] * tile.pixels / 16 +
              widths[2] * tile.pixels / 4) *
             tile.decoder_element();
}

/// Returns the bytes of the bfloat16 KV caches in pinned memory, where allocations are rounded up
/// to powers of two. The smaller allocations of the first chunk stay pinned too.
std::int64_t pinned_cache_bytes(const TileShape& tile) {
  const auto block = [&](std::int64_t groups) {
    const auto bytes = static_cast<std::uint64_t>(2 * groups * tile.group_values());
    return groups == 0 ? 0 : static_cast<std::int64_t>(std::bit_ceil(bytes));
  };
  const StreamSettings& stream = tile.settings.stream;
  std::int64_t sum = 0;
  for (const LayerReach& reach : stream.layers) {
    const std::int64_t full = block(reach.cached_groups);
    const std::int64_t first = block(std::min(reach.cached_groups, stream.chunk_latents[0] / 2));
    sum += 2 * (first == full ? full : first + full);
  }
  return sum;
}

}  // namespace

std::int64_t cache_bytes(const Settings& settings, at::ScalarType precision, std::int64_t height,
                         std::int64_t width) {
  const TileShape tile{settings, c10::kCPU, static_cast<std::int64_t>(c10::elementSize(precision)),
                       height * width};
  std::int64_t groups = 0;
  for (const LayerReach& reach : settings.stream.layers) groups += reach.cached_groups;
  return 2 * groups * tile.group_values() * tile.element;
}

model::StreamBytes stream_bytes(const Settings& settings, const model::LoadOptions& loaded,
                                const model::TilePlan& tiles, bool caches_on_host) {
  const std::int64_t height = model::kScale * tiles.rows.front().count;
  const std::int64_t width = model::kScale * tiles.cols.front().count;
  const TileShape tile{settings, loaded.device,
                       static_cast<std::int64_t>(c10::elementSize(loaded.precision)),
                       height * width, loaded.precision};
  const std::int64_t count = tiles.count();
  const std::int64_t frame =
      kRgbFloats * model::kScale * model::kScale * tiles.padded.height * tiles.padded.width;

  model::StreamBytes bytes;
  bytes.frames = tile.frames();
  bytes.held = count * past_bytes(tile) + 4 * frame;  // four frames of lookahead
  if (!caches_on_host) {
    bytes.held += count * cache_bytes(settings, loaded.precision, height, width);
  } else if (loaded.device.is_cpu()) {
    bytes.host = count * cache_bytes(settings, at::kBFloat16, height, width);
  } else {
    bytes.host = count * pinned_cache_bytes(tile);
  }
  // A convolution copies its weights into its own layout. The projector's are by far the largest.
  const std::int64_t projecting =
      36 * settings.projector.widths[0] * settings.projector.widths[1] * tile.element;
  // Count the chunk's upscaled input twice, alone and joined with the lookahead frames. Also count
  // the previous chunk's output, since ending a scene may take two chunks.
  bytes.working = (3 * tile.frames() + 4) * frame +
                  std::max({transformer_bytes(tile), decoder_bytes(tile), projecting});
  if (count > 1) {
    bytes.held += count * kFloat * tile.pixels;  // the blending weights
    bytes.working += tile.frames() * frame;      // the sum of the tiles
  }
  return bytes;
}

}  // namespace oasis::flashvsr
