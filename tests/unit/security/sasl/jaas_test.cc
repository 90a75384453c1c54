#include "security/sasl/jaas.h"

#include "security/sasl/listener_jaas.h"
#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

std::string PlainModule(std::string_view options) { return ModuleText(Mechanism::kPlain, options); }

TEST(JaasTest, ReadsQuotedAndUnquotedOptionsBetweenComments) {
  const auto module =
      ParseJaasModule(PlainModule("a=bare // b=1\n /* c=2; */ d = \"x; // y\" e='it\"s' \"f "
                                  "g\"=\"\" h=\"q\\\"\\\\\\t\\101\\351\""));
  ASSERT_THAT(module, IsOk());
  EXPECT_EQ(
      module->options,
      (TextMap{{"a", "bare"}, {"d", "x; // y"}, {"e", "it\"s"}, {"f g", ""}, {"h", "q\"\\\tAé"}}));
}

TEST(JaasTest, ErrorsGiveThePlaceAndNoPasswordCve202633558) {
  const std::string head = std::string(LoginModuleOf(Mechanism::kPlain)) + "\n";
  for (const auto& [text, expected] :
       TextMap{{"required password=\"hunter2\"", "line 2, column 28: expected an option, or ';'"},
               {"required password=my hunter2;", "expected '='"},
               {"required password=\"hunter2;", "expected a closing quote"},
               {"password=hunter2;", "expected 'required'"},
               {"required password=;", "expected the value"},
               {"required /* hunter2;", "expected '*/'"},
               {"required; hunter2 required;", "only one login module"}}) {
    const auto module = ParseJaasModule(head + text);
    EXPECT_THAT(module, AllOf(FailsWith(Errc::kInvalidConfig), FailsSaying(expected),
                              Not(FailsSaying("hunter2"))));
  }
}

TEST(JaasTest, RefusesOtherLoginModulesCve202527818And27819) {
  EXPECT_THAT(ParseJaasModule("com.sun.security.auth.module.JndiLoginModule required;"),
              FailsSaying("JndiLoginModule' is not supported"));
}

TEST(JaasTest, ExpandsSystemPropertiesOnlyInKafkasModulesOfAFile) {
  const std::string module = PlainModule("password=\"a${secret}${/}${\"");
  const std::string text = "Client { Krb5 optional k=\"${user.home}\"; };\nS { " + module + " };";
  const auto sections = ParseJaasFile(text, {{"secret", "b"}});
  ASSERT_THAT(sections, IsOk());
  EXPECT_EQ(sections->at(1).modules.at(0).Option("password"), "ab/${");
  EXPECT_THAT(ParseJaasFile(text, {}), FailsSaying("KAFKA_OPTS"));
  EXPECT_EQ(ParseJaasModule(module).value().Option("password"), "a${secret}${/}${");
}

TEST(JaasTest, RefusesATruncatedFileAndARepeatedSection) {
  const std::string text = "KafkaServer { " + PlainModule("user_a=\"b\"") + " }";
  for (size_t size = 1; size < text.size(); ++size) {
    EXPECT_THAT(ParseJaasFile(text.substr(0, size), {}), Not(IsOk())) << size;
  }
  EXPECT_THAT(ParseJaasFile(text + ";" + text, {}), FailsSaying("only one section 'KafkaServer'"));
}

TEST(JaasTest, FindsTheFileInJavaOptions) {
  for (const char* options : {"-Xmx1g\n\t-Djava.security.auth.login.config=/a.conf -Dx",
                              "\"-Djava.security.auth.login.config==/a.conf\"",
                              "-Djava.security.auth.login.config=file:///a.conf"}) {
    EXPECT_EQ(JaasPathOf(SystemPropertiesOf(options)), "/a.conf") << options;
  }
  EXPECT_EQ(JaasPathOf(SystemPropertiesOf("")), "");
}

class ListenerJaasTest : public SaslFixture {
 protected:
  std::optional<BrokerLogin> Login(Mechanism preferred = Mechanism::kPlain) {
    const ListenerJaas jaas = ListenerJaasOf("OUT", LookupIn(keys_), java_options_).value();
    return ReadBrokerLogin(jaas, preferred).value();
  }
};

TEST_F(ListenerJaasTest, PrefersTheKeyThenTheListenersSectionThenKafkaServer) {
  EXPECT_EQ(Login(), std::nullopt);
  const std::string common = "KafkaServer {" + PlainModule("username=a password=common") + "};";
  WriteJaasFile(common + "in.KafkaServer {" + PlainModule("username=a password=other") + "};");
  EXPECT_EQ(Login(), (BrokerLogin{"a", "common"}));
  WriteJaasFile(common + "out.KafkaServer {" + PlainModule("username=b password=own") + "};");
  EXPECT_EQ(Login(), (BrokerLogin{"b", "own"}));
  keys_["listener.name.out.plain.sasl.jaas.config"] = PlainModule("username=c password=key");
  EXPECT_EQ(Login(), (BrokerLogin{"c", "key"}));
}

TEST_F(ListenerJaasTest, TakesTheLoginOfThePreferredMechanismOrElseOfAnother) {
  WriteJaasFile("KafkaServer {" + PlainModule("username=p password=1") +
                ModuleText(Mechanism::kScramSha512, "username=s password=2") + "};");
  EXPECT_EQ(Login(Mechanism::kScramSha512), (BrokerLogin{"s", "2"}));
  EXPECT_EQ(Login(Mechanism::kOAuthBearer), (BrokerLogin{"p", "1"}));
}

TEST_F(ListenerJaasTest, AClientsPasswordIsNotTheBrokersLogin) {
  WriteJaasFile("KafkaServer {" + PlainModule("user_alice=secret") + "}; KafkaClient {" +
                PlainModule("username=alice password=secret") + "};");
  EXPECT_EQ(Login(), std::nullopt);
}

}  // namespace
}  // namespace garam::sasl
