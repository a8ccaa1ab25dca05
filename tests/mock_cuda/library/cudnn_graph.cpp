// cuDNN's graph API, which LibTorch uses for convolutions and attention. Every graph is supported,
// by one engine. The description of an operation is passed on to each descriptor that contains it,
// and so reaches the plan that is executed.
#include <cudnn.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "allocations.h"
#include "report.h"
#include "settings.h"
#include "state.h"

namespace {

struct Tensor {
  std::vector<std::int64_t> sizes, strides;
  cudnnDataType_t type = CUDNN_DATA_FLOAT;

  double elements() const {
    double product = 1;
    for (const std::int64_t size : sizes) product *= static_cast<double>(size);
    return product;
  }
};

struct Work {
  std::string name = "cudnn graph";
  double flop = 0;
  std::int64_t workspace_bytes = 0;
};

struct Descriptor {
  cudnnBackendDescriptorType_t kind;
  Tensor tensor;  ///< set if this is a tensor descriptor
  std::map<cudnnBackendAttributeName_t, Tensor> operands;
  Work work;
};

Descriptor& unwrap(cudnnBackendDescriptor_t handle) { return *static_cast<Descriptor*>(handle); }

Work convolution(const char* pass, const Tensor& x, const Tensor& weight, const Tensor& y) {
  const bool half = x.type == CUDNN_DATA_HALF || x.type == CUDNN_DATA_BFLOAT16;
  const bool channels_last = x.strides[1] == 1;
  Work work;
  work.name = "cudnn conv" + std::to_string(x.sizes.size() - 2) + "d " + pass +
              (half ? ", 16 bit" : ", 32 bit") +
              (channels_last ? ", channels last" : ", channels first");
  work.flop = 2 * y.elements() * weight.elements() / static_cast<double>(weight.sizes[0]);
  mock::record_peak("largest convolution tensor, 2^31 elements",
                    std::max(x.elements(), y.elements()) / 0x1p31);
  // An assumption: tensor cores need channels-last, so cuDNN transposes input, weight and output
  // into its workspace.
  if (!channels_last && mock::setting("MOCK_CUDNN_WORKSPACE", 0) != 0) {
    const double elements = x.elements() + weight.elements() + y.elements();
    work.workspace_bytes = static_cast<std::int64_t>((half ? 2 : 4) * elements);
  }
  return work;
}

void add_part(Descriptor& whole, cudnnBackendAttributeName_t name, const Descriptor& part) {
  if (part.kind == CUDNN_BACKEND_TENSOR_DESCRIPTOR) whole.operands[name] = part.tensor;
  if (part.work.flop > 0) whole.work = part.work;
}

/// Only the three operands of a convolution are checked: attention also passes scalars on the host.
void check_operands(void* const* pointers, std::int64_t count) {
  const auto elsewhere = [](const void* data) {
    return mock::owner_of(data) != mock::current_device;
  };
  if (count == 3 && std::any_of(pointers, pointers + count, elsewhere)) {
    mock::report_violation("cuDNN: an operand is not on the current device");
  }
}

std::int64_t integer_attribute(const Work& work, cudnnBackendAttributeName_t name) {
  if (name == CUDNN_ATTR_EXECUTION_PLAN_WORKSPACE_SIZE) return work.workspace_bytes;
  return name == CUDNN_ATTR_OPERATIONGRAPH_ENGINE_GLOBAL_COUNT ? 1 : 0;
}

}  // namespace

cudnnStatus_t cudnnBackendCreateDescriptor(cudnnBackendDescriptorType_t kind,
                                           cudnnBackendDescriptor_t* handle) {
  *handle = new Descriptor{kind, {}, {}, {}};
  return CUDNN_STATUS_SUCCESS;
}

cudnnStatus_t cudnnBackendDestroyDescriptor(cudnnBackendDescriptor_t handle) {
  delete static_cast<Descriptor*>(handle);
  return CUDNN_STATUS_SUCCESS;
}

