#include "security/tls/authority.h"

#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

TEST(AuthorityTest, IssuesTheRequestedValidity) {
  const Certificate certificate =
      CertificateOf(Must(LabCa().Issue({.common_name = "a",
                                        .valid_from = -std::chrono::hours(2),
                                        .valid_until = std::chrono::hours(1)})));
  EXPECT_EQ(certificate.issuer, "CN=Lab CA");
  EXPECT_EQ(certificate.not_after_ms - certificate.not_before_ms, 3 * 3'600'000);
}

TEST(AuthorityTest, ARestoredAuthorityIssuesForTheSameRoot) {
  const Authority restored = Must(Authority::FromPem(LabCa().key_pem(), LabCa().certificate_pem()));
  EXPECT_EQ(Must(restored.Issue({"a"})).trusted_pem, LabCa().certificate_pem());
  const KeyMaterial server = ServerKeys();
  EXPECT_THAT(Authority::FromPem(server.key_pem, server.chain_pem), IsInvalid("authority"));
  EXPECT_THAT(Authority::FromPem(server.key_pem, LabCa().certificate_pem()),
              IsInvalid("authority"));
}

TEST(AuthorityTest, RejectsInvalidNames) {
  EXPECT_THAT(LabCa().Issue({std::string(65, 'a')}), IsInvalid("CN"));
  EXPECT_THAT(LabCa().Issue({"\xff"}), IsInvalid("CN"));
  EXPECT_THAT(LabCa().Issue({.common_name = "a", .names = {"a,DNS:b"}}), IsInvalid("host name"));
}

TEST(AuthorityTest, Pkcs12StoresKeepTheKeyMaterial) {
  KeyMaterial material = Must(Must(LabCa().CreateIntermediate({"middle"})).Issue({"a"}));
  material.trusted_pem += Must(Authority::Create({"other"})).certificate_pem();
  const Settings settings{.keystore_location = "keys",
                          .keystore_password = "one",
                          .truststore_location = "trust",
                          .truststore_password = "two"};
  const StoreFiles files{.keystore = Must(ToPkcs12KeyStore(material, "one")),
                         .truststore = Must(ToPkcs12TrustStore(material.trusted_pem, "two"))};
  EXPECT_EQ(Must(ParseKeyMaterial(settings, files)), material);
}

}  // namespace
}  // namespace garam::tls
