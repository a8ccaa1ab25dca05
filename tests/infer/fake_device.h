#pragma once

#include <ATen/ATen.h>
#include <ATen/detail/PrivateUse1HooksInterface.h>
#include <c10/core/InferenceMode.h>
#include <c10/core/impl/DeviceGuardImplInterface.h>
#include <torch/library.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

/// A device that stands in for a GPU. Its tensors lie in the host's memory and its work is done by
/// the host at once, but an operation that mixes them with tensors of the host fails, and where a
/// GPU would make the thread wait for its stream, that is counted.
namespace oasis::fake_device {

inline constexpr auto kType = c10::DeviceType::PrivateUse1;

/// The second of two: work that names no device, or the first one, goes astray.
inline constexpr c10::DeviceIndex kIndex = 1;

/// How often another device than this one was asked for something.
inline std::atomic<std::int64_t> strays = 0;

inline void expect_here(c10::Device device) {
  if (device.type() == kType && device.index() != kIndex) ++strays;
}

/// How often the calling thread has waited.
inline thread_local std::int64_t waits = 0;

/// Which stream the calling thread has made wait for which, as "1 waits for 2".
inline thread_local std::vector<std::string> stream_log;

/// Page-locked memory, from which and to which a GPU copies by itself.
class PinnedMemory final : public c10::Allocator {
 public:
  c10::DataPtr allocate(std::size_t size) override {
    void* memory = std::malloc(size + 1);
    const std::lock_guard lock(mutex());
    blocks()[memory] = size + 1;
    return {memory, memory, release, c10::kCPU};
  }
  c10::DeleterFnPtr raw_deleter() const override { return release; }
  void copy_data(void* to, const void* from, std::size_t size) const override {
    default_copy_data(to, from, size);
  }

  static bool holds(const void* address) {
    const std::lock_guard lock(mutex());
    const auto next = blocks().upper_bound(address);
    if (next == blocks().begin()) return false;
    const auto& [begin, size] = *std::prev(next);
    return address < static_cast<const char*>(begin) + size;
  }

 private:
  static void release(void* memory) {
    const std::lock_guard lock(mutex());
    blocks().erase(memory);
    std::free(memory);
  }
  static std::mutex& mutex() {
    static std::mutex mutex;
    return mutex;
  }
  static std::map<const void*, std::size_t>& blocks() {
    static std::map<const void*, std::size_t> blocks;
    return blocks;
  }
};

struct Hooks final : at::PrivateUse1HooksInterface {
  bool isBuilt() const override { return true; }
  bool isAvailable() const override { return true; }
  bool hasPrimaryContext(c10::DeviceIndex) const override { return true; }
  bool isPinnedPtr(const void* data) const override { return PinnedMemory::holds(data); }
  c10::Allocator* getPinnedMemoryAllocator() const override {
    static PinnedMemory memory;
    return &memory;
  }
};

/// Devices whose streams finish their work at once, and whose events know their time.
struct Guard final : c10::impl::DeviceGuardImplInterface {
  using Time = std::chrono::steady_clock::time_point;
  struct Event {
    Time time;
    c10::StreamId stream = 0;
  };
  inline static thread_local c10::DeviceIndex current = 0;
  inline static thread_local c10::StreamId stream = 0;

  c10::DeviceType type() const override { return kType; }
  c10::Device exchangeDevice(c10::Device device) const override {
    return {kType, std::exchange(current, device.index())};
  }
  c10::Device getDevice() const override { return {kType, current}; }
  void setDevice(c10::Device device) const override { current = device.index(); }
  void uncheckedSetDevice(c10::Device device) const noexcept override { current = device.index(); }
  c10::DeviceIndex deviceCount() const noexcept override { return 2; }
  c10::Stream getStream(c10::Device device) const override {
    const c10::Device place = device.has_index() ? device : getDevice();
    expect_here(place);
    return c10::Stream(c10::Stream::UNSAFE, place, stream);
  }
  c10::Stream getStreamFromGlobalPool(c10::Device device, bool) const override {
    static std::atomic<c10::StreamId> last = 0;
    expect_here(device);
    return c10::Stream(c10::Stream::UNSAFE, device, ++last);
  }
  c10::Stream exchangeStream(c10::Stream next) const override {
    return c10::Stream(c10::Stream::UNSAFE, next.device(), std::exchange(stream, next.id()));
  }

