// The runtime sees a copy as bytes. To learn their dtype, functions of LibTorch are interposed
// by their mangled names. The mock is not linked to LibTorch, so that it can be preloaded into any
// process and each program uses its own copy.
#include "torch_hooks.h"

#include <ATen/core/TensorBase.h>
#include <c10/core/Scalar.h>
#include <c10/cuda/CUDACachingAllocator.h>
#include <dlfcn.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <mutex>
#include <numeric>
#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>

#include "host.h"
#include "known_bugs.h"
#include "report.h"
#include "settings.h"
#include "state.h"

#define MOCK_COPY_SYMBOL "_ZN2at6native5copy_ERNS_6TensorERKS1_b"
#define MOCK_ITEM_SYMBOL "_ZN2at6native24_local_scalar_dense_cudaERKNS_6TensorE"
#define MOCK_SUM_SYMBOL "_ZN2at4_ops3sum4callERKNS_6TensorESt8optionalIN3c1010ScalarTypeEE"
#define MOCK_PAD_SYMBOL \
  "_ZN2at4_ops15constant_pad_nd4callERKNS_6TensorEN3c108ArrayRefINS5_6SymIntEEERKNS5_6ScalarE"
#define MOCK_ATTENTION_SYMBOL                                                       \
  "_ZN2at6native44_scaled_dot_product_efficient_attention_cudaERKNS_6TensorES3_S3_" \
  "RKSt8optionalIS1_"                                                               \
  "EbdbS4_IdE"
#define MOCK_ALLOCATOR_SYMBOL "_ZN3c104cuda20CUDACachingAllocator9allocatorE"

namespace mock {
namespace {

/// Python loads LibTorch with RTLD_LOCAL, which hides it from RTLD_NEXT.
void* torch_function(const char* symbol) {
  if (void* next = dlsym(RTLD_NEXT, symbol)) return next;
  for (const char* name : {"libtorch_cpu.so", "libtorch_cuda.so"}) {
    void* library = dlopen(name, RTLD_LAZY | RTLD_NOLOAD);
    if (void* found = library == nullptr ? nullptr : dlsym(library, symbol)) return found;
  }
  std::fprintf(stderr, "mock_cuda: no loaded LibTorch has %s\n", symbol);
  std::abort();
}

/// The tensor that this thread is copying.
struct Source {
  c10::ScalarType dtype = c10::ScalarType::Undefined;
  bool is_vector = false;
  bool is_frame = false;
};
thread_local Source source;

class SourceScope {
 public:
  explicit SourceScope(Source current) : previous_(std::exchange(source, current)) {}
  ~SourceScope() { source = previous_; }
  SourceScope(const SourceScope&) = delete;
  SourceScope& operator=(const SourceScope&) = delete;

