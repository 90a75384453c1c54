// Any bytes as a JKS, PKCS12 or PEM store. The result is a configuration error, or key material
// that is read back unchanged from its own PEM text.
#include <cstdint>
#include <string>

#include "common/status.h"
#include "security/tls/authority.h"
#include "security/tls/key_material.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/require.h"

namespace garam::fuzz {
namespace {

void ReadStore(const tls::Settings& settings, const tls::StoreFiles& files, size_t input_bytes) {
  const AllocationLimit limit(input_bytes, 64, 64 << 10);
  const absl::StatusOr<tls::KeyMaterial> material = tls::ParseKeyMaterial(settings, files);
  if (!material.ok()) {
    Require(ErrcOf(material.status()) == Errc::kInvalidConfig, "an error of another kind",
            material.status().ToString());
    return;
  }
  const auto again = tls::LoadKeyMaterial(tls::InlineSettings(*material));
  Require(again.ok() && again->key_pem == material->key_pem, "the PEM text has another key",
          again.status().ToString());
}

}  // namespace
}  // namespace garam::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  // Without the store's password, no checksum keeps changed bytes from the parsers.
  garam::fuzz::ReadStore({.keystore_location = "keys", .key_password = "키-secret"},
                         {.keystore = bytes}, size);
  garam::fuzz::ReadStore({.keystore_location = "keys", .keystore_password = "store-secret"},
                         {.keystore = bytes}, size);
  garam::fuzz::ReadStore({.truststore_location = "trust"}, {.truststore = bytes}, size);
  return 0;
}
