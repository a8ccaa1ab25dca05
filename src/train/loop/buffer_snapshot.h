#pragma once

#include "oasis/nn/named_tensors.h"
#include "train/distributed/comm.h"

namespace oasis::train {

/// Holds a copy of the values of a model's buffers, so that they can be restored later. The list
/// `buffers` must outlive the snapshot.
class BufferSnapshot {
 public:
  BufferSnapshot(const nn::NamedTensors& buffers, c10::Device device);

  /// Writes the copy back into the buffers.
  void restore() const;
  /// Overwrites the buffers on every rank with rank 0's snapshot. All ranks must call this.
  void broadcast(Comm& comm);
  /// The bytes of all buffers, concatenated; undefined if there are none.
  const at::Tensor& bytes() const { return bytes_; }

 private:
  const nn::NamedTensors& buffers_;
  at::Tensor bytes_;
};

}  // namespace oasis::train
