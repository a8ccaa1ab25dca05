#include "jobs/plan/pattern_trial.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "model/oasis/model_description.h"
#include "nn/attention/mask/block_finder.h"
#include "oasis/core/error.h"
#include "oasis/nn/attention_pattern.h"
#include "oasis/nn/head_map.h"

namespace oasis::jobs {

void try_defined_patterns(const infer::Models& models, const infer::MemoryPlan& plan) {
  constexpr std::int64_t kTokenPixels = 4;  // of the input, along each side
  constexpr std::int64_t kQueries = 256;    // at a time
  for (std::size_t i = 0; i < models.size(); ++i) {
    const model::ModelDescription* about = model::description_of(*models[i]);
    if (about == nullptr || !about->decoder->uses_latent() || !about->head_map) continue;
    const infer::ModelPlan& layout = plan.models.at(i);
    const model::Size tile = layout.dit_tile == model::Size{} ? layout.tile : layout.dit_tile;
    const TokenGrid grid{1, tile.height / kTokenPixels, tile.width / kTokenPixels};
    for (const std::string& definition : nn::defined_patterns(*about->head_map)) {
      try {
        const nn::BlockFinder finder(nn::find_pattern(definition), grid);
        for (const at::Tensor& queries : finder.split(kQueries, 2 * kQueries))
          finder.block(queries);
      } catch (const Error& error) {
        throw Error(error.code(),
                    fmt::format("the head map of {} would fail on a scene of one frame: {}",
                                about->name, error.what()));
      }
    }
  }
}

}  // namespace oasis::jobs
