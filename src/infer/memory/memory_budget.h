#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <limits>
#include <vector>

namespace oasis::infer {

/// The peak memory use of a plan, excluding weights, in bytes.
struct MemoryNeed {
  std::int64_t device = 0;
  std::int64_t host = 0;  ///< `pinned` included; a plan for the CPU needs this and `device`
  std::int64_t pinned = 0;
};

/// The memory that a plan may use, in bytes.
struct MemoryBudget {
  enum class Kind {
    budget,  ///< a number from the caller: it has no margin, and nothing is refused
    cpu,
    gpu,
  };
  static constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

  Kind kind = Kind::budget;
  std::int64_t device = kUnlimited;  ///< free on each device
  std::int64_t host = kUnlimited;    ///< free RAM beside a GPU
  std::int64_t weights = 0;          ///< VRAM that this process holds already
  std::int64_t others = 0;           ///< VRAM that other programs hold

  /// The part of `need` that counts against `device`.
  std::int64_t on_device(const MemoryNeed& need) const;

  /// What is left free beside `need`. On a GPU it is for cuDNN's workspace and for fragmentation;
  /// on the CPU, for the codecs and for other programs.
  std::int64_t margin(const MemoryNeed& need) const;

  /// Whether `need` fits with this fraction of its margin. Beside a GPU, three quarters of the free
  /// RAM may be used, and half of it pinned.
  bool holds(const MemoryNeed& need, double of_margin = 1) const;
  bool host_holds(const MemoryNeed& need) const;
};

/// `TileSettings::memory_budget`; 0: no limit.
MemoryBudget fixed_budget(std::int64_t bytes);

/// What is free now on the fullest of `devices`, which hold their weights already. A device that is
/// named several times is divided. See `claim_gpu_memory` for the effect on GPUs.
MemoryBudget measure_budget(const std::vector<c10::Device>& devices);

}  // namespace oasis::infer
