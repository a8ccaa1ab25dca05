#include "core/work_stage.h"

#include <fmt/format.h>

#include <mutex>
#include <vector>

namespace oasis {
namespace {

std::mutex stages_mutex;
std::vector<const WorkStage*> stages;  // oldest first

}  // namespace

WorkStage::WorkStage(const char* name, std::int64_t total) : name_(name), total_(total) {
  const std::lock_guard lock(stages_mutex);
  stages.push_back(this);
}

WorkStage::~WorkStage() {
  const std::lock_guard lock(stages_mutex);
  std::erase(stages, this);
}

std::string WorkStage::describe() {
  const std::lock_guard lock(stages_mutex);
  std::string text;
  for (const WorkStage* stage : stages) {
    if (stage->thread_ != stages.front()->thread_ || stage->total_ <= 1) continue;
    text += fmt::format("{}{} {}/{}", text.empty() ? "" : ", ", stage->name_, stage->begun_.load(),
                        stage->total_);
  }
  return text;
}

}  // namespace oasis
