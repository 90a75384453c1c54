// The keys for TLS, SASL and authorization.
#include "absl/strings/str_join.h"
#include "broker/config/config_registry.h"
#include "broker/config/config_view.h"
#include "broker/config/dynamic_tls.h"
#include "common/testing/status_matchers.h"
#include "proto/metadata.pb.h"
#include "security/sasl/scram_users.h"
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::Pair;

class ConfigSecurityTest : public ConfigFixture {
 protected:
  // The listeners OUT (SASL_SSL) and CERT_ONLY (SSL), with further lines.
  static std::string Secured(const std::string& lines = "") {
    return "listeners=OUT://:1,CERT_ONLY://:2\n"
           "listener.security.protocol.map=OUT:SASL_SSL,CERT_ONLY:SSL\n"
           "ssl.keystore.location=/all.jks\nssl.truststore.location=/trust.jks\n"
           "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256\n" +
           lines + "\n";
  }
  static std::string WithHttp(const std::string& protocol, const std::string& lines = "") {
    return Secured(
        "garam.http.listener=:3\n"
        "listener.security.protocol.map=OUT:SASL_SSL,CERT_ONLY:SSL,GARAM_HTTP:" +
        protocol + "\n" + lines);
  }

  ListenerSecuritySettings ListenerOf(const std::string& name, const std::string& file) {
    return Config(file).security.listeners[name];
  }
  std::vector<std::string> WarningsOf(const std::string& file) {
    Config(file);
    return Load().value_or(LoadedConfig{}).warnings;
  }
  static std::shared_ptr<const MetadataImage> ImageWith(
      int32_t node, const std::map<std::string, std::string>& configs) {
    metadata::Command command;
    command.set_format(kMetadataFormatMax);
    command.mutable_set_broker_configs()->set_node(node);
    for (const auto& [key, value] : configs) {
      metadata::Config& config = *command.mutable_set_broker_configs()->add_configs();
      config.set_name(key);
      config.set_value(value);
    }
    const auto empty = MetadataImage::Empty();
    return empty->Apply(empty->applied_index() + 1, command)->image;
  }
};

TEST_F(ConfigSecurityTest, AListenersOwnKeyOverridesTheBrokers) {
  const std::string file = Secured("listener.name.Cert_Only.ssl.keystore.location=/own.pem");
  EXPECT_EQ(ListenerOf("CERT_ONLY", file).protocol, SecurityProtocol::kSsl);
  EXPECT_EQ(ListenerOf("CERT_ONLY", file).tls.keystore_location, "/own.pem");
  EXPECT_EQ(ListenerOf("OUT", file).tls.keystore_location, "/all.jks");
}

TEST_F(ConfigSecurityTest, TheKeyMayHaveAFileOfItsOwn) {
  const std::string file = Secured(
      "ssl.keystore.type=PEM\nssl.key.location=/all.key\nlistener.name.cert_only.ssl.key.location=/"
      "own.key");
  EXPECT_EQ(ListenerOf("OUT", file).tls.key_location, "/all.key");
  EXPECT_EQ(ListenerOf("CERT_ONLY", file).tls.key_location, "/own.key");
}

TEST_F(ConfigSecurityTest, AKeyFileBesideAJavaKeyStoreIsIgnoredWithAWarning) {
  const std::string file = Secured("ssl.key.location=/client.key");
  EXPECT_EQ(ListenerOf("OUT", file).tls.key_location, "");
  EXPECT_THAT(WarningsOf(file), testing::Contains(testing::HasSubstr("ssl.keystore.type=PEM")));
}

// The loader drops a key that the registry lacks, before the TLS settings are read.
TEST_F(ConfigSecurityTest, TheRegistryHasEveryKeyThatTlsReads) {
  const auto lookup = [](std::string_view key) -> std::optional<std::string> {
    EXPECT_TRUE(FindBrokerOption(key) != nullptr || IsForeignKafkaKey(key)) << key;
    return std::nullopt;
  };
  EXPECT_THAT(tls::SettingsOf(lookup), IsOk());
}