  void record(void** event, const c10::Stream& in, c10::DeviceIndex,
              c10::EventFlag) const override {
    if (*event == nullptr) *event = new Event;
    *static_cast<Event*>(*event) = {std::chrono::steady_clock::now(), in.id()};
  }
  void block(void* event, const c10::Stream& waiting) const override {
    stream_log.push_back(std::to_string(waiting.id()) + " waits for " +
                         std::to_string(static_cast<Event*>(event)->stream));
  }
  void destroyEvent(void* event, c10::DeviceIndex) const noexcept override {
    delete static_cast<Event*>(event);
  }
  bool queryEvent(void*) const override { return true; }
  void synchronizeEvent(void*) const override { ++waits; }
  void synchronizeStream(const c10::Stream&) const override { ++waits; }
  void synchronizeDevice(c10::DeviceIndex) const override { ++waits; }
  double elapsedTime(void* from, void* to, c10::DeviceIndex) const override {
    return std::chrono::duration<double, std::milli>(static_cast<Event*>(to)->time -
                                                     static_cast<Event*>(from)->time)
        .count();
  }
};

/// The same memory as a tensor of the host; of an empty one, which may be about to grow, a new one.
inline at::Tensor on_host(const at::Tensor& tensor) {
  if (!tensor.defined() || tensor.is_cpu()) return tensor;
  if (tensor.numel() == 0) return at::empty_like(tensor, tensor.options().device(c10::kCPU));
  return at::for_blob(tensor.data_ptr(), tensor.sizes())
      .strides(tensor.strides())
      .options(tensor.options().device(c10::kCPU))
      .make_tensor();
}

/// The memory of a host's tensor as one of the device. `owners`: whose memory it may be.
inline at::Tensor on_device(const at::Tensor& host, const std::vector<at::Tensor>& owners = {}) {
  if (!host.defined()) return host;
  return at::for_blob(host.data_ptr(), host.sizes())
      .strides(host.strides())
      .deleter([host, owners](void*) {})
      .options(host.options().device(kType, kIndex))
      .target_device(c10::Device(kType, kIndex))
      .make_tensor();
}

/// Replaces each tensor of a value; false if it holds none.
template <class F>
bool replace_tensors(c10::IValue& value, const F& replacement) {
  if (value.isTensor()) {
    value = replacement(value.toTensor());
  } else if (value.isTensorList()) {
    c10::List<at::Tensor> list;
    for (const at::Tensor& tensor : value.toTensorVector()) list.push_back(replacement(tensor));
    value = list;
  } else if (value.isOptionalTensorList()) {
    c10::List<std::optional<at::Tensor>> list;
    for (const std::optional<at::Tensor>& tensor : value.toOptionalTensorVector()) {
      list.push_back(tensor ? std::optional(replacement(*tensor)) : std::nullopt);
    }
    value = list;
  } else {
    return false;
  }
  return true;
}

/// Any operation: by the host, on the same memory.
inline void run(const c10::OperatorHandle& operation, torch::jit::Stack* stack) {
  // The size of their results is known to the host only when the device is done.
  static const std::set<std::string> sized_by_values = {"aten::nonzero", "aten::masked_select",
                                                        "aten::_unique2", "aten::bincount",
                                                        "aten::repeat_interleave"};
  const std::string& name = operation.schema().name();
  if (sized_by_values.contains(name)) ++waits;
  const bool takes_host_indices =
      name.starts_with("aten::index") || name == "aten::_index_put_impl_";
  std::vector<at::Tensor> given, seen;
  const auto lowered = [&](const at::Tensor& tensor) {
    if (tensor.defined() && tensor.is_cpu() && tensor.dim() > 0) {
      TORCH_CHECK(takes_host_indices, name, ": a tensor of the host among those of the device");
      ++waits;
    }
    given.push_back(tensor);
    seen.push_back(on_host(tensor));
    return seen.back();
  };
  const auto first = stack->size() - operation.schema().arguments().size();
  for (auto i = first; i < stack->size(); ++i) {
    c10::IValue& value = (*stack)[i];
    if (replace_tensors(value, lowered) || !value.isDevice()) continue;
    expect_here(value.toDevice());
    value = c10::Device(c10::kCPU);
  }
  operation.callBoxed(stack);
  // A view is in inference mode if what it shows is.
  const c10::InferenceMode mode(given.empty() ? c10::InferenceMode::is_enabled()
                                              : given.front().is_inference());
  const auto raised = [&](const at::Tensor& result) {
    for (std::size_t i = 0; i < seen.size(); ++i) {
      if (!result.defined() || !result.is_same(seen[i])) continue;
      if (result.sizes() != given[i].sizes()) {  // it has grown
        given[i].unsafeGetTensorImpl()->shallow_copy_from(on_device(result).getIntrusivePtr());
      }
      return given[i];
    }
    return on_device(result, given);
  };
  for (auto i = stack->size() - operation.schema().returns().size(); i < stack->size(); ++i) {
    // Anything else is a value that the host wants to know.
    if (!replace_tensors((*stack)[i], raised)) ++waits;
  }
}

inline at::Tensor copy_from(const at::Tensor& from, const at::Tensor& to, bool non_blocking) {
  if (from.device() != to.device()) {
    const bool by_itself = non_blocking && from.scalar_type() == to.scalar_type() &&
                           from.is_contiguous() && to.is_contiguous() &&
                           PinnedMemory::holds((from.is_cpu() ? from : to).data_ptr());
    if (!by_itself) ++waits;
  }
  on_host(to).copy_(on_host(from));
  return to;
}

inline at::Tensor convolution(const at::Tensor& input, const at::Tensor& weight,
                              const std::optional<at::Tensor>& bias, at::IntArrayRef stride,
                              at::IntArrayRef padding, at::IntArrayRef dilation, bool transposed,
                              at::IntArrayRef output_padding, std::int64_t groups) {
  const std::optional<at::Tensor> host_bias = bias ? std::optional(on_host(*bias)) : std::nullopt;
  return on_device(at::convolution(on_host(input), on_host(weight), host_bias, stride, padding,
                                   dilation, transposed, output_padding, groups));
}

/// The device, which is there from the first call on.
inline c10::Device device() {
  static const bool installed = [] {
    c10::register_privateuse1_backend("fake");
    at::RegisterPrivateUse1HooksInterface(new Hooks);
    new c10::impl::DeviceGuardImplRegistrar(kType, new Guard);
    const auto library = [](const char* name) {
      return new torch::Library(torch::Library::IMPL, name, c10::DispatchKey::PrivateUse1, __FILE__,
                                __LINE__);
    };
    library("_")->fallback(torch::CppFunction::makeFromBoxedFunction<&run>());
    auto* aten = library("aten");
    aten->impl("_copy_from", copy_from);
    aten->impl("convolution_overrideable", convolution);
    return true;
  }();
  return {kType, static_cast<c10::DeviceIndex>(installed ? kIndex : -1)};
}

}  // namespace oasis::fake_device
