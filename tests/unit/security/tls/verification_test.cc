// Revocation lists, and certificates that have the subject of their authority.
#include <openssl/pem.h>

#include "absl/strings/escaping.h"
#include "security/tls/credentials.h"
#include "security/tls/revocation_file.h"
#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

X509Ptr FirstCertificateIn(const std::string& pem) {
  return std::move(Must(ParseCredentials({.truststore_certificates = pem}, {})).trusted.front());
}

KeyPtr KeyIn(const std::string& pem) {
  const Owned<BIO, BIO_free> memory(BIO_new_mem_buf(pem.c_str(), -1));
  return KeyPtr(PEM_read_bio_PrivateKey(memory.get(), nullptr, nullptr, nullptr));
}

std::string PemBlockOf(std::string_view label, const std::string& der) {
  return fmt::format("-----BEGIN {0}-----\n{1}\n-----END {0}-----\n", label,
                     absl::Base64Escape(der));
}

// In DER. `revoked` are certificates in PEM.
std::string ListOf(const Authority& ca, const std::vector<std::string>& revoked = {},
                   long seconds_left = 3600) {
  const auto in = [](long seconds) {
    return Owned<ASN1_TIME, ASN1_TIME_free>(X509_gmtime_adj(nullptr, seconds));
  };
  const Owned<X509_CRL, X509_CRL_free> list(X509_CRL_new());
  X509_CRL_set_issuer_name(list.get(),
                           X509_get_subject_name(FirstCertificateIn(ca.certificate_pem()).get()));
  X509_CRL_set1_lastUpdate(list.get(), in(-3600).get());
  X509_CRL_set1_nextUpdate(list.get(), in(seconds_left).get());
  for (const std::string& pem : revoked) {
    X509_REVOKED* const entry = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(FirstCertificateIn(pem).get()));
    X509_REVOKED_set_revocationDate(entry, in(-3600).get());
    X509_CRL_add0_revoked(list.get(), entry);
  }
  X509_CRL_sign(list.get(), KeyIn(ca.key_pem()).get(), EVP_sha256());
  return ToDer(i2d_X509_CRL, list.get());
}

// A certificate without key identifiers, whose subject and issuer are both "CN=Lab CA".
KeyMaterial WithSubjectOfCa(const std::string& signing_key, CertificateRequest request = {}) {
  request.common_name = "Lab CA";
  KeyMaterial keys = Must(LabCa().Issue(request));
  const X509Ptr own = FirstCertificateIn(keys.chain_pem);
  for (const int id : {NID_subject_key_identifier, NID_authority_key_identifier}) {
    X509_EXTENSION_free(X509_delete_ext(own.get(), X509_get_ext_by_NID(own.get(), id, -1)));
  }
  X509_sign(own.get(), KeyIn(signing_key).get(), EVP_sha256());
  keys.chain_pem = ToPem(own.get());
  return keys;
}

// The parameter is the protocol.
class VerificationTest : public SessionTestBase, public ::testing::WithParamInterface<std::string> {
 protected:
  VerificationTest() {
    client_settings_.enabled_protocols = {GetParam()};
    server_settings_.client_auth = ClientAuth::kRequired;
  }

  void Publish(const std::string& lists) {
    server_settings_.crl_location = files_.Write("crl", lists);
  }

  // The server's result.
  absl::Status Admit(const KeyMaterial& keys) {
    client_settings_.keystore_key = keys.key_pem;
    client_settings_.keystore_chain = keys.chain_pem;
    const bool admitted = Handshake();
    EXPECT_EQ(server_->PeerCertificate().has_value(), admitted);
    return server_result_.status();
  }

  const TestFiles files_;
  const Authority middle_ = Must(LabCa().CreateIntermediate({"middle"}));
  const KeyMaterial alice_ = Must(LabCa().Issue({"alice"}));
  const KeyMaterial bob_ = Must(middle_.Issue({"bob"}));
};

INSTANTIATE_TEST_SUITE_P(Protocols, VerificationTest, ::testing::Values("TLSv1.2", "TLSv1.3"));

