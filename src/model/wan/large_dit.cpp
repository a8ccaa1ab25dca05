#include "model/wan/large_dit.h"

#include "model/wan/wan_dit_config.h"
#include "model/weights_room.h"

namespace oasis::model {

bool leaves_dit_in_file(const WanDitConfig& config, const std::filesystem::path& file,
                        const LoadOptions& options) {
  return options.device.is_cpu() && parameter_count(config) >= kLargeDitParameters &&
         checkpoint::is_local_file(file);
}

std::shared_ptr<WanDit> open_large_dit(const WanDitConfig& config,
                                       const std::filesystem::path& file,
                                       const LoadOptions& options,
                                       const checkpoint::TensorFile::Rename& rename) {
  if (!leaves_dit_in_file(config, file, options)) return nullptr;
  WanDitConfig in_memory = config;
  in_memory.layers = 1;
  require_room_for_dit(parameter_count(in_memory), options);
  return WanDit::with_blocks_in_file(config, options.precision,
                                     std::make_shared<checkpoint::TensorFile>(file, rename));
}

}  // namespace oasis::model