cudnnStatus_t cudnnBackendSetAttribute(cudnnBackendDescriptor_t handle,
                                       cudnnBackendAttributeName_t name,
                                       cudnnBackendAttributeType_t type, std::int64_t count,
                                       const void* values) {
  Descriptor& descriptor = unwrap(handle);
  const auto* integers = static_cast<const std::int64_t*>(values);
  const auto* pointers = static_cast<void* const*>(values);
  if (name == CUDNN_ATTR_TENSOR_DIMENSIONS) {
    descriptor.tensor.sizes.assign(integers, integers + count);
  } else if (name == CUDNN_ATTR_TENSOR_STRIDES) {
    descriptor.tensor.strides.assign(integers, integers + count);
  } else if (name == CUDNN_ATTR_TENSOR_DATA_TYPE) {
    descriptor.tensor.type = *static_cast<const cudnnDataType_t*>(values);
  } else if (name == CUDNN_ATTR_VARIANT_PACK_DATA_POINTERS) {
    check_operands(pointers, count);
  } else if (type == CUDNN_TYPE_BACKEND_DESCRIPTOR) {
    for (std::int64_t i = 0; i < count; ++i) {
      if (pointers[i] != nullptr) add_part(descriptor, name, unwrap(pointers[i]));
    }
  }
  return CUDNN_STATUS_SUCCESS;
}

cudnnStatus_t cudnnBackendFinalize(cudnnBackendDescriptor_t handle) {
  auto& [kind, tensor, operands, work] = unwrap(handle);
  if (kind == CUDNN_BACKEND_OPERATION_CONVOLUTION_FORWARD_DESCRIPTOR) {
    work = convolution("forward", operands[CUDNN_ATTR_OPERATION_CONVOLUTION_FORWARD_X],
                       operands[CUDNN_ATTR_OPERATION_CONVOLUTION_FORWARD_W],
                       operands[CUDNN_ATTR_OPERATION_CONVOLUTION_FORWARD_Y]);
  } else if (kind == CUDNN_BACKEND_OPERATION_CONVOLUTION_BACKWARD_DATA_DESCRIPTOR) {
    work = convolution("input gradient", operands[CUDNN_ATTR_OPERATION_CONVOLUTION_BWD_DATA_DX],
                       operands[CUDNN_ATTR_OPERATION_CONVOLUTION_BWD_DATA_W],
                       operands[CUDNN_ATTR_OPERATION_CONVOLUTION_BWD_DATA_DY]);
  } else if (kind == CUDNN_BACKEND_OPERATION_CONVOLUTION_BACKWARD_FILTER_DESCRIPTOR) {
    work = convolution("weight gradient", operands[CUDNN_ATTR_OPERATION_CONVOLUTION_BWD_FILTER_X],
                       operands[CUDNN_ATTR_OPERATION_CONVOLUTION_BWD_FILTER_DW],
                       operands[CUDNN_ATTR_OPERATION_CONVOLUTION_BWD_FILTER_DY]);
  } else if (kind == CUDNN_BACKEND_EXECUTION_PLAN_DESCRIPTOR) {
    mock::count("cuDNN plans built");
  }
  return CUDNN_STATUS_SUCCESS;
}

cudnnStatus_t cudnnBackendGetAttribute(cudnnBackendDescriptor_t handle,
                                       cudnnBackendAttributeName_t name,
                                       cudnnBackendAttributeType_t type, std::int64_t capacity,
                                       std::int64_t* count, void* values) {
  const Work& work = unwrap(handle).work;
  const bool is_engine =
      name == CUDNN_ATTR_ENGINEHEUR_RESULTS || name == CUDNN_ATTR_ENGINECFG_ENGINE;
  // The mock's engines report empty lists for cuDNN's numerical notes and tuning knobs.
  if (count != nullptr) *count = is_engine || type == CUDNN_TYPE_INT64 ? 1 : 0;
  if (capacity == 0 || values == nullptr) return CUDNN_STATUS_SUCCESS;
  if (is_engine) unwrap(*static_cast<void**>(values)).work = work;
  if (type == CUDNN_TYPE_INT32) *static_cast<std::int32_t*>(values) = 0;
  if (type == CUDNN_TYPE_INT64) *static_cast<std::int64_t*>(values) = integer_attribute(work, name);
  return CUDNN_STATUS_SUCCESS;
}

cudnnStatus_t cudnnBackendExecute(cudnnHandle_t, cudnnBackendDescriptor_t plan,
                                  cudnnBackendDescriptor_t) {
  const Work& work = unwrap(plan).work;
  mock::count("GFLOP of convolutions", work.flop / 1e9);
  mock::count_launch(work.name);
  return CUDNN_STATUS_SUCCESS;
}
