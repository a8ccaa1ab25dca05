#pragma once

#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace oasis {

/// Computes the SHA-256 of bytes that arrive in pieces.
class Sha256 {
 public:
  Sha256();

  Sha256& add(std::string_view bytes);
  /// Returns "sha256:<hex>", as `file_hash` does. Nothing can be added afterwards.
  std::string finish();

 private:
  std::shared_ptr<evp_md_ctx_st> context_;
};

}  // namespace oasis