TEST_P(VerificationTest, RefusesOnlyRevokedClients) {
  std::vector<std::string> revoked = {alice_.chain_pem};
  while (revoked.size() < 8) revoked.push_back(ServerKeys().chain_pem);  // In random order.
  Publish(PemBlockOf("X509 CRL", ListOf(middle_)) +
          PemBlockOf("X509 CRL", ListOf(LabCa(), revoked)));
  EXPECT_THAT(Admit(bob_), IsOk());
  EXPECT_THAT(Admit(alice_), IsRefused("'CN=alice' has been revoked"));
  EXPECT_THAT(Read(*client_), IsRefused("has been revoked"));
}

TEST_P(VerificationTest, RefusesARevokedServer) {
  client_settings_.crl_location =
      files_.Write("crl", ListOf(LabCa(), {server_settings_.keystore_chain}));
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(client_result_, IsRefused("'CN=broker' has been revoked"));
}

TEST_P(VerificationTest, RefusesARevokedIntermediateEvenIfItIsInTheTrustStore) {
  for (const std::string& trusted : {std::string(), middle_.certificate_pem()}) {
    server_settings_.truststore_certificates += trusted;
    Publish(ListOf(middle_) + ListOf(LabCa()));
    EXPECT_THAT(Admit(bob_), IsOk());
    Publish(ListOf(middle_) + ListOf(LabCa(), {middle_.certificate_pem()}));
    EXPECT_THAT(Admit(bob_), IsRefused("the CA 'CN=middle'", "has been revoked"));
  }
}

TEST_P(VerificationTest, EachAuthorityUpToTheTrustStoreNeedsAList) {
  Publish(ListOf(LabCa()));
  EXPECT_THAT(Admit(bob_), IsRefused("current list of the CA 'CN=middle'"));
  Publish(ListOf(middle_));
  EXPECT_THAT(Admit(bob_), IsRefused("current list of the CA 'CN=Lab CA'"));
  server_settings_.truststore_certificates = middle_.certificate_pem();
  EXPECT_THAT(Admit(bob_), IsOk());
  Publish(ListOf(LabCa()));
  EXPECT_THAT(Admit(bob_), IsRefused("current list of the CA 'CN=middle'"));
}

TEST_P(VerificationTest, AnExpiredListOrOneOfAnotherKeyAdmitsNobody) {
  Publish(ListOf(LabCa(), {}, -60));
  EXPECT_THAT(Admit(alice_), IsRefused("CRL has expired", kCrlLocationKey));
  Publish(ListOf(Must(Authority::Create({"Lab CA"}))));
  EXPECT_THAT(Admit(alice_), IsRefused("CRL signature failure"));
}

TEST_P(VerificationTest, TheNewestListOfAnAuthorityGivesItsExpiry) {
  Publish(ListOf(LabCa(), {}, -60) + ListOf(LabCa()) + ListOf(middle_, {}, 600));
  EXPECT_THAT(Admit(alice_), IsOk());
  EXPECT_EQ(Must(RevocationFile::Open(server_settings_.crl_location))->NextExpiry()->issuer,
            "CN=middle");
}

TEST_P(VerificationTest, ADamagedFileIsReportedOnceAndLeavesThePreviousLists) {
  const std::string list = ListOf(LabCa());
  const std::string pem = PemBlockOf("X509 CRL", list);
  Publish(list);
  const auto file = Must(RevocationFile::Open(server_settings_.crl_location));
  const auto previous = file->lists();
  for (const std::string& content :
       {std::string(), list + "x", list.substr(0, 50), pem + pem.substr(0, 50), alice_.chain_pem}) {
    Publish(content);
    EXPECT_THAT(Context::Make(Role::kServer, server_settings_, {}), IsInvalid(kCrlLocationKey));
    EXPECT_THAT(file->Reload(), IsInvalid(kCrlLocationKey));
    EXPECT_FALSE(Must(file->Reload()));
    EXPECT_EQ(file->lists(), previous);
  }
}

