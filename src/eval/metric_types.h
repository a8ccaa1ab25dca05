#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oasis/eval/results.h"

// What a metric consists of, whether it is built in or registered by a user.
namespace oasis::eval {

/// One frame of both clips, `[3, H, W]` each and of one size, uint8 or float32 in [0, 1].
struct FramePair {
  std::int64_t index = 0;
  at::Tensor output;
  at::Tensor reference;  ///< undefined: there is none
};

/// Takes in a clip frame by frame and writes its scores and curves; keeps no more than a fixed
/// number of frames.
class Meter {
 public:
  virtual ~Meter() = default;

  /// The next frame. Throws `oasis::Error` if the metric cannot be had of this clip.
  virtual void add(const FramePair& pair, ClipResult& result) = 0;
  /// The number of added frames that still wait to be measured, which progress must not count.
  virtual std::int64_t backlog() const { return 0; }
  /// Called once after the last `add`. If it returns true, all frames go to `add_again`.
  virtual bool begin_second_pass() { return false; }
  virtual void add_again(const FramePair& /*pair*/) {}
  /// Once, after the last frame; scores are rounded later.
  virtual void finish(ClipResult& result) = 0;
};

/// Makes the meter of a clip of `frames` frames.
using MakeMeter = std::function<std::unique_ptr<Meter>(std::int64_t frames)>;

/// A file that a metric needs.
struct WeightFile {
  std::string entry;               ///< of the catalogue (oasis-models) that has it: "lpips-alex"
  std::vector<std::string> names;  ///< that it may have; the first is the official one
};

/// The peak bytes of a metric's networks, as fitted to dry runs from 360p to 1080p.
struct MetricMemory {
  std::int64_t fixed = 0, per_pixel = 0;
};

/// A metric as a protocol has it.
struct Metric {
  std::string name;                 ///< on the command line: "psnr_y"
  std::vector<MetricInfo> columns;  ///< that it fills; the first one's label stands in notes
  bool usual = true;                ///< measured when no metrics are named
  bool needs_reference = false;
  std::vector<WeightFile> files;
  MetricMemory memory;
  /// Loads the files, once for all clips; null: there is nothing to load.
  std::function<MakeMeter(const std::vector<std::filesystem::path>& files, c10::Device device)>
      load;
  MakeMeter make;  ///< what `load` returned, if it is not null
};

}  // namespace oasis::eval
