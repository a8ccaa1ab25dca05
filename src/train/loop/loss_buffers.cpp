#include "train/loop/loss_buffers.h"

#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "checkpoint/buffers.h"
#include "train/extensions.h"
#include "train/module_term.h"

namespace oasis::train {
namespace {

// This reads the values, since batch normalisation and `.data` bypass a tensor's version counter.
std::size_t hash_of_values(const at::Tensor& tensor) {
  const at::Tensor host = tensor.detach().cpu().contiguous();
  return std::hash<std::string_view>()(
      {static_cast<const char*>(host.const_data_ptr()), host.nbytes()});
}

void append_tensors(nn::NamedTensors& tensors, const nn::NamedTensors& more) {
  tensors.insert(tensors.end(), more.begin(), more.end());
}

}  // namespace

LossBuffers::LossBuffers(LossTerms terms) : terms_(std::move(terms)), initial_(frozen_hashes()) {}

nn::NamedTensors LossBuffers::all() const {
  nn::NamedTensors buffers;
  for (const auto& term : terms_) {
    append_tensors(buffers, term->buffers());
    append_tensors(buffers, term->frozen_buffers());
  }
  return checked_buffers(std::move(buffers));
}

nn::NamedTensors LossBuffers::of_critics() const {
  nn::NamedTensors buffers;
  for (const auto& term : terms_) {
    append_tensors(buffers, term->buffers());
    if (!term->trained().empty()) append_tensors(buffers, term->frozen_buffers());
  }
  return buffers;
}

nn::NamedTensors LossBuffers::with_frozen_parameters(nn::NamedTensors tensors) const {
  for (const auto& term : terms_) {
    const auto* of_modules = dynamic_cast<const ModuleTerm*>(term.get());
    if (of_modules != nullptr) append_tensors(tensors, of_modules->frozen_parameters());
  }
  return tensors;
}

LossBuffers::Hashes LossBuffers::frozen_hashes() const {
  nn::NamedTensors buffers;
  for (const auto& term : terms_) append_tensors(buffers, checked_buffers(term->frozen_buffers()));
  Hashes hashes;
  for (const auto& [name, tensor] : with_frozen_parameters(std::move(buffers))) {
    hashes[name] = hash_of_values(tensor);
  }
  return hashes;
}

nn::NamedTensors LossBuffers::to_save() const {
  nn::NamedTensors tensors = with_frozen_parameters(all());
  std::erase_if(tensors, [this](const auto& tensor) {
    const auto initial = initial_.find(tensor.first);
    return initial != initial_.end() && initial->second == hash_of_values(tensor.second);
  });
  return tensors;
}

void LossBuffers::restore(checkpoint::StateDict saved, const std::string& what) {
  nn::NamedTensors targets;
  checkpoint::StateDict values;
  for (const auto& [name, buffer] : with_frozen_parameters(all())) {
    if (saved.contains(name)) initial_.erase(name);
    if (initial_.contains(name)) continue;
    targets.emplace_back(name, buffer);
    values.insert(saved.extract(name));
  }
  checkpoint::load_buffers(targets, values, what);
}

}  // namespace oasis::train
