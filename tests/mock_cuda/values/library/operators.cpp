// LibTorch's operators on CUDA tensors. The CUDA implementation is rehearsed first: it makes its
// checks and gives the results their shapes, strides and types. Then the CPU's operator is queued
// to fill them. Like a real kernel, queued work holds addresses and does not keep tensors alive.
#include <ATen/Context.h>
#include <ATen/core/LegacyTypeDispatch.h>
#include <ATen/ops/from_blob.h>
#include <c10/core/DeviceGuard.h>
#include <c10/core/InferenceMode.h>
#include <c10/cuda/CUDAStream.h>

#include <set>

#include "substitutes.h"
#include "values.h"

namespace values {
namespace {

using at::Tensor;
using c10::IValue;
using c10::Stack;

template <class Change>
IValue map_tensors(const IValue& value, const Change& change) {
  if (value.isTensor())
    return value.toTensor().defined() ? IValue(change(value.toTensor())) : value;
  if (!value.isList()) return value;
  c10::impl::GenericList list(value.toList().elementType());
  for (const IValue& each : value.toListRef()) list.push_back(map_tensors(each, change));
  return list;
}

/// Returns all tensors in `values`, including undefined ones, so that positions are preserved.
std::vector<Tensor> tensors_in(c10::ArrayRef<IValue> values) {
  std::vector<Tensor> all;
  for (const IValue& value : values) {
    if (value.isTensor()) all.push_back(value.toTensor());
    if (!value.isList()) continue;
    for (const Tensor& each : tensors_in(value.toListRef())) all.push_back(each);
  }
  return all;
}

/// The state of a fresh thread in inference mode, whichever thread runs the work.
struct PlainDispatch {
  c10::impl::ForceDispatchKeyGuard keys{c10::default_included_set, c10::default_excluded_set};
  c10::InferenceMode inference;
};

/// Returns a CPU view of a CUDA tensor. A CPU tensor is cloned instead, because a real launch reads
/// its values immediately.
Tensor on_host(const Tensor& x) {
  const PlainDispatch plain;
  Tensor view =
      at::from_blob(const_cast<void*>(x.const_data_ptr()), x.sizes(), x.strides(), x.scalar_type());
  view._set_conj(x.is_conj());  // conjugation is lazy, as in the backward pass of a complex product
  view._set_neg(x.is_neg());
  if (x.is_cuda()) return view;
  const Tensor copy = view.clone();
  if (x.unsafeGetTensorImpl()->is_wrapped_number())
    copy.unsafeGetTensorImpl()->set_wrapped_number(true);
  return copy;
}

bool is_16_bit(c10::ScalarType type) { return type == c10::kHalf || type == c10::kBFloat16; }
bool is_written(const c10::Argument& each) {
  return each.alias_info() != nullptr && each.alias_info()->isWrite();
}

/// Imitates cuDNN, which may round the operands of an fp32 convolution to TF32's 10 bits unless
/// TF32 is disabled.
void round_factors(const c10::OperatorHandle& op, Stack& arguments) {
  static const bool wanted = option("TF32", "0") != "0";
  if (!wanted || !op.schema().name().starts_with("aten::convolution")) return;
  if (!at::globalContext().allowTF32CuDNN(at::Float32Op::CONV)) return;
  for (IValue& each : arguments) {
    if (!each.isTensor() || each.toTensor().dim() < 3 ||
        each.toTensor().scalar_type() != at::kFloat)
      continue;
    each =
        each.toTensor().clone().view(at::kInt).add_(0x1000).bitwise_and_(~0x1fff).view(at::kFloat);
  }
}

/// As on a GPU, 16-bit values are computed in fp32 and rounded once.
Stack compute(const c10::OperatorHandle& op, const Stack& arguments) {
  const auto& declared = op.schema().arguments();
  Stack wide;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    IValue value = map_tensors(arguments[i], [](const Tensor& x) {
      return is_16_bit(x.scalar_type()) ? x.to(at::kFloat) : x;
    });
    if (declared[i].name().ends_with("dtype") && value.isInt() && is_16_bit(value.toScalarType()))
      value = at::kFloat;
    if (declared[i].name() == "half_to_float") value = false;
    if (value.isGenerator()) value = IValue();
    if (value.isDevice()) value = c10::Device(c10::kCPU);
    wide.push_back(value);
  }
  Stack results = wide;
  round_factors(op, results);
  compute_on_cpu(op, results);
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (!is_written(declared[i])) continue;
    const auto places = tensors_in(arguments[i]), written = tensors_in(wide[i]);
    for (std::size_t j = 0; j < places.size(); ++j) {
      if (!places[j].is_same(written[j])) places[j].copy_(written[j]);
    }
  }
  return results;
}