TEST_F(ConfigSecurityTest, OnSaslSslOnlyTheListenersOwnClientAuthCounts) {
  const std::string file = Secured("ssl.client.auth=required");
  EXPECT_EQ(ListenerOf("CERT_ONLY", file).tls.client_auth, tls::ClientAuth::kRequired);
  EXPECT_EQ(ListenerOf("OUT", file).tls.client_auth, tls::ClientAuth::kNone);
  EXPECT_EQ(ListenerOf("OUT", file + "listener.name.out.ssl.client.auth=requested").tls.client_auth,
            tls::ClientAuth::kRequested);
}

TEST_F(ConfigSecurityTest, AnEmptyValueTurnsOffTheNameCheckAndNothingElse) {
  EXPECT_TRUE(ListenerOf("CERT_ONLY", Secured()).tls.verify_host_name);
  const tls::Settings settings =
      ListenerOf("CERT_ONLY", Secured("ssl.endpoint.identification.algorithm=\n"
                                      "ssl.client.auth=required\n"
                                      "listener.name.cert_only.ssl.client.auth="))
          .tls;
  EXPECT_FALSE(settings.verify_host_name);
  EXPECT_EQ(settings.client_auth, tls::ClientAuth::kRequired);
}

TEST_F(ConfigSecurityTest, AVariableIsMatchedAgainstTheRealListenersAndMechanisms) {
  sources_.environment = {{"KAFKA_LISTENER_NAME_CERT_ONLY_SSL_KEYSTORE_LOCATION", "/env.pem"},
                          {"KAFKA_LISTENER_NAME_OUT_SCRAM_SHA_256_CONNECTIONS_MAX_REAUTH_MS", "5"},
                          {"KAFKA_CONNECTIONS_MAX_REAUTH_MS", "7"}};
  const std::string file = Secured("listener.name.cert_only.ssl.keystore.location=/file.pem");
  EXPECT_EQ(ListenerOf("CERT_ONLY", file).tls.keystore_location, "/env.pem");
  EXPECT_THAT(ListenerOf("OUT", file).session_max,
              ElementsAre(Pair(sasl::Mechanism::kPlain, Duration(Millis(7))),
                          Pair(sasl::Mechanism::kScramSha256, Duration(Millis(5)))));
}

TEST_F(ConfigSecurityTest, AListenerWhoseNameBeginsAnothersKeepsItsOwnKeys) {
  sources_.environment = {{"KAFKA_LISTENER_NAME_A_SSL_KEYSTORE_LOCATION", "/a"},
                          {"KAFKA_LISTENER_NAME_A_SSL_SSL_KEYSTORE_LOCATION", "/a_ssl"}};
  const std::string file =
      "listeners=A://:1,A_SSL://:2\nlistener.security.protocol.map=A:SSL,A_SSL:SSL";
  EXPECT_EQ(ListenerOf("A", file).tls.keystore_location, "/a");
  EXPECT_EQ(ListenerOf("A_SSL", file).tls.keystore_location, "/a_ssl");
}

// CVE-2023-30450: a misread setting must not weaken a listener.
TEST_F(ConfigSecurityTest, AMistakeEndsTheStartOfASecuredBrokerButNotOfAnOpenOne) {
  for (const std::string line :
       {"ssl.client.auth=requierd", "listener.name.out.ssl.client.auth=yes",
        "listener.name.out.ssl.client.aut=required", "allow.everyone.if.no.acl.found=no",
        "listener.name.out.plain.sasl.jaas.confg=x", "principal.builder.class=org.example.Own"}) {
    EXPECT_THAT(Refusal(Secured(line)), HasSubstr("server.properties line 6")) << line;
    EXPECT_THAT(
        WarningsOf("listeners=OUT://:1\nlistener.security.protocol.map=OUT:PLAINTEXT\n" + line),
        ElementsAre(HasSubstr("this value is ignored")))
        << line;
  }
}

