#include "checkpoint/tensor_file.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <fmt/format.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <tuple>
#include <utility>

#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "oasis/core/error.h"

namespace oasis::checkpoint {
namespace {

constexpr std::int64_t kCastElements = 1 << 15;  // cast at a time, while they are in the L2 cache

bool same_version(const struct stat& a, const struct stat& b) {
  // Renaming or deleting a file changes its ctime, so that is not compared.
  return std::tie(a.st_ino, a.st_size, a.st_mtim.tv_sec, a.st_mtim.tv_nsec) ==
         std::tie(b.st_ino, b.st_size, b.st_mtim.tv_sec, b.st_mtim.tv_nsec);
}

}  // namespace

bool is_local_file(const std::filesystem::path& path) {
  constexpr std::array<std::uint32_t, 8> local = {
      0xEF53,      // ext2, ext3 and ext4
      0x58465342,  // XFS
      0x9123683E,  // Btrfs
      0x2FC12FC1,  // ZFS
      0xF2F52010,  // F2FS
      0xCA451A4E,  // bcachefs
      0x794C7630,  // overlayfs
      0x01021994,  // tmpfs
  };
  std::error_code error;
  struct statfs system {};
  return std::filesystem::is_regular_file(path, error) && ::statfs(path.c_str(), &system) == 0 &&
         std::ranges::count(local, static_cast<std::uint32_t>(system.f_type)) > 0;
}

TensorFile::TensorFile(const std::filesystem::path& path, const Rename& rename)
    : path_(path), file_(std::fopen(path.c_str(), "re"), &std::fclose) {
  if (!file_ || ::fstat(::fileno(file_.get()), &opened_) != 0) {
    throw unreadable(path, "cannot read: {}", std::strerror(errno));
  }
  const SafetensorsFile header = read_safetensors(path);
  struct stat now {};
  if (::stat(path.c_str(), &now) == 0 && !same_version(now, opened_)) fail_as_changed();

  std::map<const c10::TensorImpl*, std::int64_t> offsets;
  for (const SafetensorsEntry& entry : header.entries()) {
    const at::Tensor tensor = at::empty(entry.shape, at::device(at::kMeta).dtype(entry.dtype));
    // The last tensor ends where the file does.
    offsets[tensor.unsafeGetTensorImpl()] =
        opened_.st_size - static_cast<std::int64_t>(header.entries().back().end - entry.begin);
    layout_.emplace(entry.name, tensor);
  }
  if (rename) layout_ = rename(layout_);
  for (const auto& [name, tensor] : layout_) {
    offsets_[name] = offsets.at(tensor.unsafeGetTensorImpl());
  }
}

void TensorFile::read_into(const std::string& name, const at::Tensor& target) const {
  const at::Tensor& stored = layout_.at(name);
  TORCH_CHECK(target.is_cpu() && target.is_contiguous() && target.numel() == stored.numel(),
              "the target does not fit the stored tensor ", name);
  const std::int64_t offset = offsets_.at(name), size = stored.element_size();
  auto* values = static_cast<std::byte*>(target.mutable_data_ptr());
  at::parallel_for(0, target.numel(), kCastElements, [&](std::int64_t begin, std::int64_t end) {
    if (stored.dtype() == target.dtype()) {
      read_bytes(offset + begin * size, (end - begin) * size, values + begin * size);
      return;
    }
    for (std::int64_t first = begin; first < end; first += kCastElements) {
      const std::int64_t count = std::min(kCastElements, end - first);
      const at::Tensor piece = at::empty({count}, stored.dtype());
      read_bytes(offset + first * size, count * size,
                 static_cast<std::byte*>(piece.mutable_data_ptr()));
      // A view of `target` would need the calling thread's autograd mode.
      at::from_blob(values + first * target.element_size(), {count}, target.dtype()).copy_(piece);
    }
  });
  // Linux updates the modification time before it writes, so this also catches a write under way.
  struct stat now {};
  if (::fstat(::fileno(file_.get()), &now) != 0 || !same_version(now, opened_)) fail_as_changed();
}

void TensorFile::read_bytes(std::int64_t offset, std::int64_t count, std::byte* to) const {
  for (std::int64_t done = 0; done < count;) {
    const ssize_t got = ::pread(::fileno(file_.get()), to + done,
                                static_cast<std::size_t>(count - done), offset + done);
    if (got == 0) fail_as_changed();
    if (got < 0 && errno != EINTR) {
      throw Error(fmt::format("{}: cannot read: {}", path_.string(), std::strerror(errno)));
    }
    done += std::max<ssize_t>(got, 0);
  }
}

// The exit code is not `unreadable_input`, which callers take for one damaged video among several.
void TensorFile::fail_as_changed() const {
  throw Error(fmt::format(
      "{}: the file was changed while its model was in use: load the model again, or run the "
      "command again; to update a model that is in use, replace its files with mv instead of cp",
      path_.string()));
}

}  // namespace oasis::checkpoint