void fill_results(const c10::OperatorHandle& op, const Stack& arguments, const Stack& results) {
  const PlainDispatch plain;
  const Stack computed = compute(op, arguments);
  for (std::size_t i = 0; i < computed.size(); ++i) {
    if (is_written(op.schema().returns()[i])) continue;
    const auto places = tensors_in(results[i]), found = tensors_in(computed[i]);
    for (std::size_t j = 0; j < std::min(places.size(), found.size()); ++j) {
      if (!places[j].defined() || places[j].numel() == 0 || !found[j].defined() ||
          found[j].numel() == 0)
        continue;
      places[j].copy_(found[j].reshape(places[j].sizes()));
    }
  }
}

/// Computes immediately, for operators whose host code reads tensor values. On a real GPU these
/// synchronise the stream too.
Stack compute_now(const c10::OperatorHandle& op, const Stack& given, const Stack& arguments,
                  c10::Device device) {
  Stack results;
  {
    const PlainDispatch plain;
    results = compute(op, arguments);
  }
  const at::AutoDispatchBelowADInplaceOrView below_autograd;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const c10::Argument& declared = op.schema().returns()[i];
    if (!is_written(declared)) {
      const auto type = tensors_in(given).front().scalar_type();
      results[i] = map_tensors(results[i], [&](const Tensor& x) {
        return x.to(device, is_16_bit(type) && x.is_floating_point() ? type : x.scalar_type());
      });
      continue;
    }
    for (std::size_t j = 0; j < given.size(); ++j) {
      const c10::Argument& argument = op.schema().arguments()[j];
      if (is_written(argument) && *argument.alias_info() == *declared.alias_info())
        results[i] = given[j];
    }
  }
  return results;
}

void intercept(const c10::OperatorHandle& op, c10::DispatchKeySet keys, Stack* stack) {
  keys =
      keys & c10::DispatchKeySet(c10::DispatchKeySet::FULL_AFTER, c10::DispatchKey::BackendSelect);
  if (keys.highestPriorityTypeId() != c10::DispatchKey::CUDA || Rehearsal::current != nullptr) {
    return op.redispatchBoxed(keys, stack);
  }
  const std::size_t below = stack->size() - op.schema().arguments().size();
  const Stack given(stack->begin() + static_cast<std::ptrdiff_t>(below), stack->end());
  const std::vector<Tensor> tensors = tensors_in(given);
  const auto first =
      std::find_if(tensors.begin(), tensors.end(), [](const Tensor& x) { return x.is_cuda(); });
  // Transfers between devices use LibTorch's own code, with its staging and pinned-memory events.
  if (first == tensors.end() ||
      (op.schema().name() == "aten::copy_" && tensors[0].device() != tensors[1].device())) {
    return op.redispatchBoxed(keys, stack);
  }
  const cudaStream_t stream = c10::cuda::getCurrentCUDAStream(first->device().index()).stream();
  const c10::DeviceGuard on_device(first->device());
  const auto hosted = [](c10::ArrayRef<IValue> values) {
    Stack all;
    for (const IValue& value : values) all.push_back(map_tensors(value, on_host));
    return all;
  };
  try {
    const Rehearsal rehearsal;
    op.redispatchBoxed(keys, stack);
    if (rehearsal.launches == 0) return;  // views and metadata queries need no computation
  } catch (const NeedsValues&) {
    cudaStreamSynchronize(stream);
    stack->resize(below);
    for (const IValue& result : compute_now(op, given, hosted(given), first->device()))
      stack->push_back(result);
    return;
  }
  enqueue(stream, c10::toString(op.operator_name()),
          [op, arguments = hosted(given),
           results = hosted(c10::ArrayRef<IValue>(*stack).slice(below))] {
            fill_results(op, arguments, results);
          });
}

