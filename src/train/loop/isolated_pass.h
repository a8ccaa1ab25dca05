#pragma once

#include <ATen/Context.h>
#include <ATen/core/grad_mode.h>

#include "core/uncounted_work.h"
#include "oasis/train/trainable_model.h"
#include "train/loop/buffer_snapshot.h"

namespace oasis::train {

/// A scope guard for running the model without affecting its training, as in an evaluation. It
/// disables gradients, and on destruction restores the model's buffers and the states of the
/// default random generators.
class IsolatedPass {
 public:
  IsolatedPass(TrainableModel& model, c10::Device device)
      : buffers_(model.stored_buffers(), device),
        device_generator_(at::globalContext().defaultGenerator(device)) {
    // Toggle training mode, so that the model can drop values cached from earlier weights.
    model.set_training_mode(true);
    model.set_training_mode(false);
  }
  ~IsolatedPass() {
    buffers_.restore();
    cpu_generator_.set_state(cpu_state_);
    device_generator_.set_state(device_state_);
  }
  IsolatedPass(const IsolatedPass&) = delete;
  IsolatedPass& operator=(const IsolatedPass&) = delete;

 private:
  UncountedWork not_training_;
  at::NoGradGuard no_grad_;
  BufferSnapshot buffers_;
  at::Generator cpu_generator_ = at::globalContext().defaultGenerator(at::kCPU), device_generator_;
  at::Tensor cpu_state_ = cpu_generator_.get_state(), device_state_ = device_generator_.get_state();
};

}  // namespace oasis::train
