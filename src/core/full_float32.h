#pragma once

#include <ATen/Context.h>

#include <vector>

namespace oasis {

/// If `needed`, turns TF32 off for the whole process until this object is destroyed.
class FullFloat32 {
 public:
  explicit FullFloat32(bool needed) {
    for (const auto op : {at::Float32Op::CONV, at::Float32Op::MATMUL}) {
      if (!needed || at::globalContext().float32Precision(kCuda, op) != Precision::TF32) continue;
      at::globalContext().setFloat32Precision(kCuda, op, Precision::IEEE);
      changed_.push_back(op);
    }
  }
  FullFloat32(const FullFloat32&) = delete;
  FullFloat32& operator=(const FullFloat32&) = delete;
  ~FullFloat32() {
    for (const auto op : changed_) {
      at::globalContext().setFloat32Precision(kCuda, op, Precision::TF32);
    }
  }

 private:
  using Precision = at::Float32Precision;
  static constexpr at::Float32Backend kCuda = at::Float32Backend::CUDA;

  std::vector<at::Float32Op> changed_;
};

}  // namespace oasis
