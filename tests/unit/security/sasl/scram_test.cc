#include "security/sasl/messages.h"
#include "security/sasl/scram_client.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/scram_users.h"
#include "security/sasl/server_exchanges.h"
#include "security/sasl/text.h"
#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

// The example of RFC 7677, section 3.
constexpr char kRfcClientNonce[] = "rOprNGfwEbeRWgbNEkqO";
constexpr char kRfcServerNonce[] = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr char kRfcClientFirst[] = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
constexpr char kRfcServerFirst[] =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
constexpr char kRfcClientFinal[] =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
    "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
constexpr char kRfcServerFinal[] = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";
constexpr char kRfcUser[] =
    "SCRAM-SHA-256=[name=user,password=pencil,salt=W22ZaJ0SNY7soEsUEjb6gQ==]";
constexpr Mechanism kSha256 = Mechanism::kScramSha256;

class SaslScramTest : public SaslFixture {
 protected:
  SaslScramTest() {
    keys_["sasl.enabled.mechanisms"] = "SCRAM-SHA-256,SCRAM-SHA-512";
    scram_users_ = {ParseAddScram(kRfcUser).value()};
  }

  std::unique_ptr<ServerExchange> Server() {
    return BeginScramServer(kSha256, FindScram(), kRfcServerNonce);
  }

  static std::unique_ptr<ClientExchange> RfcClient() {
    auto client = BeginScramClient({kSha256, "user", "pencil"}, kRfcClientNonce);
    EXPECT_EQ(client->Next("").value(), kRfcClientFirst);
    return client;
  }

  // Sends a final message whose proof is right for `unproven`.
  Step Finish(const std::string& unproven) {
    const std::unique_ptr<ServerExchange> server = Server();
    const std::string transcript = fmt::format("{},{},{}", &kRfcClientFirst[3],
                                               server->Next(kRfcClientFirst, 0).response, unproven);
    const ScramCredential& stored = scram_users_[0].credential;
    const std::string key =
        ScramHmac(kSha256, SaltPassword(kSha256, "pencil", stored.salt, 4096), "Client Key");
    const std::string proof = XorBytes(key, ScramHmac(kSha256, stored.stored_key, transcript));
    return server->Next(unproven + ",p=" + EncodeBase64(proof), 0);
  }
};

TEST_F(SaslScramTest, TheServerMatchesRfc7677) {
  const std::unique_ptr<ServerExchange> server = Server();
  EXPECT_EQ(server->Next(kRfcClientFirst, 0).response, kRfcServerFirst);
  const Step step = server->Next(kRfcClientFinal, 0);
  EXPECT_THAT(step, LogsIn("user"));
  EXPECT_EQ(step.response, kRfcServerFinal);
}

TEST_F(SaslScramTest, TheClientMatchesRfc7677) {
  const std::unique_ptr<ClientExchange> client = RfcClient();
  EXPECT_EQ(client->Next(kRfcServerFirst).value(), kRfcClientFinal);
  EXPECT_EQ(client->Next(kRfcServerFinal).value(), std::nullopt);
}

TEST_F(SaslScramTest, EachMechanismHasItsOwnCredentialAndNamesAreEscaped) {
  const std::string name = "가,=2C";
  scram_users_.push_back(MakeScramUser(name, Mechanism::kScramSha512, "비밀"));
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(warnings_, IsEmpty());
  EXPECT_THAT(LogIn({Mechanism::kScramSha512, name, "비밀"}), LogsIn(name));
  EXPECT_THAT(LogIn({kSha256, name, "비밀"}), IsRefused("no SCRAM-SHA-256 credential"));
}

TEST_F(SaslScramTest, AcceptsExactlyTwoNonceFormsCve202456128) {
  const std::string own = kRfcClientNonce;
  const std::string whole = own + kRfcServerNonce;
  EXPECT_THAT(Finish("c=biws,r=" + whole), LogsIn("user"));
  EXPECT_THAT(Finish("c=biws,r=" + own + whole), LogsIn("user"));
  for (const std::string& nonce :
       {own, "x" + whole, whole + "x", own + own + whole, std::string()}) {
    EXPECT_THAT(Finish("c=biws,r=" + nonce), IsRefused("wrong nonce")) << nonce;
  }
  EXPECT_THAT(Finish("c=eSws,r=" + whole), IsRefused("GS2 headers"));
}

TEST_F(SaslScramTest, ARecordedLoginCannotBeReplayed) {
  ASSERT_THAT(Open(), IsOk());
  const std::unique_ptr<ClientExchange> client = RfcClient();
  const std::string challenge = listener_->Begin(kSha256)->Next(kRfcClientFirst, 0).response;
  const std::unique_ptr<ServerExchange> second = listener_->Begin(kSha256);
  second->Next(kRfcClientFirst, 0);
  EXPECT_THAT(second->Next(client->Next(challenge).value().value(), 0), IsRefused("wrong nonce"));
}

TEST_F(SaslScramTest, AnUnknownUserLooksLikeAWrongPassword) {
  scram_users_.push_back(MakeScramUser("known", kSha256, "secret"));
  ASSERT_THAT(Open(), IsOk());
  const auto challenge = [this](const std::string& user) {
    return Server()->Next("n,,n=" + user + ",r=abc", 0).response;
  };
  EXPECT_EQ(challenge("nobody"), challenge("nobody"));
  EXPECT_NE(challenge("nobody"), challenge("other"));
  EXPECT_EQ(challenge("nobody").size(), challenge("known").size());
  for (const char* user : {"nobody", "known"}) {
    EXPECT_EQ(LogIn({kSha256, user, "wrong"}).response,
              "Authentication failed during authentication due to invalid credentials with SASL "
              "mechanism SCRAM-SHA-256");
  }
}