TEST_F(ConfigSecurityTest, ASecurityKeyWithoutEffectIsAWarning) {
  EXPECT_THAT(WarningsOf(Secured("listener.name.outer.ssl.client.auth=required")),
              Contains(HasSubstr("no listener has that name")));
  EXPECT_THAT(WarningsOf(Secured("listener.name.out.plain.ssl.client.auth=required")),
              Contains(HasSubstr("is not a key of a listener")));
  EXPECT_THAT(
      WarningsOf(WithHttp("PLAINTEXT", "listener.name.garam_http.ssl.client.auth=required")),
      Contains(HasSubstr("the listener GARAM_HTTP uses PLAINTEXT")));
  EXPECT_THAT(WarningsOf("super.users=User:a"), Contains(HasSubstr("authorizer.class.name")));
  sources_.environment = {{"KAFKA_SSL_CLIENT_AUTHENTICATION", "required"}};
  EXPECT_THAT(WarningsOf(Secured()), Contains(HasSubstr("KAFKA_SSL_CLIENT_AUTHENTICATION")));
}

TEST_F(ConfigSecurityTest, AListenerThatCannotWorkIsRefused) {
  EXPECT_THAT(Refusal("listeners=SSL://:1"), HasSubstr("set ssl.keystore.location"));
  EXPECT_THAT(Refusal("listeners=SASL_PLAINTEXT://:1"), HasSubstr("GSSAPI"));
  EXPECT_THAT(Refusal(Secured("ssl.principal.mapping.rules=RULES")),
              HasSubstr("ssl.principal.mapping.rules"));
  EXPECT_THAT(Refusal(Secured("listener.name.out.ssl.engine.factory.class=org.example.Own")),
              HasSubstr("ssl.engine.factory.class"));
}

TEST_F(ConfigSecurityTest, TheAuthorizerHasKafkasClassNames) {
  for (const std::string name :
       {"org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"}) {
    const AuthorizerSettings authorizer =
        Config("authorizer.class.name=" + name +
               "\nsuper.users=User:a; User:CN=b,O=c;Group:d\nallow.everyone.if.no.acl.found=TRUE")
            .security.authorizer;
    EXPECT_TRUE(authorizer.enabled && authorizer.allow_if_no_acl);
    EXPECT_THAT(authorizer.super_users, ElementsAre("CN=b,O=c", "a"));
    EXPECT_THAT(Load()->warnings, ElementsAre(HasSubstr("Group:d matches no user")));
  }
  EXPECT_FALSE(Config("").security.authorizer.enabled);
}

TEST_F(ConfigSecurityTest, TheLimitsOfLoginsAreRead) {
  const SecuritySettings security =
      Config(
          "sasl.server.max.receive.size=1000\ngaram.login.timeout.ms=2\n"
          "connection.failed.authentication.delay.ms=3\ngaram.login.max.connections=4")
          .security;
  EXPECT_EQ(security.login_frame_bytes_max, 1000u);
  EXPECT_EQ(security.login_timeout, Millis(2));
  EXPECT_EQ(security.failed_login_delay, Millis(3));
  EXPECT_EQ(security.pending_logins_max, 4u);
}

TEST_F(ConfigSecurityTest, TheFirstUsersComeFromTheDataDirectory) {
  const sasl::ScramUser user = sasl::MakeScramUser("a", sasl::Mechanism::kScramSha512, "b");
  sources_.scram_users = sasl::EncodeScramUsers({user});
  EXPECT_TRUE(Config("").security.initial_users == std::vector{user});
  sources_.scram_users = "";
  EXPECT_THAT(Refusal(""), HasSubstr(sasl::kScramUsersFileName));
}

TEST_F(ConfigSecurityTest, TheHttpListenerIsPlainUnlessTheMapNamesIt) {
  const std::string file = Secured("garam.http.listener=:3");
  EXPECT_EQ(ListenerOf(kHttpListenerName, file).protocol, SecurityProtocol::kPlaintext);
  EXPECT_THAT(WarningsOf(file), Contains(HasSubstr("callers need no login")));
  EXPECT_THAT(WarningsOf(WithHttp("SASL_SSL")), Not(Contains(HasSubstr("need no login"))));
}

