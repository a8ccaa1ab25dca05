#pragma once

#include <vector>

#include "model/oasis/network.h"

namespace oasis::model {

/// While it exists, observes the networks that a custom model's factory loads on this thread.
struct NetworkLoads {
  struct Load {
    ModelFolder folder;
    LoadOptions options;
    Network outline;  ///< without projector, DiT and decoder
  };

  explicit NetworkLoads(bool inference) : for_inference(inference) { current() = this; }
  ~NetworkLoads() { current() = nullptr; }
  NetworkLoads(const NetworkLoads&) = delete;
  NetworkLoads& operator=(const NetworkLoads&) = delete;

  static NetworkLoads*& current() {
    thread_local NetworkLoads* observer = nullptr;
    return observer;
  }

  /// If set, those networks decode in parts when gradients are off, as `oasis-infer` does. So do
  /// all others that run on this thread meanwhile.
  bool for_inference;
  std::vector<Load> loads;
};

}  // namespace oasis::model
