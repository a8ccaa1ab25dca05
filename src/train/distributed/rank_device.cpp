#include "train/distributed/rank_device.h"

#include <fmt/format.h>

#include "core/selected_gpu.h"
#include "oasis/core/device.h"
#include "train/extensions.h"

namespace oasis::train {

c10::Device device_of_rank(const std::string& name, const Placement& placement) {
  const c10::Device device = parse_device(name);
  if (placement.world == 1 || !device.is_cuda() || name.starts_with("cuda:")) return device;
  return parse_device(fmt::format("cuda:{}", placement.local_rank));
}

TrainConfig load_config_of_rank(const std::filesystem::path& config,
                                const std::vector<std::string>& overrides, const std::string& name,
                                const Extensions& extensions) {
  const auto select = [&name] {
    select_gpu(device_of_rank(name, find_placement(process_environment)));
  };
  // Without a user's code to run first, a mistake in the configuration is reported before a missing
  // GPU.
  if (extensions.configure) select();
  TrainConfig loaded =
      load_train_config(config, overrides, ConfigUse::training, supplied_by(extensions));
  select();
  return loaded;
}

}  // namespace oasis::train
