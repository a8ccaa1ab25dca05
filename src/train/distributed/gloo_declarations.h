#pragma once

// Declares the Gloo types that LibTorch's ProcessGroupGloo.hpp refers to. PyTorch's wheel contains
// the compiled Gloo library but not its headers. These declarations suffice, because this project
// only passes pointers to the types.

#include <chrono>
#include <string>
#include <vector>

namespace gloo {

class Context {
 public:
  void setTimeout(std::chrono::milliseconds timeout);
};

namespace transport {
class Device;
class UnboundBuffer;
}  // namespace transport

namespace rendezvous {
/// Gloo's key-value store interface. It is declared only because a class in LibTorch's header
/// derives from it; this project never instantiates or calls it.
class Store {
 public:
  virtual ~Store();
  virtual void set(const std::string& key, const std::vector<char>& value) = 0;
  virtual std::vector<char> get(const std::string& key) = 0;
  virtual void wait(const std::vector<std::string>& keys) = 0;
  virtual void wait(const std::vector<std::string>& keys,
                    const std::chrono::milliseconds& timeout) = 0;
};
}  // namespace rendezvous

}  // namespace gloo
