#include <ATen/Functions.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "checkpoint/safetensors.h"
#include "checkpoint/safetensors_header.h"
#include "checkpoint/strict_json.h"
#include "core/files/write_file.h"

namespace oasis::checkpoint {
namespace {

namespace fs = std::filesystem;

struct NamedDtype {
  std::string_view name;
  c10::ScalarType dtype;
};

// In the order in which the official writer lays out the data.
constexpr std::array dtypes = {
    NamedDtype{"U64", c10::ScalarType::UInt64},
    NamedDtype{"I64", c10::ScalarType::Long},
    NamedDtype{"F64", c10::ScalarType::Double},
    NamedDtype{"C64", c10::ScalarType::ComplexFloat},
    NamedDtype{"F32", c10::ScalarType::Float},
    NamedDtype{"U32", c10::ScalarType::UInt32},
    NamedDtype{"I32", c10::ScalarType::Int},
    NamedDtype{"BF16", c10::ScalarType::BFloat16},
    NamedDtype{"F16", c10::ScalarType::Half},
    NamedDtype{"U16", c10::ScalarType::UInt16},
    NamedDtype{"I16", c10::ScalarType::Short},
    NamedDtype{"F8_E5M2FNUZ", c10::ScalarType::Float8_e5m2fnuz},
    NamedDtype{"F8_E4M3FNUZ", c10::ScalarType::Float8_e4m3fnuz},
    NamedDtype{"F8_E8M0", c10::ScalarType::Float8_e8m0fnu},
    NamedDtype{"F8_E4M3", c10::ScalarType::Float8_e4m3fn},
    NamedDtype{"F8_E5M2", c10::ScalarType::Float8_e5m2},
    NamedDtype{"I8", c10::ScalarType::Char},
    NamedDtype{"U8", c10::ScalarType::Byte},
    NamedDtype{"BOOL", c10::ScalarType::Bool},
};

struct Item {
  std::string name;
  at::Tensor tensor;
  at::ScalarType dtype;  // in the file

  std::uint64_t bytes() const {
    return static_cast<std::uint64_t>(tensor.numel()) * c10::elementSize(dtype);
  }
};

template <typename... Args>
Error cannot_write(const fs::path& path, fmt::format_string<Args...> reason, Args&&... args) {
  return Error(fmt::format("{}: cannot write: {}", path.string(),
                           fmt::format(reason, std::forward<Args>(args)...)));
}

/// The place of a dtype in `dtypes`; the end if it has no safetensors name.
auto find_dtype(at::ScalarType dtype) {
  return std::ranges::find(dtypes, dtype, &NamedDtype::dtype);
}

std::vector<Item> items_in_data_order(const fs::path& path, const StateDict& tensors,
                                      std::optional<at::ScalarType> dtype) {
  std::vector<Item> items;
  for (const auto& [name, tensor] : tensors) {
    if (name == "__metadata__") throw cannot_write(path, "a tensor may not be called __metadata__");
    if (!tensor.defined() || tensor.layout() != at::kStrided) {
      throw cannot_write(path, "{} is not a dense tensor", quoted_name(name));
    }
    const at::ScalarType written =
        tensor.is_floating_point() ? dtype.value_or(tensor.scalar_type()) : tensor.scalar_type();
    if (find_dtype(written) == dtypes.end()) {
      throw cannot_write(path, "{} has the dtype {}, which safetensors does not support",
                         quoted_name(name), toString(written));
    }
    items.push_back({name, tensor, written});
  }
  // The names are in byte order already.
  std::stable_sort(items.begin(), items.end(), [](const Item& a, const Item& b) {
    return find_dtype(a.dtype) < find_dtype(b.dtype);
  });
  return items;
}

std::string header_text(const fs::path& path, const std::vector<Item>& items,
                        const SafetensorsMetadata& metadata) {
  try {
    std::string header = "{";
    if (!metadata.empty()) header += "\"__metadata__\":" + nlohmann::json(metadata).dump();
    std::uint64_t position = 0;
    for (const Item& item : items) {
      const std::uint64_t end = position + item.bytes();
      if (header.size() > 1) header += ',';
      header += fmt::format(R"({}:{{"dtype":"{}","shape":[{}],"data_offsets":[{},{}]}})",
                            nlohmann::json(item.name).dump(), safetensors_dtype_name(item.dtype),
                            fmt::join(item.tensor.sizes(), ","), position, end);
      position = end;
    }
    header += '}';
    header.resize((header.size() + 7) / 8 * 8, ' ');
    const std::uint64_t length = header.size();
    return std::string(reinterpret_cast<const char*>(&length), sizeof(length)) + header;
  } catch (const nlohmann::json::exception&) {
    throw cannot_write(path, "a name or the metadata is not valid UTF-8");
  }
}

// The tensor as its bytes lie in the file.
at::Tensor packed(const fs::path& path, const Item& item, const at::Tensor& values) {
  const at::Tensor plain = values.detach().cpu().resolve_conj().resolve_neg().contiguous();
  if (plain.scalar_type() == item.dtype) return plain;
  at::Tensor cast = plain.to(item.dtype);
  // The larger formats hold every value of the smaller ones; float16 is what usually overflows.
  if (item.dtype == at::kHalf && !cast.isfinite().equal(plain.isfinite())) {
    throw cannot_write(path, "{} holds values beyond the range of fp16; use bf16",
                       quoted_name(item.name));
  }
  return cast;
}

}  // namespace

std::optional<at::ScalarType> find_safetensors_dtype(std::string_view name) {
  const auto found = std::ranges::find(dtypes, name, &NamedDtype::name);
  return found == dtypes.end() ? std::nullopt : std::optional(found->dtype);
}

std::string safetensors_dtype_name(at::ScalarType dtype) {
  const auto found = find_dtype(dtype);
  return found == dtypes.end() ? std::string() : std::string(found->name);
}

std::string safetensors_header(const StateDict& tensors, const SafetensorsMetadata& metadata) {
  return header_text({}, items_in_data_order({}, tensors, std::nullopt), metadata);
}

std::vector<std::string> safetensors_order(const StateDict& tensors) {
  std::vector<std::string> names;
  for (const Item& item : items_in_data_order({}, tensors, {})) names.push_back(item.name);
  return names;
}

void write_safetensors(const std::filesystem::path& path, const StateDict& tensors,
                       const SafetensorsMetadata& metadata, const WriteOptions& options) {
  write_lazy_weights(path, LazyWeights::of(tensors), metadata, options);
}

void write_lazy_weights(const std::filesystem::path& path, const LazyWeights& weights,
                        const SafetensorsMetadata& metadata, const WriteOptions& options) {
  const c10::InferenceMode no_gradients;
  const std::vector<Item> items = items_in_data_order(path, weights.layout, options.dtype);
  const std::string header = header_text(path, items, metadata);
  std::uint64_t size = header.size();
  for (const Item& item : items) size += item.bytes();
  WholeFile file(path, size);
  file.write(header.data(), header.size());
  for (const Item& item : items) {
    const at::Tensor values = weights.read(item.name);
    TORCH_CHECK(values.sizes() == item.tensor.sizes(), item.name, " differs from its layout");
    const at::Tensor bytes = packed(path, item, values);
    file.write(bytes.const_data_ptr(), bytes.nbytes());
    if (options.pages == SourcePages::keep) continue;
    release_mapped_pages(item.tensor);
    if (!values.is_same(item.tensor)) release_mapped_pages(values);
  }
  file.finish();
}

}  // namespace oasis::checkpoint