 private:
  Source previous_;
};

/// The last int64 scalar that was uploaded. Ranks all-gather such values to agree on something;
/// returning it makes every rank agree with this one.
thread_local std::int64_t last_uploaded_scalar = 1;

/// The number of words summed since the last int64 download. A checkpoint's checksum is the sum of
/// a float32 tensor's 32-bit words, computed on the GPU. It must match the tensor values that the
/// mock invents, or the run could not be resumed.
thread_local std::int64_t checksummed_words = 0;

std::int64_t invented_int64(double real, std::int64_t integer) {
  if (source.is_vector) return last_uploaded_scalar;
  if (checksummed_words == 0) return integer;
  return std::exchange(checksummed_words, 0) *
         std::bit_cast<std::int32_t>(static_cast<float>(real));
}

template <class T, class Value>
void fill(void* host, std::size_t bytes, Value value) {
  std::fill_n(static_cast<T*>(host), bytes / sizeof(T), static_cast<T>(value));
}

void begin_steady_state() {
  static std::once_flag once;
  std::call_once(once, [] {
    record_allocator_statistics();
    end_warm_up();
  });
}

/// OASIS transfers frames without blocking: RGB and 10-bit YUV as int16, and 8-bit YUV as a vector
/// of bytes.
bool is_frame(const at::TensorBase& tensor, bool non_blocking) {
  const c10::ScalarType dtype = tensor.scalar_type();
  return non_blocking && (dtype == c10::kShort || (dtype == c10::kByte && tensor.dim() == 1));
}

/// Fills a downloaded frame from the file MOCK_CUDA_FRAMES. Without that variable the buffer is
/// left unchanged: mostly zeros, which are green in YUV.
void fill_frame(void* host, std::size_t bytes) {
  static const char* const path = std::getenv("MOCK_CUDA_FRAMES");
  static std::FILE* const file = path != nullptr ? std::fopen(path, "rb") : nullptr;
  count("frames");
  if (path == nullptr) return;
  const auto read = [&] { return std::fread(host, bytes, 1, file) == 1; };
  if (file != nullptr && (read() || (std::fseek(file, 0, SEEK_SET) == 0 && read()))) return;
  report_problem("MOCK_CUDA_FRAMES is unreadable or shorter than one frame");
}

/// Exits once all ranks have finished. Mocked ranks run at their own pace, and the first to exit
/// would otherwise terminate the others.
[[noreturn]] void end_with_all_ranks() {
  record_allocator_statistics();
  write_report();
  const char* folder = std::getenv("MOCK_CUDA_REPORTS");
  const auto world = static_cast<std::ptrdiff_t>(setting("WORLD_SIZE", 1));
  int waits = 0;
  while (folder != nullptr &&
         std::distance(std::filesystem::directory_iterator(folder), {}) < world) {
    if (++waits > 180'000) {
      std::fputs("mock: the other ranks did not finish within an hour\n", stderr);
      _exit(1);
    }
    usleep(20'000);
  }
  _exit(0);
}

std::atomic<int> steps = 0;

/// A training step ends by downloading a short vector of doubles. Its last four values are the time
/// spent waiting for data and the signals that any rank has received, which would stop the run.
void fill_doubles(void* host, std::size_t bytes, double value) {
  constexpr std::size_t fewest = 6, most = 32, signals = 4;
  static const int step_limit = static_cast<int>(setting("MOCK_CUDA_STEPS", 0));
  fill<double>(host, bytes, value);
  const std::size_t size = bytes / sizeof(double);
  if (!source.is_vector || size < fewest || size > most) return;
  std::fill_n(static_cast<double*>(host) + size - signals, signals, 0.0);
  count("steps");
  begin_steady_state();
  if (++steps == step_limit) end_with_all_ranks();
}

/// The summary of an adapter pads a vector to a multiple of this size, sums it into that many
/// floats, and downloads them (src/model/oasis/adapter_summary.cpp).
constexpr std::int64_t kSummarySize = 17;
thread_local bool padded_for_summary = false, refuses_download = false;

/// An invented summary would differ from the one in a model, which would be refused as edited. If
/// the download fails instead, OASIS warns and skips that check. After a training step the download
/// succeeds, so that saving runs as it does on a GPU.
void refuse_summary(std::size_t bytes) {
  if (!source.is_vector || bytes != kSummarySize * sizeof(float)) return;
  refuses_download = std::exchange(padded_for_summary, false) && steps == 0;
}

/// Fills an int32 download with 0, 1, 2, ..., because such tensors are offsets, which must ascend.
void fill_offsets(void* host, std::size_t bytes) {
  auto* first = static_cast<std::int32_t*>(host);
  const std::size_t count = bytes / sizeof(std::int32_t);
  std::iota(first, first + count, 0);
}

}  // namespace

void fill_download(void* host, std::size_t bytes) {
  static const double real = setting("MOCK_CUDA_REAL", 1);
  static const auto integer = static_cast<std::int64_t>(setting("MOCK_CUDA_INTEGER", 1));
  // Large float downloads are weights, optimizer state or FlashVSR's caches, whose values do not
  // affect control flow.
  if (c10::isFloatingType(source.dtype) && bytes > std::size_t{1} << 24) {
    return discard(host, bytes);
  }
  const double start = thread_seconds();
  switch (source.is_frame ? c10::kShort : source.dtype) {
    case c10::kFloat:
      fill<float>(host, bytes, real);
      refuse_summary(bytes);
      break;
    case c10::kDouble:
      fill_doubles(host, bytes, real);
      break;
    case c10::kHalf:
      fill<c10::Half>(host, bytes, static_cast<float>(real));
      break;
    case c10::kBFloat16:
      fill<c10::BFloat16>(host, bytes, static_cast<float>(real));
      break;
    case c10::kLong:
      fill<std::int64_t>(host, bytes, invented_int64(real, integer));
      break;
    case c10::kInt:
      fill_offsets(host, bytes);
      break;
    case c10::kShort:
      fill_frame(host, bytes);
      break;
    case c10::kByte:
      fill<std::uint8_t>(host, bytes, integer);
      break;
    case c10::kBool:
      fill<bool>(host, bytes, true);
      break;
    default:
      count("downloads of unknown dtype (zeros)");
      std::memset(host, 0, bytes);
  }
  count("CPU ms, the mock filling downloads", 1e3 * (thread_seconds() - start));
}

void record_allocator_statistics() {
  using Allocator = c10::cuda::CUDACachingAllocator::CUDAAllocator;
  auto* symbol = static_cast<std::atomic<Allocator*>*>(dlsym(RTLD_DEFAULT, MOCK_ALLOCATOR_SYMBOL));
  Allocator* allocator = symbol != nullptr ? symbol->load() : nullptr;
  if (allocator == nullptr || !allocator->initialized()) return;
  double requested = 0;
  for (int device = 0; device < gpu_count(); ++device) {
    const auto stats = allocator->getDeviceStats(static_cast<c10::DeviceIndex>(device));
    const auto peak = static_cast<double>(stats.allocated_bytes[0].peak);
    if (peak > 0) record_peak("allocated GB, cuda:" + std::to_string(device), peak / 1e9);
    if (stats.num_ooms > 0)
      record_peak("out-of-memory errors", static_cast<double>(stats.num_ooms));
    requested += static_cast<double>(stats.requested_bytes[0].allocated) / 1e6;
  }
  const auto held = lock();
  static double counted = 0;
  count("MB of tensors created", requested - std::exchange(counted, requested));
}

at::TensorBase& on_copy(at::TensorBase& to, const at::TensorBase& from,
                        bool non_blocking) asm(MOCK_COPY_SYMBOL);
at::TensorBase& on_copy(at::TensorBase& to, const at::TensorBase& from, bool non_blocking) {
  static const auto real = reinterpret_cast<decltype(&on_copy)>(torch_function(MOCK_COPY_SYMBOL));
  if (to.is_cuda() && from.is_cpu()) {
    if (is_frame(from, non_blocking)) begin_steady_state();
    if (from.scalar_type() == c10::kLong && from.numel() == 1) {
      std::memcpy(&last_uploaded_scalar, from.const_data_ptr(), sizeof last_uploaded_scalar);
    }
  }
  // A copy that converts the dtype re-enters this hook; the innermost call is the actual transfer.
  const SourceScope scope({from.scalar_type(), from.dim() == 1, is_frame(from, non_blocking)});
  at::TensorBase& result = real(to, from, non_blocking);
  if (std::exchange(refuses_download, false)) throw std::runtime_error("a dry run has no values");
  return result;
}

c10::Scalar on_item(const at::TensorBase& tensor) asm(MOCK_ITEM_SYMBOL);
c10::Scalar on_item(const at::TensorBase& tensor) {
  static const auto real = reinterpret_cast<decltype(&on_item)>(torch_function(MOCK_ITEM_SYMBOL));
  const SourceScope scope({tensor.scalar_type(), false, false});
  return real(tensor);
}

at::TensorBase on_sum(const at::TensorBase& tensor,
                      std::optional<c10::ScalarType> dtype) asm(MOCK_SUM_SYMBOL);
at::TensorBase on_sum(const at::TensorBase& tensor, std::optional<c10::ScalarType> dtype) {
  static const auto real = reinterpret_cast<decltype(&on_sum)>(torch_function(MOCK_SUM_SYMBOL));
  if (tensor.is_cuda() && tensor.scalar_type() == c10::kInt && dtype == c10::kLong) {
    checksummed_words += tensor.numel();
  }
  return real(tensor, dtype);
}

/// `pad` really holds `c10::SymInt`, whose plain integers have the layout of int64.
at::TensorBase on_pad(const at::TensorBase& tensor, c10::IntArrayRef pad,
                      const c10::Scalar& value) asm(MOCK_PAD_SYMBOL);
at::TensorBase on_pad(const at::TensorBase& tensor, c10::IntArrayRef pad,
                      const c10::Scalar& value) {
  static const auto real = reinterpret_cast<decltype(&on_pad)>(torch_function(MOCK_PAD_SYMBOL));
  padded_for_summary = tensor.is_cuda() && tensor.dim() == 1 && pad.size() == 2 &&
                       (tensor.numel() + pad[1]) % kSummarySize == 0;
  return real(tensor, pad, value);
}

/// The memory-efficient backward kernel only ever follows this forward call, with the same heads.
using Attended = std::tuple<at::TensorBase, at::TensorBase, at::TensorBase, at::TensorBase>;
Attended on_attention(const at::TensorBase& q, const at::TensorBase& k, const at::TensorBase& v,
                      const void* bias, bool log_sum_exp, double dropout, bool causal,
                      std::optional<double> scale) asm(MOCK_ATTENTION_SYMBOL);
Attended on_attention(const at::TensorBase& q, const at::TensorBase& k, const at::TensorBase& v,
                      const void* bias, bool log_sum_exp, double dropout, bool causal,
                      std::optional<double> scale) {
  static const auto real =
      reinterpret_cast<decltype(&on_attention)>(torch_function(MOCK_ATTENTION_SYMBOL));
  check_efficient_attention(std::max(q.sizes().back(), v.sizes().back()));
  return real(q, k, v, bias, log_sum_exp, dropout, causal, scale);
}

}  // namespace mock
