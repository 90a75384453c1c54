// The digests that requests carry, computed by OpenSSL. Results are raw bytes.
//
// Threads: any; one at a time for an Md5.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

struct evp_md_ctx_st;

namespace garam::http_client {

std::string Sha256(std::string_view bytes);

class Md5 {
 public:
  // Fails if the system's OpenSSL configuration forbids MD5.
  static absl::StatusOr<Md5> Begin();

  void Add(std::string_view bytes);
  // Call it once.
  std::string Finish();

 private:
  Md5() = default;

  std::shared_ptr<evp_md_ctx_st> context_;
};

}  // namespace garam::http_client
