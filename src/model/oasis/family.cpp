#include "model/family.h"

#include "model/oasis/flop_count.h"
#include "model/oasis/oasis_model.h"
#include "model/stages.h"

namespace oasis::model {
namespace {

constexpr std::int64_t kFullSize = 1536;  // width of Wan2.1-1.3B's transformer
constexpr double kGiga = 1e9;

std::unique_ptr<ClipModel> open_oasis(const ModelFolder& folder, const LoadOptions& options) {
  return OasisModel::load(folder, options);
}

std::string merit_of_oasis(const ModelFolder& folder) {
  const bool full = folder.card.trained && read_model_description(folder).dit.dim >= kFullSize;
  return full ? "a trained full-size OASIS" : "";
}

Stages stages_of_oasis(const ModelFolder& folder, const LoadOptions& options,
                       const ClipExtent& extent) {
  const std::shared_ptr<OasisModel> model = OasisModel::load(folder, options);
  const at::Tensor lq = random_clip(extent, options.device);
  const StageMacs macs =
      stage_macs(model->about(), latent_of(extent.frames, extent.height, extent.width));
  const auto latent = std::make_shared<at::Tensor>(), restored = std::make_shared<at::Tensor>();
  return {{{"model", model->about().name},
           {"decoder", model->about().decoder->kind()},
           {"dit_blocks", model->about().dit.layers},
           {"dit_linear_gflop", 2 * macs.dit.linears / kGiga},
           {"dit_self_attention_gflop", 2 * macs.dit.self_attention / kGiga}},
          {{"project", 2 * macs.project, [=] { *latent = model->project(lq); }},
           {"dit", 2 * macs.dit.total(), [=] { *restored = model->restore(*latent); }},
           {"decode", 2 * macs.decode, [=] { model->decode(*restored, lq); }}},
          extent};
}

}  // namespace

Family oasis_family() {
  return {.name = "oasis",
          .open = &open_oasis,
          .new_models = model_sizes(),
          .stages = &stages_of_oasis,
          .merit = &merit_of_oasis};
}

}  // namespace oasis::model
