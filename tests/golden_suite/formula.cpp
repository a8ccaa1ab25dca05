#include "formula.h"

#include <ATen/ops/empty.h>

#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include "noise.h"

namespace oasis::golden {
namespace {

std::uint32_t fnv1a(const std::string& text) {
  std::uint32_t hash = 2166136261U;
  for (const char c : text) {
    hash ^= static_cast<unsigned char>(c);
    hash *= 16777619U;
  }
  return hash;
}

at::Tensor byte_tensor(const std::vector<std::int64_t>& shape, std::uint32_t start) {
  at::Tensor result = at::empty(shape, at::kByte);
  fill_with_noise(result.mutable_data_ptr<std::uint8_t>(), result.numel(), start);
  return result;
}

at::Tensor float_tensor(const std::vector<std::int64_t>& shape, std::uint32_t start, double scale,
                        double shift) {
  at::Tensor result = at::empty(shape, at::kFloat);
  fill_with_noise(result.mutable_data_ptr<float>(), result.numel(), start, scale, shift);
  return result;
}

}  // namespace

checkpoint::StateDict expand_formula(const nlohmann::json& formula) {
  const std::string prefix = formula.at("prefix").get<std::string>();
  checkpoint::StateDict tensors;
  for (const auto& [name, spec] : formula.at("tensors").items()) {
    const auto shape = spec.at(0).get<std::vector<std::int64_t>>();
    if (spec.at(1).is_string()) {
      if (spec.at(1) != "byte") throw std::invalid_argument("unknown formula of " + name);
      tensors.emplace(name, byte_tensor(shape, fnv1a(prefix + name)));
      continue;
    }
    const std::string hashed = spec.size() > 3 ? spec.at(3).get<std::string>() : name;
    tensors.emplace(name, float_tensor(shape, fnv1a(prefix + hashed), spec.at(1).get<double>(),
                                       spec.at(2).get<double>()));
  }
  return tensors;
}

}  // namespace oasis::golden