/// BackendSelect is the last dispatch key before the backends, and active on every thread.
const bool registered = [] {
  const std::set<std::string> also = {"aten::copy_",
                                      // These launch kernels but have no CUDA dispatch key.
                                      "aten::convolution"};
  const std::set<std::string> never = {"aten::_local_scalar_dense", "aten::resize_",
                                       "aten::set_"};  // these only copy memory
  auto& dispatcher = c10::Dispatcher::singleton();
  for (const c10::OperatorName& name : dispatcher.getAllOpNames()) {
    const auto op = dispatcher.findSchema(name);
    if (!op || !name.name.starts_with("aten::") || never.contains(name.name)) continue;
    if (op->hasKernelForDispatchKey(c10::DispatchKey::BackendSelect)) continue;
    if (!op->hasKernelForDispatchKey(c10::DispatchKey::CUDA) && !also.contains(name.name)) continue;
    new c10::RegistrationHandleRAII(
        dispatcher.registerImpl(name, c10::DispatchKey::BackendSelect,
                                c10::KernelFunction::makeFromBoxedFunction<&intercept>(),
                                std::nullopt, nullptr, "mock_values"));
  }
  return true;
}();

/// Poisons a new tensor in stream order, because the caching allocators hand out used memory.
at::TensorBase poisoned(at::TensorBase x) {
  if (Rehearsal::current != nullptr || !x.is_cuda() || x.storage().nbytes() == 0) return x;
  enqueue(c10::cuda::getCurrentCUDAStream(x.device().index()).stream(), "poison",
          [address = x.storage().mutable_data(), bytes = x.storage().nbytes()] {
            poison(address, bytes);
          });
  return x;
}

}  // namespace

#define EMPTY_SYMBOL                                                                         \
  "_ZN2at6detail13empty_genericEN3c108ArrayRefIlEEPNS1_9AllocatorENS1_14DispatchKeySetENS1_" \
  "10ScalarTypeESt8optionalINS1_12MemoryFormatEE"
#define EMPTY_STRIDED_SYMBOL                                                       \
  "_ZN2at6detail21empty_strided_genericEN3c108ArrayRefIlEES3_PNS1_9AllocatorENS1_" \
  "14DispatchKeySetENS1_10ScalarTypeE"

at::TensorBase on_empty(at::IntArrayRef, c10::Allocator*, c10::DispatchKeySet, c10::ScalarType,
                        std::optional<c10::MemoryFormat>) asm(EMPTY_SYMBOL);
at::TensorBase on_empty(at::IntArrayRef sizes, c10::Allocator* allocator, c10::DispatchKeySet keys,
                        c10::ScalarType type, std::optional<c10::MemoryFormat> format) {
  static const auto real = reinterpret_cast<decltype(&on_empty)>(dlsym(RTLD_NEXT, EMPTY_SYMBOL));
  return poisoned(real(sizes, allocator, keys, type, format));
}

at::TensorBase on_empty_strided(at::IntArrayRef, at::IntArrayRef, c10::Allocator*,
                                c10::DispatchKeySet, c10::ScalarType) asm(EMPTY_STRIDED_SYMBOL);
at::TensorBase on_empty_strided(at::IntArrayRef sizes, at::IntArrayRef strides,
                                c10::Allocator* allocator, c10::DispatchKeySet keys,
                                c10::ScalarType type) {
  static const auto real =
      reinterpret_cast<decltype(&on_empty_strided)>(dlsym(RTLD_NEXT, EMPTY_STRIDED_SYMBOL));
  return poisoned(real(sizes, strides, allocator, keys, type));
}

}  // namespace values
