#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <limits>
#include <vector>

namespace oasis::infer {

/// The peak memory use of a plan, excluding weights, in bytes.
struct MemoryNeed {
  std::int64_t device = 0;
  std::int64_t host = 0;  ///< includes `pinned`; a plan for the CPU needs `host` + `device`
  std::int64_t pinned = 0;
};

/// The memory that a plan may use, in bytes.
struct MemoryBudget {
  enum class Kind {
    budget,  ///< a limit set by the caller; no margin is added and no plan is refused
    cpu,
    gpu,
  };
  static constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

  Kind kind = Kind::budget;
  std::int64_t device = kUnlimited;  ///< free memory on each device
  std::int64_t host = kUnlimited;    ///< free host RAM, if the devices are GPUs
  std::int64_t weights = 0;          ///< VRAM that this process holds already
  std::int64_t others = 0;           ///< VRAM that other programs hold
  bool shared = false;               ///< whether a GPU's VRAM is the host's RAM

  /// The part of `need` that counts against `device`.
  std::int64_t on_device(const MemoryNeed& need) const;

  /// The memory to leave free in addition to `need`. On a GPU it is for cuDNN's workspace and for
  /// fragmentation; on the CPU, for the codecs and for other programs.
  std::int64_t margin(const MemoryNeed& need) const;

  /// Whether `need` fits together with the fraction `of_margin` of its margin. A GPU plan may use
  /// three quarters of the free host RAM, and pin half of the free host RAM.
  bool holds(const MemoryNeed& need, double of_margin = 1) const;
  bool host_holds(const MemoryNeed& need) const;
};

/// Returns the budget for a `TileSettings::memory_budget` of `bytes`; 0 means no limit.
MemoryBudget fixed_budget(std::int64_t bytes);

/// Measures the free memory on the fullest of `devices`, whose weights must already be loaded. The
/// memory of a device that is listed several times is divided equally. See `claim_gpu_memory` for
/// the side effect on GPUs.
MemoryBudget measure_budget(const std::vector<c10::Device>& devices);

}  // namespace oasis::infer