TEST_F(ConfigSecurityTest, TheHttpListenerHasTheUsersOfTheFirstSaslListenerOrItsOwn) {
  EXPECT_EQ(ListenerOf(kHttpListenerName, WithHttp("SASL_SSL")).sasl.listener, "OUT");
  const std::string own = "listener.name.garam_http.sasl.enabled.mechanisms=SCRAM-SHA-512";
  EXPECT_THAT(ListenerOf(kHttpListenerName, WithHttp("SASL_SSL", own)).sasl.mechanisms,
              ElementsAre(sasl::Mechanism::kScramSha512));
}

TEST_F(ConfigSecurityTest, TheHttpHandshakeOnlyRequestsARequiredCertificate) {
  const SecuritySettings security = Config(WithHttp("SSL", "ssl.client.auth=required")).security;
  EXPECT_TRUE(security.http_needs_certificate);
  EXPECT_EQ(security.listeners.at(kHttpListenerName).tls.client_auth, tls::ClientAuth::kRequested);
}

// CVE-2026-33558
TEST_F(ConfigSecurityTest, NoMessageContainsASecret) {
  sources_.environment = {{"KAFKA_LISTENER_NAME_NONE_SSL_KEY_PASSWORD", "hunter2"},
                          {"KAFKA_SSL_OTHER_SECRET_THING", "hunter2"}};
  const std::vector<std::string> warnings =
      WarningsOf(Secured("ssl.key.password=first\nhunter2hunter2\nhunter2hunter2"));
  EXPECT_THAT(warnings, Contains(HasSubstr("if it continues ssl.key.password")));
  EXPECT_THAT(absl::StrJoin(warnings, "") + absl::StrJoin(Load()->notes, ""),
              Not(HasSubstr("hunter2")));
  EXPECT_THAT(Refusal(Secured("listener.name.out.plain.sasl.jaas.config=a b=\"hunter2")),
              Not(HasSubstr("hunter2")));
  sources_.sets = {"ssl.key.password:hunter2"};
  EXPECT_THAT(Refusal(""), Not(HasSubstr("hunter2")));
}

TEST_F(ConfigSecurityTest, DescribeConfigsMarksEverySecretAsSensitive) {
  const BrokerConfig config =
      Config(Secured("ssl.keystore.password=hunter2\ngaram.peer.secret=hunter2\n"
                     "listener.name.out.ssl.key.password=hunter2\n"
                     "listener.name.out.plain.sasl.jaas.config=org.apache.kafka.common.security."
                     "plain.PlainLoginModule required user_a=\"hunter2\";"));
  const auto image = ImageWith(1, {{"listener.name.out.ssl.keystore.key", "hunter2"},
                                   {"listener.name.out.unknown", "hunter2"},
                                   {"listener.name.out.ssl.keystore.location", "/new.jks"}});
  size_t secrets = 0;
  std::vector<std::string> visible;
  for (const ShownConfig& shown : ShowBrokerConfigs(*image, config)) {
    for (const ConfigSynonym& synonym : shown.synonyms) {
      const std::string value = synonym.value.value_or("");
      if (!shown.config.sensitive) visible.push_back(value);
      if (value.contains("hunter2")) ++secrets;
    }
  }
  EXPECT_EQ(secrets, 6u);
  EXPECT_THAT(visible, Not(Contains(HasSubstr("hunter2"))));
  EXPECT_THAT(visible, Contains("/new.jks"));
}

TEST_F(ConfigSecurityTest, DynamicStoresReplaceThoseOfOneListenerOfOneBroker) {
  const BrokerConfig config = Config(Secured());
  const std::map<std::string, std::string> altered = {
      {"listener.name.out.ssl.keystore.location", "/new.jks"},
      {"listener.name.out.ssl.keystore.password", "new"},
      {"listener.name.out.ssl.truststore.certificates", "PEM"}};
  const tls::Settings changed = EffectiveTlsSettings(config, *ImageWith(1, altered), "OUT").value();
  EXPECT_EQ(changed.keystore_location, "/new.jks");
  EXPECT_EQ(changed.keystore_password, "new");
  EXPECT_EQ(changed.truststore_certificates, "PEM");
  EXPECT_EQ(changed.truststore_location, "");
  EXPECT_TRUE(EffectiveTlsSettings(config, *ImageWith(1, altered), "CERT_ONLY").value() ==
              config.security.listeners.at("CERT_ONLY").tls);
  EXPECT_TRUE(EffectiveTlsSettings(config, *ImageWith(2, altered), "OUT").value() ==
              config.security.listeners.at("OUT").tls);
  EXPECT_THAT(EffectiveTlsSettings(config, *ImageWith(1, altered), "NONE").status(),
              FailsWith(Errc::kInvalidConfig));
}

