#include "train/loop/loss_buffers.h"

#include <utility>
#include <vector>

#include "checkpoint/buffers.h"
#include "train/extensions.h"

namespace oasis::train {

LossBuffers::LossBuffers(LossTerms terms) : terms_(std::move(terms)) {
  for (const auto& term : terms_) {
    for (const auto& [name, buffer] : checked_buffers(term->frozen_buffers())) {
      initial_[name] = buffer.to(at::kCPU, /*non_blocking=*/false, /*copy=*/true);
    }
  }
}

nn::NamedTensors LossBuffers::all() const {
  nn::NamedTensors buffers;
  for (const auto& term : terms_) {
    for (const nn::NamedTensors& some : {term->buffers(), term->frozen_buffers()}) {
      buffers.insert(buffers.end(), some.begin(), some.end());
    }
  }
  return checked_buffers(std::move(buffers));
}

nn::NamedTensors LossBuffers::to_save() const {
  nn::NamedTensors buffers = all();
  // Compare values, since batch normalisation and `.data` bypass a tensor's version counter.
  std::erase_if(buffers, [this](const auto& buffer) {
    const auto initial = initial_.find(buffer.first);
    return initial != initial_.end() && initial->second.equal(buffer.second.cpu());
  });
  return buffers;
}

void LossBuffers::restore(checkpoint::StateDict saved, const std::string& what) {
  nn::NamedTensors targets;
  checkpoint::StateDict values;
  for (const auto& [name, buffer] : all()) {
    if (saved.contains(name)) initial_.erase(name);
    if (initial_.contains(name)) continue;
    targets.emplace_back(name, buffer);
    values.insert(saved.extract(name));
  }
  checkpoint::load_buffers(targets, values, what);
}

}  // namespace oasis::train
