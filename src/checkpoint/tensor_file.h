#pragma once

#include <ATen/core/Tensor.h>
#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// Whether `path` is a regular file on a file system that is known to be local. On network and FUSE
/// file systems, reading again may be slow, and an open file may vanish when it is deleted.
bool is_local_file(const std::filesystem::path& path);

/// A safetensors file that stays open, so that its tensors can be read again and again instead of
/// being held in memory. The file may be renamed, replaced or deleted meanwhile. It is read rather
/// than mapped, because a mapping ends the process with SIGBUS if the file is truncated, as by
/// `cp`.
class TensorFile {
 public:
  /// Gives tensors other names. It may drop tensors, but must pass on the others unchanged.
  using Rename = std::function<StateDict(StateDict)>;

  /// Throws `oasis::Error` (unreadable_input) if the file is missing or damaged.
  explicit TensorFile(const std::filesystem::path& path, const Rename& rename = {});

  const std::filesystem::path& path() const { return path_; }
  /// The tensors' names, shapes and dtypes, without values (device "meta").
  const StateDict& layout() const { return layout_; }

  /// Reads the tensor `name` into `target`, a contiguous CPU tensor with as many elements, and
  /// casts it to the dtype of `target`. Throws `oasis::Error` (failed) if the file's size or
  /// modification time has changed since it was opened. Several threads may call it at once.
  void read_into(const std::string& name, const at::Tensor& target) const;

 private:
  void read_bytes(std::int64_t offset, std::int64_t count, std::byte* to) const;
  [[noreturn]] void fail_as_changed() const;

  std::filesystem::path path_;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_;
  struct stat opened_ {};  ///< the file's status when it was opened
  StateDict layout_;
  std::map<std::string, std::int64_t> offsets_;  ///< of each tensor's first byte in the file
};

}  // namespace oasis::checkpoint
