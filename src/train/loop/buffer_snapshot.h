#pragma once

#include "oasis/nn/named_tensors.h"
#include "train/distributed/comm.h"

namespace oasis::train {

/// A copy of a model's buffers, which must outlive it.
class BufferSnapshot {
 public:
  BufferSnapshot(const nn::NamedTensors& buffers, c10::Device device);

  /// Writes the copy back into the buffers.
  void restore() const;
  /// A collective operation that gives the buffers of all ranks the copy of rank 0.
  void broadcast(Comm& comm);

 private:
  const nn::NamedTensors& buffers_;
  at::Tensor bytes_;  ///< all buffers in a row; undefined if there are none
};

}  // namespace oasis::train
