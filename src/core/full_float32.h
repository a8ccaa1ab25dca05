#pragma once

#include <ATen/Context.h>

#include <array>
#include <optional>

namespace oasis {

/// Restores the float32 precision of convolutions and matmuls, which a run in fp32 sets to IEEE for
/// the whole process.
class Tf32Guard {
 public:
  Tf32Guard() {
    for (Setting& setting : settings_) setting.before = setting.now();
    // These getters throw if the user has changed `fp32_precision` without the older flags.
    try {
      cudnn_ = at::globalContext().allowTF32CuDNN();
    } catch (const c10::Error&) {
      cudnn_ = false;
    }
    try {
      matmul_ = at::globalContext().float32MatmulPrecision();
    } catch (const c10::Error&) {
      matmul_ = at::Float32MatmulPrecision::HIGHEST;
    }
  }
  Tf32Guard(const Tf32Guard&) = delete;
  Tf32Guard& operator=(const Tf32Guard&) = delete;

  // torch keeps its older, general flags beside those of each backend, and checks that they agree.
  ~Tf32Guard() {
    at::Context& context = at::globalContext();
    if (cudnn_) context.setAllowTF32CuDNN(true);
    if (matmul_ != at::Float32MatmulPrecision::HIGHEST) {
      context.setFloat32MatmulPrecision(matmul_ == at::Float32MatmulPrecision::HIGH ? "high"
                                                                                    : "medium");
    }
    for (const Setting& setting : settings_) {
      if (setting.now() == setting.before) continue;
      context.setFloat32Precision(setting.backend, setting.op, setting.before);
    }
  }

 private:
  using Precision = at::Float32Precision;
  struct Setting {
    at::Float32Backend backend;
    at::Float32Op op;
    Precision before = Precision::NONE;

    Precision now() const { return at::globalContext().float32Precision(backend, op); }
  };

  std::array<Setting, 4> settings_{{{at::Float32Backend::CUDA, at::Float32Op::CONV},
                                    {at::Float32Backend::CUDA, at::Float32Op::RNN},
                                    {at::Float32Backend::CUDA, at::Float32Op::MATMUL},
                                    {at::Float32Backend::MKLDNN, at::Float32Op::MATMUL}}};
  bool cudnn_ = false;
  at::Float32MatmulPrecision matmul_ = at::Float32MatmulPrecision::HIGHEST;
};

/// If `needed`, turns TF32 off for the whole process until this object is destroyed.
class FullFloat32 {
 public:
  explicit FullFloat32(bool needed) {
    if (!needed) return;
    restored_.emplace();
    // A user's metric may read torch's older flags, which throws unless they agree with the newer.
    at::Context& context = at::globalContext();
    context.setAllowTF32CuDNN(false);
    context.setFloat32MatmulPrecision("highest");
    for (const auto op : {at::Float32Op::CONV, at::Float32Op::RNN}) {
      if (context.float32Precision(at::Float32Backend::CUDA, op) == at::Float32Precision::TF32) {
        context.setFloat32Precision(at::Float32Backend::CUDA, op, at::Float32Precision::IEEE);
      }
    }
  }

 private:
  std::optional<Tf32Guard> restored_;
};

}  // namespace oasis
