#include "security/sasl/key_set.h"

#include <cjose/cjose.h>
#include <fmt/format.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <utility>

#include "security/sasl/text.h"

namespace garam::sasl {

struct KeySet::Key {
  std::string id{};
  std::vector<std::string_view> algorithms{};  // Only these fit the key.
  size_t signature_bytes = 0;
  std::unique_ptr<cjose_jwk_t, bool (*)(cjose_jwk_t*)> jwk{nullptr, &cjose_jwk_release};
};

namespace {

struct JoseCurve {
  std::string_view name;
  cjose_jwk_ec_curve curve;
  std::string_view algorithm;
  size_t signature_bytes;
};

constexpr std::array<JoseCurve, 3> kJoseCurves = {{{"P-256", CJOSE_JWK_EC_P_256, "ES256", 64},
                                                   {"P-384", CJOSE_JWK_EC_P_384, "ES384", 96},
                                                   {"P-521", CJOSE_JWK_EC_P_521, "ES512", 132}}};

// Returns a big-endian number without leading zeros, or no bytes if the member is invalid.
std::vector<uint8_t> NumberMember(const boost::json::object& json, std::string_view name) {
  const std::string bytes = DecodeBase64Url(TextMember(json, name)).value_or("");
  return {std::ranges::find_if(bytes, [](char c) { return c != 0; }), bytes.end()};
}

void ImportRsaKey(const boost::json::object& json, KeySet::Key& key) {
  std::vector<uint8_t> modulus = NumberMember(json, "n");
  std::vector<uint8_t> exponent = NumberMember(json, "e");
  if (modulus.size() < 2048 / 8 || modulus.size() > 8192 / 8) return;
  // With the exponent 1, anybody can sign.
  if (exponent.size() > 8 || exponent == std::vector<uint8_t>{1}) return;
  cjose_jwk_rsa_keyspec spec{};
  spec.n = modulus.data();
  spec.nlen = modulus.size();
  spec.e = exponent.data();
  spec.elen = exponent.size();
  key.jwk.reset(cjose_jwk_create_RSA_spec(&spec, nullptr));
  key.algorithms = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"};
  key.signature_bytes = modulus.size();
}

void ImportEcKey(const boost::json::object& json, KeySet::Key& key) {
  const std::string name = TextMember(json, "crv");
  const auto* curve = std::ranges::find(kJoseCurves, name, &JoseCurve::name);
  if (curve == kJoseCurves.end()) return;
  std::vector<uint8_t> x = NumberMember(json, "x");
  std::vector<uint8_t> y = NumberMember(json, "y");
  if (std::max(x.size(), y.size()) > curve->signature_bytes / 2) return;
  cjose_jwk_ec_keyspec spec{};
  spec.crv = curve->curve;
  spec.x = x.data();
  spec.xlen = x.size();
  spec.y = y.data();
  spec.ylen = y.size();
  key.jwk.reset(cjose_jwk_create_EC_spec(&spec, nullptr));
  key.algorithms = {curve->algorithm};
  key.signature_bytes = curve->signature_bytes;
}

// Returns null for a key that cannot verify signatures.
std::shared_ptr<const KeySet::Key> ImportSigningKey(const boost::json::object& json) {
  if (json.contains("use") && TextMember(json, "use") != "sig") return nullptr;
  if (const boost::json::value* operations = json.if_contains("key_ops");
      operations != nullptr && operations->is_array() &&
      std::ranges::none_of(operations->get_array(), [](const boost::json::value& operation) {
        return operation.is_string() && operation.get_string() == "verify";
      })) {
    return nullptr;
  }
  auto key = std::make_shared<KeySet::Key>();
  key->id = TextMember(json, "kid");
  const std::string type = TextMember(json, "kty");
  if (type == "RSA") ImportRsaKey(json, *key);
  if (type == "EC") ImportEcKey(json, *key);
  ERR_clear_error();
  if (const std::string only = TextMember(json, "alg"); !only.empty()) {
    std::erase_if(key->algorithms, [&only](std::string_view name) { return name != only; });
  }
  if (key->jwk == nullptr || key->algorithms.empty()) return nullptr;
  return key;
}

bool SignatureMatches(const Jwt& token, const std::string& algorithm, const KeySet::Key& key) {
  // RFC 7515 forbids padding, and cjose 0.6.2.1 aborts the process on misplaced padding.
  if (token.text.contains('=')) return false;
  if (token.signature.size() != key.signature_bytes) return false;
  const std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)> jws(
      cjose_jws_import(token.text.data(), token.text.size(), nullptr), &cjose_jws_release);
  if (jws == nullptr) return false;
  // cjose parses the header again, and must find the algorithm that was checked against the key.
  const char* used = cjose_header_get(cjose_jws_get_protected(jws.get()), CJOSE_HDR_ALG, nullptr);
  const bool matches =
      used != nullptr && algorithm == used && cjose_jws_verify(jws.get(), key.jwk.get(), nullptr);
  ERR_clear_error();  // The thread may perform a TLS handshake next.
  return matches;
}

}  // namespace

absl::StatusOr<KeySet> KeySet::Parse(std::string_view json) {
  constexpr size_t kKeysMax = 1000;
  const std::optional<boost::json::object> object = ParseJsonObject(json);
  const boost::json::value* keys = object ? object->if_contains("keys") : nullptr;
  if (keys == nullptr || !keys->is_array() || keys->get_array().size() > kKeysMax) {
    return InvalidSetting(
        fmt::format("expected a JSON object with an array 'keys' of at most {} keys", kKeysMax));
  }
  KeySet set;
  for (const boost::json::value& entry : keys->get_array()) {
    if (!entry.is_object()) continue;
    if (auto key = ImportSigningKey(entry.get_object())) set.keys_.push_back(std::move(key));
  }
  return set;
}

absl::Status KeySet::Verify(const Jwt& token) const {
  const std::string algorithm = TextMember(token.header, "alg");
  const std::string id = TextMember(token.header, "kid");
  if (!algorithm.starts_with("RS") && !algorithm.starts_with("PS") &&
      !algorithm.starts_with("ES")) {
    return absl::UnauthenticatedError(fmt::format(
        "the token's algorithm is {}, but the listener requires an RSA or ECDSA signature",
        Excerpt(algorithm)));
  }
  if (token.header.contains("crit")) {
    return absl::UnauthenticatedError("the token's header has critical extensions");
  }
  std::vector<const Key*> fitting;
  for (const auto& key : keys_) {
    if ((id.empty() || key->id == id) && std::ranges::contains(key->algorithms, algorithm)) {
      fitting.push_back(key.get());
    }
  }
  if (fitting.empty()) {
    return absl::NotFoundError(fmt::format("the key set has no key {} for the algorithm {}",
                                           Excerpt(id), Excerpt(algorithm)));
  }
  // A token costs one verification, however many keys the set has.
  if (id.empty() && fitting.size() > 1) {
    return absl::NotFoundError("the token has no 'kid', and the key set has several keys");
  }
  if (SignatureMatches(token, algorithm, *fitting.front())) return absl::OkStatus();
  return {id.empty() ? absl::StatusCode::kNotFound : absl::StatusCode::kUnauthenticated,
          "the token's signature is invalid"};
}

}  // namespace garam::sasl
