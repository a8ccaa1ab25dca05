#include "train/loop/buffer_snapshot.h"

#include <ATen/ATen.h>

#include <vector>

namespace oasis::train {

BufferSnapshot::BufferSnapshot(const nn::NamedTensors& buffers, c10::Device device)
    : buffers_(buffers) {
  std::vector<at::Tensor> parts;
  for (const auto& [name, buffer] : buffers) {
    parts.push_back(buffer.detach().contiguous().view(-1).view(at::kByte).to(device));
  }
  if (!parts.empty()) bytes_ = at::cat(parts);
}

void BufferSnapshot::restore() const {
  for (std::int64_t first = 0; const auto& [name, buffer] : buffers_) {
    const std::int64_t size = buffer.numel() * buffer.element_size();
    const at::Tensor aligned = bytes_.narrow(0, first, size).clone();
    buffer.detach().copy_(aligned.view(buffer.scalar_type()).view(buffer.sizes()));
    first += size;
  }
}

void BufferSnapshot::broadcast(Comm& comm) {
  if (buffers_.empty()) return;
  if (comm.rank() != 0) bytes_.zero_();
  comm.all_reduce_sum(bytes_);
  restore();
}

}  // namespace oasis::train
