#include "security/tls/key_material.h"

#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <sys/stat.h>

#include "absl/strings/str_replace.h"
#include "common/text/text_file.h"
#include "security/tls/credentials.h"
#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

// make_stores.sh has written these files.
std::string StorePath(const std::string& name) { return GARAM_TLS_STORES_DIR "/" + name; }

Settings JksSettings() {
  return {.keystore_location = StorePath("keys.jks"),
          .keystore_password = "store-secret",
          .key_password = "키-secret"};
}

absl::StatusOr<KeyMaterial> ParseKeyFile(const std::string& bytes,
                                         std::optional<std::string> key_password = {}) {
  return ParseKeyMaterial({.keystore_location = "keys", .key_password = std::move(key_password)},
                          {.keystore = bytes});
}

// `cipher` may be null. The password is "key-secret".
std::string EncodeKey(const EVP_PKEY* key, bool traditional, const EVP_CIPHER* cipher) {
  const Owned<BIO, BIO_free> memory(BIO_new(BIO_s_mem()));
  const auto write = traditional ? PEM_write_bio_PrivateKey_traditional : PEM_write_bio_PrivateKey;
  GARAM_CHECK(write(memory.get(), key, cipher, BytesOf("key-secret"), 10, nullptr, nullptr) == 1);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &bytes);
  return {bytes, static_cast<size_t>(size)};
}

// A certificate for a key of any kind.
std::string CertifyKey(EVP_PKEY* key) {
  const Credentials model = Must(ParseCredentials(InlineSettings(ServerKeys()), {}));
  X509_set_pubkey(model.chain.front().get(), key);
  X509_sign(model.chain.front().get(), model.key.get(), EVP_sha256());
  return ToPem(model.chain.front().get());
}

TEST(KeyMaterialTest, ReadsTheSameKeyFromEveryStoreOfKeytool) {
  const KeyMaterial expected = Must(LoadKeyMaterial(JksSettings()));
  EXPECT_EQ(CertificateOf(expected).subject, "CN=localhost,OU=Lab,O=Garam,C=KR");
  EXPECT_EQ(Must(ParseCredentials(InlineSettings(expected), {})).chain.size(), 2U);
  for (const std::string name : {"keys.p12", "keys-legacy.p12"}) {
    Settings settings{.keystore_location = StorePath(name), .keystore_password = "store-secret"};
    EXPECT_EQ(Must(LoadKeyMaterial(settings)), expected) << name;
    settings.key_password = "keytool has ignored this";
    EXPECT_EQ(Must(LoadKeyMaterial(settings)), expected) << name;
  }
}

TEST(KeyMaterialTest, ReadsEveryTrustStoreOfKeytool) {
  const std::string ca =
      Must(LoadKeyMaterial({.truststore_location = StorePath("trust.jks")})).trusted_pem;
  EXPECT_THAT(Must(LoadKeyMaterial(JksSettings())).chain_pem, ::testing::EndsWith(ca));
  for (const std::string name : {"trust.jks", "trust.p12", "trust-legacy.p12"}) {
    Settings settings{.truststore_location = StorePath(name),
                      .truststore_password = "trust-secret"};
    EXPECT_EQ(Must(LoadKeyMaterial(settings)).trusted_pem, ca) << name;
    settings.truststore_password = "wrong";
    EXPECT_THAT(LoadKeyMaterial(settings), IsInvalid(name, "ssl.truststore.password is wrong"));
  }
  EXPECT_THAT(LoadKeyMaterial({.truststore_location = StorePath("trust.p12")}),
              IsInvalid("set ssl.truststore.password"));
}

TEST(KeyMaterialTest, LegacyAlgorithmsStayOutOfTheDefaultLibraryContext) {
  ASSERT_THAT(LoadKeyMaterial({.keystore_location = StorePath("keys-legacy.p12"),
                               .keystore_password = "store-secret"}),
              IsOk());
  EXPECT_EQ(EVP_CIPHER_fetch(nullptr, "RC2-40-CBC", nullptr), nullptr);
}