// CVE-2025-27817, CVE-2025-27818, CVE-2025-27819 and CVE-2026-112375
TEST_F(ConfigSecurityTest, NoOtherDynamicKeyTakesEffectAndNoVariableIsExpanded) {
  const BrokerConfig config = Config(Secured("ssl.client.auth=required"));
  const auto image =
      ImageWith(1, {{"listener.name.cert_only.ssl.client.auth", "none"},
                    {"listener.name.cert_only.ssl.engine.factory.class", "org.example.Own"},
                    {"listener.name.cert_only.sasl.oauthbearer.jwks.endpoint.url", "file:///a"},
                    {"listener.name.cert_only.ssl.key.password", "${env:HOME}"}});
  tls::Settings expected = config.security.listeners.at("CERT_ONLY").tls;
  expected.key_password = "${env:HOME}";
  EXPECT_TRUE(EffectiveTlsSettings(config, *image, "CERT_ONLY").value() == expected);
}

TEST_F(ConfigSecurityTest, TheConsoleHasItsOwnSwitch) {
  EXPECT_EQ(Config("garam.http.listener=:3").console.mode, ConsoleMode::kOff);
  const ConsoleSettings console = Config(
                                      "garam.http.listener=:3\ngaram.console.mode=read-only\n"
                                      "garam.console.urls=http://a:3/, https://b/garam")
                                      .console;
  EXPECT_EQ(console.mode, ConsoleMode::kReadOnly);
  EXPECT_THAT(console.urls, ElementsAre("http://a:3", "https://b/garam"));
  EXPECT_THAT(Refusal("garam.console.mode=read-only"), HasSubstr("needs garam.http.listener"));
  EXPECT_THAT(Refusal("garam.http.listener=:3\ngaram.console.mode=true"), HasSubstr("read-write"));
}

TEST_F(ConfigSecurityTest, TheConsolesRegistryKeysBecomeClientProperties) {
  const std::string on = "garam.http.listener=:3\ngaram.console.mode=read-only\n";
  const std::string token = "garam.console.bearer.auth.token=t\n";
  const std::map<std::string, std::string> expected{
      {"bearer.auth.token", "t"}, {"schema.registry.url", "http://a:1,http://b:1"}};
  EXPECT_EQ(Config(on + token + "garam.console.schema.registry.url=http://a:1,http://b:1")
                .console.schema_registry,
            expected);
  EXPECT_TRUE(Config(on).console.schema_registry.empty());
  EXPECT_THAT(Refusal(on + token), HasSubstr("needs garam.console.schema.registry.url"));
}

TEST_F(ConfigSecurityTest, AConsoleUrlCannotAlterTheContentSecurityPolicy) {
  for (const std::string url : {"*", "a:3", "file:///a", "http://a; script-src *", "http://*.a"}) {
    EXPECT_THAT(
        Refusal("garam.http.listener=:3\ngaram.console.mode=metadata\ngaram.console.urls=" + url),
        HasSubstr("must be a URL"))
        << url;
  }
}

TEST_F(ConfigSecurityTest, TheConsoleNeedsALoginIfClientsDo) {
  const std::string on = "garam.console.mode=metadata\n";
  for (const std::string protocol : {"PLAINTEXT", "SSL"}) {
    EXPECT_THAT(Refusal(WithHttp(protocol, on)), HasSubstr("listener OUT needs a login"));
  }
  EXPECT_EQ(Config(WithHttp("SASL_SSL", on)).console.mode, ConsoleMode::kMetadata);
  EXPECT_EQ(Config(WithHttp("SSL", on + "listener.name.garam_http.ssl.client.auth=required"))
                .console.mode,
            ConsoleMode::kMetadata);
}

}  // namespace
}  // namespace garam