TEST_P(VerificationTest, ARevocationEndsASessionThatBeganWithEarlierStores) {
  Publish(ListOf(LabCa()));
  ASSERT_THAT(Admit(alice_), IsOk());
  const auto source = Must(ContextSource::Open(Role::kServer, server_settings_));
  Connect();
  server_.emplace(source->current(), server_socket_);
  for (int round = 0; round < 4; ++round) {
    ASSERT_TRUE(client_->Handshake().ok() && server_->Handshake().ok());
  }
  ASSERT_THAT(source->Replace(server_settings_), IsOk());
  EXPECT_EQ(Must(Write(*server_, "a")), 1U);
  Publish(ListOf(LabCa(), {alice_.chain_pem}));
  EXPECT_TRUE(Must(source->current()->revocations()->Reload()));
  EXPECT_THAT(Write(*server_, "b"), HasError(absl::StatusCode::kUnavailable, "revoked"));
  EXPECT_THAT(Read(*server_), HasError(absl::StatusCode::kUnavailable, "revoked"));
}

TEST_P(VerificationTest, TheSubjectOfTheAuthorityNeedsItsSignature) {
  EXPECT_THAT(Admit(WithSubjectOfCa(LabCa().key_pem())), IsOk());
  EXPECT_THAT(Admit(WithSubjectOfCa(alice_.key_pem)), IsRefused("same subject as its CA"));
}

TEST_P(VerificationTest, TheSubjectOfTheAuthoritySkipsNoOtherCheck) {
  EXPECT_THAT(Admit(WithSubjectOfCa(LabCa().key_pem(), {.valid_until = -std::chrono::minutes(1)})),
              IsRefused("expired"));
  const KeyMaterial keys = WithSubjectOfCa(LabCa().key_pem(), {.names = {"kafka1"}});
  Publish(ListOf(LabCa()));
  EXPECT_THAT(Admit(keys), IsOk());
  Publish(ListOf(middle_));
  EXPECT_THAT(Admit(keys), IsRefused("cannot be checked for revocation"));
  Publish(ListOf(LabCa(), {keys.chain_pem}));
  EXPECT_THAT(Admit(keys), IsRefused("has been revoked"));

  server_settings_.crl_location.clear();
  server_settings_.truststore_certificates = keys.chain_pem;  // It is not a CA.
  EXPECT_THAT(Admit(keys), IsOk());
  EXPECT_THAT(Admit(WithSubjectOfCa(keys.key_pem)), IsRefused("invalid CA"));

  server_settings_ = InlineSettings(keys);
  EXPECT_TRUE(ContextOf(Role::kServer, server_settings_)->is_mistaken_for_self_signed());
  EXPECT_TRUE(Handshake("kafka1"));
  EXPECT_FALSE(Handshake("kafka2"));
}

TEST_P(VerificationTest, ATrustedCertificateBlockCountsUnlessItRejectsAUse) {
  const X509Ptr ca = FirstCertificateIn(LabCa().certificate_pem());
  const auto store = [&] {
    return ServerKeys().chain_pem +
           PemBlockOf("TRUSTED CERTIFICATE", ToDer(i2d_X509_AUX, ca.get()));
  };
  server_settings_.truststore_certificates = store();
  EXPECT_THAT(Admit(alice_), IsOk());
  X509_add1_trust_object(ca.get(), OBJ_nid2obj(NID_server_auth));
  server_settings_.truststore_certificates = store();
  EXPECT_THAT(Admit(alice_), IsRefused("unknown CA"));
  X509_add1_trust_object(ca.get(), OBJ_nid2obj(NID_client_auth));
  server_settings_.truststore_certificates = store();
  EXPECT_THAT(Admit(alice_), IsOk());
  X509_add1_reject_object(ca.get(), OBJ_nid2obj(NID_client_auth));
  server_settings_.truststore_certificates = store();
  EXPECT_THAT(Admit(alice_), IsRefused("unknown CA"));
}

}  // namespace
}  // namespace garam::tls
