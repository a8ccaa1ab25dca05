#pragma once

#include <ATen/Context.h>

#include <array>
#include <optional>

#include "core/precision.h"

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
      // torch does not say whether a value was inherited, so inheriting (NONE) is tried first.
      for (const Precision value : {Precision::NONE, setting.before}) {
        if (setting.now() == setting.before) break;
        context.setFloat32Precision(setting.backend, setting.op, value);
      }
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

  /// The first is restored first, because the next three may inherit it.
  std::array<Setting, 5> settings_{{{at::Float32Backend::CUDA, at::Float32Op::ALL},
                                    {at::Float32Backend::CUDA, at::Float32Op::CONV},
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
    set_tf32_for("fp32");
  }

 private:
  std::optional<Tf32Guard> restored_;
};

}  // namespace oasis
