#include "values.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace values {

void fatal(const std::string& text) {
  std::fprintf(stderr, "[values] error: %s\n", text.c_str());
  _exit(70);
}

std::string option(const char* name, const char* fallback) {
  const char* value = std::getenv((std::string("MOCK_VALUES_") + name).c_str());
  return value != nullptr && *value != '\0' ? value : fallback;
}

bool planted(const char* name, const std::string& text) {
  const std::string part = option(name, "");
  return !part.empty() && text.find(part) != std::string::npos;
}

void poison(void* address, std::size_t bytes) {
  static const int byte = std::stoi(option("POISON", "255"));  // 255: NaN in every float format
  std::memset(address, byte, bytes);
}

}  // namespace values
