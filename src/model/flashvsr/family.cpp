#include "model/family.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <utility>

#include "model/flashvsr/convert.h"
#include "model/flashvsr/flashvsr.h"
#include "model/flashvsr/flop_count.h"
#include "model/flashvsr/memory.h"
#include "model/flashvsr/versions.h"
#include "model/stages.h"

namespace oasis::flashvsr {
namespace {

constexpr double kGiga = 1e9, kTera = 1e12;

/// Returns the TFLOP per 16 frames and the size of the 16-bit KV caches at common output sizes.
nlohmann::ordered_json common_sizes(const Settings& settings) {
  const double chunks = 16 / static_cast<double>(4 * settings.stream.chunk_latents[1]);
  auto rows = nlohmann::ordered_json::array();
  for (const auto& [width, height] :
       {std::pair{1408, 768}, {1920, 1152}, {2560, 1536}, {3840, 2176}}) {
    const auto macs = chunk_macs(settings, height, width);
    const double other = macs.project + macs.dit.linears + macs.dit.cross_attention + macs.decode;
    rows.push_back({{"name", fmt::format("{}x{}", width, height)},
                    {"self_attention_tflop", 2 * chunks * macs.dit.self_attention / kTera},
                    {"other_tflop", 2 * chunks * other / kTera},
                    {"cache_bytes", cache_bytes(settings, at::kBFloat16, height, width)}});
  }
  return rows;
}

/// Returns the stages of one steady-state chunk, as in the middle of a video.
model::Stages open_stages(const model::ModelFolder& folder, const model::LoadOptions& options,
                          const model::ClipExtent& asked) {
  const auto rounded = [](std::int64_t side) { return (side + 31) / 32 * 32; };
  const std::int64_t height = rounded(asked.height), width = rounded(asked.width);
  const std::shared_ptr<FlashVsr> model = FlashVsr::load(folder, options);
  const auto& settings = model->settings();
  const auto next_frames = [&] {
    return model::random_clip(
        {model->frames_wanted(), model::kScale * height, model::kScale * width}, options.device);
  };
  // Run two chunks first to fill the caches.
  for (int chunk = 0; chunk < 2; ++chunk) model->next(next_frames());
  const at::Tensor lq = next_frames();
  const at::Tensor noise = at::randn(
      {1, settings.dit.in_channels, settings.stream.chunk_latents[1], height / 2, width / 2},
      options.device);
  const auto macs = chunk_macs(settings, lq.size(3), lq.size(4));
  const auto tokens = std::make_shared<at::Tensor>(), latent = std::make_shared<at::Tensor>();
  return {{{"model", settings.name},
           {"dit_blocks", settings.dit.layers},
           {"dit_self_attention_gflop", 2 * macs.dit.self_attention / kGiga},
           {"for_16_frames", common_sizes(settings)}},
          {{"project", 2 * macs.project, [=] { *tokens = model->project(lq); }},
           {"dit", 2 * macs.dit.total(), [=] { *latent = model->restore(noise, *tokens); }},
           {"decode", 2 * macs.decode, [=] { model->decode(*latent, lq); }}},
          {lq.size(2), height, width}};
}

std::unique_ptr<model::ClipModel> open_folder(const model::ModelFolder& folder,
                                              const model::LoadOptions& options) {
  return FlashVsr::load(folder, options);
}

void convert_folder(const std::filesystem::path& transformer, const std::filesystem::path& folder,
                    const model::Credit&) {
  convert_flashvsr(transformer.parent_path(), folder);
}

}  // namespace
}  // namespace oasis::flashvsr

namespace oasis::model {

Family flashvsr_family() {
  return {.name = "flashvsr",
          .open = &flashvsr::open_folder,
          .options = {{"repeat-frames",
                       "FlashVSR only: feed each frame to the model this many times, which reduces "
                       "ghosting in fast motion but takes longer",
                       {"1", "2", "4"}}},
          .new_models = flashvsr::published_names(),
          .convert = &flashvsr::convert_folder,
          .stages = &flashvsr::open_stages};
}

}  // namespace oasis::model
