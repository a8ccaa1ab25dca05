#include "checkpoint/mapped_file.h"

#include <ATen/Functions.h>
#include <c10/util/ScopeExit.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "checkpoint/strict_json.h"
#include "core/files/stand_in.h"

#if defined(__SANITIZE_ADDRESS__) || defined(FUZZING_BUILD_MODE_UNSAFE_FOR_PRODUCTION)
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(address, size) static_cast<void>(0)
#define ASAN_UNPOISON_MEMORY_REGION(address, size) static_cast<void>(0)
#endif

namespace oasis::checkpoint {
namespace {

/// What keeps a mapped tensor's bytes alive, and where they lie in the file.
struct Mapping {
  std::shared_ptr<const MappedFile> file;
  std::uint64_t offset;
};

void delete_mapping(void* mapping) { delete static_cast<Mapping*>(mapping); }

/// The bytes between the end of a file and the end of its last page. They are mapped too, so
/// AddressSanitizer reports a read there only if they are poisoned.
[[maybe_unused]] std::size_t page_slack(std::size_t size) {
  const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  return (page - size % page) % page;
}

}  // namespace

std::shared_ptr<const MappedFile> MappedFile::open(const std::filesystem::path& path) {
  const auto system_error = [&] {
    return unreadable(path, "cannot read: {}", std::strerror(errno));
  };
  // O_NONBLOCK: a pipe must not make the open wait for a writer.
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) throw system_error();
  const auto closer = c10::make_scope_exit([file] { ::close(file); });
  struct stat status {};
  if (::fstat(file, &status) != 0) throw system_error();
  if (!S_ISREG(status.st_mode)) throw unreadable(path, "cannot read: not a regular file");
  if (const std::string other = stand_in(path); !other.empty()) throw unreadable(path, "{}", other);
  const auto size = static_cast<std::size_t>(status.st_size);
  void* data = nullptr;
  if (size > 0) {
    data = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, file, 0);
    if (data == MAP_FAILED && errno == ENOMEM) {
      throw Error(ExitCode::out_of_memory, system_error().what());
    }
    if (data == MAP_FAILED) throw system_error();
    ASAN_POISON_MEMORY_REGION(static_cast<std::byte*>(data) + size, page_slack(size));
  }
  return std::shared_ptr<const MappedFile>(
      new MappedFile(path, static_cast<std::byte*>(data), size));
}

MappedFile::~MappedFile() {
  if (data_ == nullptr) return;
  ASAN_UNPOISON_MEMORY_REGION(data_ + size_, page_slack(size_));
  ::munmap(data_, size_);
}

void MappedFile::release(std::uint64_t offset, std::uint64_t count) const {
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const std::uint64_t begin = (offset + page - 1) / page * page;
  // The last page may be part of the file only; nothing else lives in it.
  const std::uint64_t end = offset + count == size_ ? size_ : (offset + count) / page * page;
  if (begin < end) static_cast<void>(::madvise(data_ + begin, end - begin, MADV_DONTNEED));
}

at::Tensor mapped_tensor(const std::shared_ptr<const MappedFile>& file, std::uint64_t offset,
                         at::IntArrayRef shape, at::ScalarType dtype, const std::string& what) {
  const auto options = at::TensorOptions().dtype(dtype);
  const std::int64_t count = c10::multiply_integers(shape);
  if (count == 0) return at::empty(shape, options);
  std::byte* bytes = file->data() + offset;
  if (dtype == at::kBool &&
      std::any_of(bytes, bytes + count, [](std::byte b) { return b > std::byte{1}; })) {
    throw unreadable(file->path(), "{}: a bool is neither 0 nor 1; the file is damaged", what);
  }
  const std::size_t item = c10::elementSize(dtype);
  // Complex numbers need the alignment of their parts only; asking for the whole item is harmless.
  if (reinterpret_cast<std::uintptr_t>(bytes) % item == 0) {
    return at::for_blob(bytes, shape)
        .context(new Mapping{file, offset}, delete_mapping)
        .options(options)
        .make_tensor();
  }
  at::Tensor copy = at::empty(shape, options);
  if (count > 0) std::memcpy(copy.mutable_data_ptr(), bytes, copy.nbytes());
  return copy;
}

void release_mapped_pages(const at::Tensor& tensor) {
  if (!tensor.defined() || !tensor.has_storage()) return;
  const c10::Storage& storage = tensor.storage();
  const auto* mapping = storage.data_ptr().cast_context<Mapping>(delete_mapping);
  if (mapping != nullptr) mapping->file->release(mapping->offset, storage.nbytes());
}

}  // namespace oasis::checkpoint
