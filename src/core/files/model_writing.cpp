#include "core/files/model_writing.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <utility>

#include "core/interrupt.h"

namespace oasis {
namespace {

constexpr std::uintmax_t kProgressMegabyte = 1'000'000;

thread_local ModelWriting* current_writing = nullptr;

/// Returns a key that changes when the file is modified, but not when it is renamed. Returns an
/// empty string if the file does not exist.
std::string inode_stamp(const std::filesystem::path& file) {
  struct stat status {};
  if (::stat(file.c_str(), &status) != 0) return {};
  return fmt::format("{} {} {} {}.{}", status.st_dev, status.st_ino, status.st_size,
                     status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
}

}  // namespace

ModelWriting::ModelWriting(Options options)
    : options_(options), outer_(std::exchange(current_writing, this)) {}

ModelWriting::~ModelWriting() { current_writing = outer_; }

bool ModelWriting::is_open() { return current_writing != nullptr; }

std::string ModelWriting::known_hash(const std::filesystem::path& file) {
  if (current_writing == nullptr) return {};
  const auto found = current_writing->hashes_.find(inode_stamp(file));
  return found == current_writing->hashes_.end() ? std::string() : found->second;
}

ModelWriting::Pass::Pass(Kind kind, std::filesystem::path file, std::uintmax_t bytes)
    : scope_(current_writing), file_(std::move(file)) {
  if (kind == Kind::read || (scope_ != nullptr && scope_->options_.hashes_writes)) hash_.emplace();
  if (scope_ == nullptr || bytes < kProgressMegabyte) return;
  progress_.emplace((kind == Kind::read ? "hashing " : "writing ") + file_.filename().string(),
                    "MB", static_cast<std::int64_t>(bytes / kProgressMegabyte));
}

void ModelWriting::Pass::add(const void* bytes, std::size_t count) {
  if (scope_ != nullptr && scope_->options_.interruptible) throw_if_interrupted();
  if (hash_) hash_->add({static_cast<const char*>(bytes), count});
  done_ += count;
  if (progress_) progress_->update(static_cast<std::int64_t>(done_ / kProgressMegabyte));
}

std::string ModelWriting::Pass::finish() {
  if (progress_) progress_->finish_if_shown();
  std::string hash = hash_ ? hash_->finish() : std::string();
  if (scope_ == nullptr) return hash;
  if (const std::string stamp = inode_stamp(file_); !stamp.empty()) scope_->hashes_[stamp] = hash;
  return hash;
}

}  // namespace oasis
