#pragma once

#include <stdlib.h>

#include <cstdint>
#include <fstream>
#include <string>

#include "catalogue/install.h"
#include "core/files/file_hash.h"
#include "core/progress.h"
#include "http_server.h"
#include "oasis/core/log.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::catalogue {

/// A folder per test, where all places of the user's lie; no proxy, no real server.
class CatalogueTest : public test::FolderTest {
 protected:
  void SetUp() override {
    for (const char* variable : {"HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "HF_HOME"}) {
      ::setenv(variable, (folder_ / variable).c_str(), 1);
    }
    for (const char* variable : {"OASIS_MODELS_DIR",
                                 "OASIS_DOWNLOADS_DIR",
                                 "HF_HUB_CACHE",
                                 "HUGGINGFACE_HUB_CACHE",
                                 "HF_ENDPOINT",
                                 "HF_TOKEN",
                                 "http_proxy",
                                 "https_proxy",
                                 "all_proxy",
                                 "no_proxy",
                                 "HF_TOKEN_PATH",
                                 "HF_HUB_OFFLINE",
                                 "TRANSFORMERS_OFFLINE",
                                 "HUGGING_FACE_HUB_TOKEN",
                                 "HF_HUB_DISABLE_IMPLICIT_TOKEN",
                                 "HTTPS_PROXY",
                                 "ALL_PROXY",
                                 "NO_PROXY",
                                 "SSL_CERT_FILE",
                                 "SSL_CERT_DIR",
                                 "REQUESTS_CA_BUNDLE",
                                 "CURL_CA_BUNDLE"}) {
      ::unsetenv(variable);
    }
    Progress::silence(true);
    log::set_level(log::Level::off);
  }
  void TearDown() override {
    allow_downloads(true);
  }

  std::string sha256(const std::string& bytes) const {
    return file_hash(write_file("hashed", bytes)).substr(7);
  }
};

/// Bytes that are nowhere the same for long.
inline std::string some_bytes(std::size_t count, std::uint32_t seed = 1) {
  std::string bytes(count, '\0');
  for (char& byte : bytes) byte = static_cast<char>((seed = seed * 1664525U + 1013904223U) >> 24);
  return bytes;
}

/// Two tries without a pause, and time limits that a busy machine does not reach.
inline Patience test_patience() { return {300, 300, 2, 0}; }

using test::error_of;

}  // namespace oasis::catalogue
