#include "security/tls/settings.h"

#include <map>

#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

absl::StatusOr<Settings> SettingsFrom(const std::map<std::string, std::string>& properties) {
  return SettingsOf([&](std::string_view key) -> std::optional<std::string> {
    const auto found = properties.find(std::string(key));
    return found == properties.end() ? std::nullopt : std::optional(found->second);
  });
}

TEST(TlsSettingsTest, ReadsKafkasKeys) {
  EXPECT_EQ(Must(SettingsFrom({})), Settings());
  const Settings expected{.keystore_location = "/keys.jks",
                          .keystore_password = "store ",
                          .key_password = "",
                          .truststore_location = "/trust.jks",
                          .truststore_password = "trust",
                          .enabled_protocols = {"TLSv1.2", "TLSv1.1", "TLSv1"},
                          .client_auth = ClientAuth::kRequired,
                          .allow_dn_changes = true};
  EXPECT_EQ(Must(SettingsFrom({{"ssl.keystore.location", " /keys.jks "},
                               {"ssl.keystore.type", "jks"},
                               {"ssl.keystore.password", "store "},
                               {"ssl.key.password", ""},
                               {"ssl.keystore.key", ""},
                               {"ssl.truststore.location", "/trust.jks"},
                               {"ssl.truststore.password", "trust"},
                               {"ssl.enabled.protocols", "TLSv1.2, TLSv1.1,TLSv1"},
                               {"ssl.client.auth", "REQUIRED"},
                               {"ssl.allow.dn.changes", "true"}})),
            expected);
}

TEST(TlsSettingsTest, OnlyAnEmptyAlgorithmOrNoneDisablesTheNameCheck) {
  const auto verifies = [](const std::string& value) {
    return Must(SettingsFrom({{"ssl.endpoint.identification.algorithm", value}})).verify_host_name;
  };
  EXPECT_TRUE(verifies("https"));
  EXPECT_TRUE(verifies("htps"));
  EXPECT_FALSE(verifies(""));
  EXPECT_FALSE(verifies(" "));
  EXPECT_FALSE(verifies("none"));
}

// Redpanda's CVE-2023-30450: a misread setting must not weaken a listener.
TEST(TlsSettingsTest, RejectsValuesThatItCannotHonor) {
  const std::pair<std::string, std::string> cases[] = {
      {"ssl.client.auth", "require"},
      {"ssl.allow.san.changes", "yes"},
      {"ssl.keystore.type", "PKCS11"},
      {"ssl.engine.factory.class", "com.example.Factory"},
      {"ssl.enabled.protocols", "TLSv1.4"},
      {"ssl.enabled.protocols", "TLSv1,TLSv1.1"},
      {"ssl.cipher.suites", "ECDHE-RSA-AES128-GCM-SHA256"},
      {"ssl.cipher.suites", "TLS_RSA_WITH_NULL_SHA256"},
      {"ssl.cipher.suites", "TLS_DH_anon_WITH_AES_128_GCM_SHA256"}};
  for (const auto& [key, value] : cases) {
    EXPECT_THAT(SettingsFrom({{key, value}}), IsInvalid(key)) << value;
  }
  EXPECT_THAT(SettingsFrom({{"ssl.enabled.protocols", "TLSv1.2"},
                            {"ssl.cipher.suites", "TLS_AES_128_GCM_SHA256"}}),
              IsInvalid("no cipher suite for"));
}

TEST(TlsSettingsTest, RejectsStoresThatAreGivenTwiceOrInPart) {
  EXPECT_THAT(SettingsFrom({{"ssl.keystore.location", "a"}, {"ssl.keystore.key", "b"}}),
              IsInvalid("both set"));
  EXPECT_THAT(
      SettingsFrom({{"ssl.truststore.location", "a"}, {"ssl.truststore.certificates", "b"}}),
      IsInvalid("both set"));
  for (const std::string key :
       {"ssl.keystore.key", "ssl.keystore.certificate.chain", "ssl.key.location"}) {
    EXPECT_THAT(SettingsFrom({{key, "a"}}), IsInvalid(key + " also needs"));
  }
}

}  // namespace
}  // namespace garam::tls
