#include "nn/self_check/verdict_cache.h"

#include <fmt/format.h>

#include <exception>
#include <fstream>

#include "core/environment.h"
#include "core/files/write_file.h"
#include "oasis/core/log.h"

namespace oasis::nn::self_check {

Verdicts VerdictCache::load() const {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(file, ignored)) return {};
  std::ifstream stream(file);
  std::string line;
  if (!std::getline(stream, line) || line != key) return {};
  Verdicts verdicts;
  while (std::getline(stream, line)) {
    for (const auto& [kernel, name, group, has_backward] : kCudaKernels) {
      const std::string failed = fmt::format("{} failed: ", name);
      if (line == fmt::format("{} passed", name)) {
        verdicts[kernel] = std::string();
      } else if (line.starts_with(failed) && line.size() > failed.size()) {
        verdicts[kernel] = line.substr(failed.size());
      }
    }
  }
  return verdicts;
}

bool VerdictCache::store(const Verdicts& verdicts) const {
  if (file.empty()) return false;
  std::string text = fmt::format("{}\n", key);
  for (const auto& [kernel, failure] : verdicts) {
    text += fmt::format("{} {}{}\n", kernel_name(kernel),
                        failure.empty() ? "passed" : "failed: ", failure);
  }
  try {
    std::filesystem::create_directories(file.parent_path());
    write_file(file, text);
    return true;
  } catch (const std::exception& error) {
    log::debug("the kernel self-check will run again next time: {}", error.what());
    return false;
  }
}

std::filesystem::path verdict_file(const std::string& gpu_id) {
  return in_user_cache(fmt::format("oasis/kernel-check/{}.txt", gpu_id));
}

}  // namespace oasis::nn::self_check
