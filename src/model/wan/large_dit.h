#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "checkpoint/tensor_file.h"
#include "oasis/model/clip_model.h"
#include "oasis/model/wan_dit.h"

namespace oasis::model {

/// The fewest parameters of a large DiT. Smaller ones would save little memory, and they run on
/// small tiles, where reading the weights for each tile would cost much time.
inline constexpr std::int64_t kLargeDitParameters = 100'000'000;

/// Whether the DiT is large, the device is the CPU and the file is on a local disk.
bool leaves_dit_in_file(const WanDitConfig& config, const std::filesystem::path& file,
                        const LoadOptions& options);

/// Opens a DiT for inference, and leaves its blocks' weights in `file` (see `WanDit`). Returns null
/// unless `leaves_dit_in_file`; the caller then loads the DiT whole. Throws `oasis::Error` if the
/// file does not fit `config`.
std::shared_ptr<WanDit> open_large_dit(const WanDitConfig& config,
                                       const std::filesystem::path& file,
                                       const LoadOptions& options,
                                       const checkpoint::TensorFile::Rename& rename = {});

}  // namespace oasis::model
