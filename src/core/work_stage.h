#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>

namespace oasis {

/// While it exists, progress can say how far a loop inside a model is: "DiT block 12/30". It counts
/// the work that was issued, and never waits for a GPU.
class WorkStage {
 public:
  /// `name` must outlive the stage.
  WorkStage(const char* name, std::int64_t total);
  WorkStage(const WorkStage&) = delete;
  WorkStage& operator=(const WorkStage&) = delete;
  ~WorkStage();

  /// Call it when work on the next `count` items begins.
  void next(std::int64_t count = 1) { begun_ += count; }

  /// Lists the nested stages of the thread that has the oldest one: "tile 2/4, DiT block 12/30".
  /// Stages of a single item are left out.
  static std::string describe();

 private:
  const char* name_;
  std::int64_t total_;
  std::atomic<std::int64_t> begun_ = 0;
  std::thread::id thread_ = std::this_thread::get_id();
};

}  // namespace oasis
