#include "checkpoint/lazy_weights.h"

#include <map>

namespace oasis::checkpoint {

LazyWeights LazyWeights::of(const StateDict& tensors) {
  return {tensors, [tensors](const std::string& name) { return tensors.at(name); }};
}

StateDict LazyWeights::all() const {
  StateDict tensors;
  for (const auto& item : layout) tensors.emplace(item.first, read(item.first));
  return tensors;
}

LazyWeights LazyWeights::renamed(const std::function<StateDict(const StateDict&)>& rename) const {
  std::map<const c10::TensorImpl*, std::string> old_names;
  for (const auto& [name, tensor] : layout) old_names[tensor.unsafeGetTensorImpl()] = name;
  const StateDict new_layout = rename(layout);
  return {new_layout, [new_layout, old_names, read_old = read](const std::string& name) {
            return read_old(old_names.at(new_layout.at(name).unsafeGetTensorImpl()));
          }};
}

}  // namespace oasis::checkpoint