TEST(KeyMaterialTest, AKeyStoreAsTrustStoreDoesNotTrustTheKeysAuthority) {
  for (const std::string name : {"keys.jks", "keys.p12"}) {
    const KeyMaterial material = Must(LoadKeyMaterial(
        {.truststore_location = StorePath(name), .truststore_password = "store-secret"}));
    const auto context = ContextOf(Role::kClient, InlineSettings(material));
    ASSERT_EQ(context->trusted().size(), 1U) << name;
    EXPECT_THAT(context->trusted().front().subject, HasSubstr("CN=localhost"));
  }
}

// CVE-2026-33558: messages do not show secrets.
TEST(KeyMaterialTest, APasswordErrorNamesTheSettingButNotItsValue) {
  Settings settings = JksSettings();
  settings.key_password = "hunter2";
  EXPECT_THAT(LoadKeyMaterial(settings), IsInvalid("keys.jks", "ssl.key.password is wrong"));
  EXPECT_THAT(LoadKeyMaterial(settings).status().ToString(), Not(HasSubstr("hunter2")));
  settings.key_password.reset();
  EXPECT_THAT(LoadKeyMaterial(settings), IsInvalid("set ssl.key.password"));
  for (const std::string name : {"keys.jks", "keys.p12"}) {
    const auto result =
        LoadKeyMaterial({.keystore_location = StorePath(name), .keystore_password = "hunter2"});
    EXPECT_THAT(result, IsInvalid(name, "ssl.keystore.password is wrong"));
    EXPECT_THAT(result.status().ToString(), Not(HasSubstr("hunter2")));
  }
}