TEST_F(SaslScramTest, RefusesAnotherAuthorizationIdCve201712610) {
  EXPECT_THAT(Server()->Next("n,a=admin,n=user,r=abc", 0), IsRefused("act as 'admin'"));
  EXPECT_EQ(Server()->Next("n,a=user,n=user,r=abc", 0).kind, Step::Kind::kChallenge);
}

TEST_F(SaslScramTest, RefusesDelegationTokensAndIgnoresOtherExtensions) {
  EXPECT_THAT(Server()->Next("n,,n=user,r=abc,tokenauth=true", 0), IsRefused("delegation token"));
  EXPECT_EQ(Server()->Next("n,,n=user,r=abc,tokenauth=false,x=y", 0).kind, Step::Kind::kChallenge);
}

TEST_F(SaslScramTest, RefusesMalformedAndLongMessagesCve202234917) {
  for (const std::string& first :
       std::vector<std::string>{"", "n,,", "n,,n=user", "n,,n=,r=abc", "n,,n=a=b,r=abc",
                                "n,,n=user,r=", "n,,m=x,n=user,r=abc", "p=tls-unique,,n=user,r=abc",
                                "n,,n=user,r=" + std::string(5000, 'a')}) {
    EXPECT_THAT(Server()->Next(first, 0), IsRefused("malformed")) << first;
  }
  for (const char* last : {"", "c=biws,r=abc", "c=biws,r=abc,p=", "c=biws,r=abc,p=AAAA"}) {
    const std::unique_ptr<ServerExchange> server = Server();
    server->Next(kRfcClientFirst, 0);
    EXPECT_THAT(server->Next(last, 0), IsRefused("malformed")) << last;
  }
}

TEST_F(SaslScramTest, TheClientRefusesAFalseBroker) {
  const std::string nonce = std::string("r=") + kRfcClientNonce;
  EXPECT_THAT(RfcClient()->Next("r=other,s=AAAA,i=4096"), FailsSaying("nonce"));
  EXPECT_THAT(RfcClient()->Next(nonce + ",s=AAAA,i=4096"), FailsSaying("nonce"));
  EXPECT_THAT(RfcClient()->Next(nonce + "x,s=AAAA,i=1"), FailsSaying("iterations"));
  EXPECT_THAT(RfcClient()->Next(nonce + "x,s=AAAA,i=2000000000"), FailsSaying("iterations"));
  EXPECT_THAT(RfcClient()->Next(""), FailsSaying("malformed"));
  for (const char* last : {"", "v=", "v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="}) {
    const std::unique_ptr<ClientExchange> client = RfcClient();
    ASSERT_THAT(client->Next(kRfcServerFirst), IsOk());
    EXPECT_THAT(client->Next(last), FailsSaying("signature is wrong")) << last;
  }
}

TEST(ScramUsersTest, ParsesQuotedValuesAndSaltedPasswords) {
  const std::string salted = SaltPassword(Mechanism::kScramSha512, "a,b=]", "salt", 8192);
  const ScramUser expected{"alice", Mechanism::kScramSha512,
                           CredentialOf(Mechanism::kScramSha512, salted, "salt", 8192)};
  const std::string head = "SCRAM-SHA-512=[name=\"alice\",salt=\"c2FsdA==\",iterations=8192,";
  EXPECT_EQ(ParseAddScram(head + "password=\"a,b=]\"]").value(), expected);
  EXPECT_EQ(ParseAddScram(head + "saltedpassword=" + EncodeBase64(salted) + "]").value(), expected);
}

TEST(ScramUsersTest, ErrorsOfAddScramOmitThePasswordCve202633558) {
  for (const auto& [argument, expected] :
       TextMap{{"hunter2", "must have the form"},
               {"PLAIN=[name=a,password=hunter2]", "mechanism"},
               {"SCRAM-SHA-256=[password=hunter2]", "'name'"},
               {"SCRAM-SHA-256=[name=\xff,password=hunter2]", "UTF-8"},
               {"SCRAM-SHA-256=[name=a,password=]", "'password'"},
               {"SCRAM-SHA-256=[name=a,password=x,hunter2=y]", "double quotes"},
               {"SCRAM-SHA-256=[name=a,saltedpassword=hunter2]", "'salt'"},
               {"SCRAM-SHA-256=[name=a,password=hunter2,salt=*]", "Base64"},
               {"SCRAM-SHA-256=[name=a,password=hunter2,iterations=4095]", "4096 to 16384"}}) {
    EXPECT_THAT(ParseAddScram(argument), AllOf(FailsSaying(expected), Not(FailsSaying("hunter2"))));
  }
}

TEST(ScramUsersTest, TheFileRoundTripsAndEveryTruncationIsDetected) {
  const std::vector<ScramUser> users = {MakeScramUser("a b\n", kSha256, "1"),
                                        MakeScramUser("가람", Mechanism::kScramSha512, "2", 5000)};
  std::string text = EncodeScramUsers(users);
  EXPECT_EQ(DecodeScramUsers(text).value(), users);
  EXPECT_THAT(DecodeScramUsers(EncodeScramUsers({})).value(), IsEmpty());
  for (size_t size = 0; size + 1 < text.size(); ++size) {
    EXPECT_THAT(DecodeScramUsers(text.substr(0, size)), FailsWith(Errc::kInvalidConfig)) << size;
  }
  EXPECT_THAT(DecodeScramUsers("garam-scram-users 2\nend\n"), FailsSaying("later release"));
  EXPECT_THAT(DecodeScramUsers(text.erase(text.size() - 9, 4)), FailsSaying("entry 2"));
}

}  // namespace
}  // namespace garam::sasl
