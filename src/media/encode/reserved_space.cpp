#include "media/encode/reserved_space.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "oasis/core/error.h"

namespace oasis::media {
namespace {

constexpr std::int64_t kTrailerBytes = 4096;  ///< the trailer's size without its index entries
/// An upper bound on the bytes of a packet's header and index entries.
constexpr std::int64_t kPacketOverhead = 64;
constexpr std::int64_t kAllocationStep = 4 << 20;

}  // namespace

ReservedSpace::ReservedSpace(std::filesystem::path file, std::int64_t header_bytes)
    : file_(std::move(file)),
      descriptor_(::open(file_.c_str(), O_WRONLY | O_CLOEXEC)),
      needed_(header_bytes + kTrailerBytes) {}

ReservedSpace::~ReservedSpace() {
  if (descriptor_ < 0) return;
  struct stat about {};
  [[maybe_unused]] const bool is_freed =
      ::fstat(descriptor_, &about) == 0 && ::ftruncate(descriptor_, about.st_size) == 0;
  ::close(descriptor_);
}

int ReservedSpace::allocate(std::int64_t size) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_FSIZE, &limit) == 0 && static_cast<rlim_t>(size) > limit.rlim_cur) {
    return EFBIG;
  }
  if (descriptor_ >= 0 &&
      ::fallocate(descriptor_, FALLOC_FL_KEEP_SIZE, allocated_, size - allocated_) != 0) {
    if (errno == ENOSPC || errno == EDQUOT || errno == EFBIG) return errno;
    if (allocated_ == 0) ::close(std::exchange(descriptor_, -1));
  }
  allocated_ = size;
  return 0;
}

void ReservedSpace::add_packet(int bytes) {
  const std::int64_t size = needed_ + bytes + kPacketOverhead;
  const bool fits = size <= allocated_ || allocate(size + kAllocationStep) == 0;
  if (const int error = fits ? 0 : allocate(size); error != 0) {
    throw Error(fmt::format("cannot write {}: {}; is the disk full?", file_.string(),
                            std::strerror(error)));
  }
  needed_ = size;
}

}  // namespace oasis::media