TEST(KeyMaterialTest, ReadsPemKeysOfEveryKindWithOrWithoutLineEnds) {
  const KeyPtr rsa(EVP_RSA_gen(1024));
  const KeyPtr ec(EVP_EC_gen("P-384"));
  const KeyPtr edwards(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
  const std::pair<EVP_PKEY*, bool> forms[] = {
      {rsa.get(), false}, {rsa.get(), true}, {ec.get(), true}, {edwards.get(), false}};
  for (const auto& [key, traditional] : forms) {
    const KeyMaterial expected{.key_pem = ToPem(key), .chain_pem = CertifyKey(key)};
    for (const EVP_CIPHER* cipher : {EVP_aes_256_cbc(), EVP_des_ede3_cbc(), EVP_enc_null()}) {
      const bool encrypted = cipher != EVP_enc_null();
      const std::string text =
          expected.chain_pem + EncodeKey(key, traditional, encrypted ? cipher : nullptr);
      for (const char* line_end : {"\n", "\r\n", " ", "", "\\n"}) {
        const std::string changed = absl::StrReplaceAll(text, {{"\n", line_end}});
        EXPECT_EQ(Must(ParseKeyFile(changed, "key-secret")), expected);
      }
      if (!encrypted) continue;
      EXPECT_THAT(ParseKeyFile(text, "wrong"), IsInvalid("ssl.key.password is wrong"));
      EXPECT_THAT(ParseKeyFile(text), IsInvalid("set ssl.key.password"));
    }
  }
}

TEST(KeyMaterialTest, OrdersTheChainAndDropsUnrelatedCertificates) {
  const Authority middle = Must(LabCa().CreateIntermediate({"middle"}));
  const KeyMaterial issued = Must(middle.Issue({"a"}));
  const std::string text = "Bag Attributes\n" + LabCa().certificate_pem() + ServerKeys().chain_pem +
                           middle.certificate_pem() + issued.chain_pem + issued.key_pem;
  EXPECT_EQ(Must(ParseKeyFile(text)).chain_pem, issued.chain_pem + LabCa().certificate_pem());
}

TEST(KeyMaterialTest, SelectsTheKeyWhoseCertificateExpiresLast) {
  const KeyMaterial old =
      Must(LabCa().Issue({.common_name = "a", .valid_until = std::chrono::hours(1)}));
  const KeyMaterial renewed = Must(LabCa().Issue({"a"}));
  const std::string first = old.key_pem + old.chain_pem;
  const std::string second = renewed.key_pem + renewed.chain_pem;
  EXPECT_EQ(Must(ParseKeyFile(first + second)).key_pem, renewed.key_pem);
  EXPECT_EQ(Must(ParseKeyFile(second + first)).key_pem, renewed.key_pem);
}

TEST(KeyMaterialTest, ReadsTheKeyFromAFileOfItsOwn) {
  const TestFiles files;
  const KeyMaterial keys = ServerKeys();
  EXPECT_EQ(Must(LoadKeyMaterial({.keystore_location = files.Write("tls.crt", keys.chain_pem),
                                  .key_location = files.Write("tls.key", keys.key_pem),
                                  .truststore_location = files.Write("ca.crt", keys.trusted_pem)})),
            keys);
}

TEST(KeyMaterialTest, OnlyAServerNeedsAKeyInItsKeyStore) {
  const Settings settings{.keystore_location = StorePath("trust.jks")};
  EXPECT_FALSE(Must(ContextSource::Open(Role::kClient, settings))->current()->certificate());
  EXPECT_THAT(ContextSource::Open(Role::kServer, settings), IsInvalid("no private key"));
}

TEST(KeyMaterialTest, ExplainsUnusableContent) {
  const KeyMaterial keys = ServerKeys();
  EXPECT_THAT(ParseKeyFile(keys.chain_pem), IsInvalid("no private key"));
  EXPECT_THAT(ParseKeyFile(keys.key_pem), IsInvalid("no certificate"));
  EXPECT_THAT(ParseKeyFile(keys.key_pem + ServerKeys().chain_pem),
              IsInvalid("does not match the certificate 'CN=broker'"));
  EXPECT_THAT(ParseKeyFile(keys.key_pem + keys.chain_pem.substr(0, 200)), IsInvalid("incomplete"));
  EXPECT_THAT(ParseKeyFile(CertificateOf(keys).der), IsInvalid("DER format"));
  EXPECT_THAT(ParseKeyFile("\xCE\xCE\xCE\xCE"), IsInvalid("JCEKS"));
  EXPECT_THAT(ParseKeyMaterial({.truststore_certificates = keys.key_pem}, {}),
              IsInvalid("ssl.truststore.certificates contains no certificate"));
}

// CVE-2022-34917: a length or a count in the input allocates nothing by itself.
TEST(KeyMaterialTest, RejectsTruncatedStoresAndHugeCounts) {
  for (const std::string name : {"keys.jks", "keys.p12"}) {
    const std::string bytes = Must(ReadFileBytes(StorePath(name)));
    for (size_t size = 4; size < bytes.size(); size += 7) {
      EXPECT_THAT(ParseKeyFile(bytes.substr(0, size)), IsInvalid("damaged")) << name << size;
    }
  }
  const std::string jks = Must(ReadFileBytes(StorePath("keys.jks")));
  EXPECT_THAT(ParseKeyFile(std::string(jks).replace(8, 4, 4, '\xff')), IsInvalid("damaged"));
}

// CVE-2025-27817: a path from a client neither blocks the broker nor reveals a file.
TEST(KeyMaterialTest, ReadsOnlyRegularFilesAndDoesNotQuoteThem) {
  const TestFiles files;
  const auto load = [](const std::string& path) {
    return LoadKeyMaterial({.keystore_location = path});
  };
  const std::string pipe = files.directory() + "/pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  EXPECT_THAT(load(pipe), IsInvalid("not a regular file"));
  EXPECT_THAT(load(files.directory()), IsInvalid("a directory"));
  EXPECT_THAT(load(files.directory() + "/missing"), IsInvalid("missing", "No such file"));
  EXPECT_THAT(load(files.Write("empty", "")), IsInvalid("is empty"));
  const std::string large = files.Write("large", "");
  ASSERT_EQ(::truncate(large.c_str(), 1 << 30), 0);
  EXPECT_THAT(load(large), IsInvalid("larger than"));
  const absl::Status status = load(files.Write("text", "password=hunter2")).status();
  EXPECT_THAT(status, IsInvalid("not in JKS, PKCS12 or PEM format"));
  EXPECT_THAT(status.ToString(), Not(HasSubstr("hunter2")));
}

}  // namespace
}  // namespace garam::tls
