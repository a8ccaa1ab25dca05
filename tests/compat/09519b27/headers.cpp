// Uses everything that release 09519b27 added to the public headers. This file must keep compiling
// and linking.
#include <oasis/train/training_network.h>

namespace release_09519b27 {

double train(const std::filesystem::path& folder, const at::Tensor& clip,
             const oasis::nn::HeadMap& map) {
  oasis::train::TrainingNetwork network(folder, oasis::model::LoadOptions());
  [[maybe_unused]] const oasis::model::Network& base = network;
  network.set_head_map(map);
  network.set_timestep(556.0, 0.556);
  network.save(folder);
  return network.fit_projector({network.encode(clip)});
}

}  // namespace release_09519b27
