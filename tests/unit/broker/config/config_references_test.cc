#include "broker/config/config_references.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

class ConfigReferencesTest : public ConfigFixture {
 protected:
  ConfigReferencesTest() {
    std::filesystem::create_directories(root_ + "/open");
    std::filesystem::create_directories(root_ + "/opened");
    std::ofstream(root_ + "/open/keys") << "a=old\na=hunter2\n";
    std::ofstream(root_ + "/open/word") << kUtf8Mark << "pears\r\n";
    std::ofstream(root_ + "/opened/keys") << "a=private\n";
    std::filesystem::create_symlink(root_ + "/opened/keys", root_ + "/open/link");
    const std::string package = "org.apache.kafka.common.config.provider.";
    sources_.sets = {"config.providers=env, file,dir,vault,classless",
                     "config.providers.env.class=" + package + "EnvVarConfigProvider",
                     "config.providers.file.class=" + package + "FileConfigProvider",
                     "config.providers.dir.class=" + package + "DirectoryConfigProvider",
                     "config.providers.vault.class=example.Vault"};
    sources_.environment = {{"WORD", "hunter2"}, {"N", "7"}, {"EMPTY", ""}, {"NESTED", "${env:N}"}};
  }
  ~ConfigReferencesTest() override { std::filesystem::remove_all(root_); }

  std::string File(const std::string& rest) const { return "${file:" + root_ + rest + "}"; }
  std::string Directory(const std::string& rest) const { return "${dir:" + root_ + rest + "}"; }
  std::string Resolved(const std::string& value) {
    return Config("broker.rack=" + value).rack.value_or("");
  }
  void AllowOneDirectory() {
    sources_.sets.push_back("config.providers.file.param.allowed.paths=" + root_ + "/open/");
    sources_.sets.push_back("config.providers.dir.param.allowed.paths=" + root_ + "/open");
  }
  static std::string WithPassword(const std::string& password) {
    return "listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=PLAIN\n"
           "listener.name.sasl_plaintext.plain.sasl.jaas.config="
           "org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"" +
           password + "\";";
  }

  const std::string root_ = testing::TempDir() + "providers" + std::to_string(getpid());
};

TEST_F(ConfigReferencesTest, ReplacesEachReferenceOnce) {
  EXPECT_EQ(Resolved(File("/open/keys:a") + "-" + Directory("/open:word")), "hunter2-pears");
  EXPECT_EQ(Resolved("${env:NESTED}${other:N}${ ${env::N}}${"), "${env:N}${other:N}${ 7}${");
  EXPECT_EQ(Config("num.partitions=${env:N}").num_partitions, 7);
}

TEST_F(ConfigReferencesTest, AnUnresolvableReferenceIsAnError) {
  for (const std::string& value : std::vector<std::string>{
           "${env:ABSENT}", "${env:N:-hunter2}", "${vault:a:b}", "${classless:a}", "${file:a}",
           File("/open/keys:b"), File("/absent:a"), File("/open:a"), Directory(":open/word")}) {
    EXPECT_THAT(Refusal("broker.rack=" + value),
                AllOf(HasSubstr("line 1: broker.rack: cannot resolve"), Not(HasSubstr("hunter2"))));
  }
}

TEST_F(ConfigReferencesTest, AValueThatIsNotUsedIsNotResolved) {
  EXPECT_EQ(Config("confluent.license=${vault:a:b}\nbroker.rack=${env:ABSENT}\nbroker.rack=r").rack,
            "r");
}

TEST_F(ConfigReferencesTest, APasswordFileIsResolvedLikeItsVariable) {
  sources_.environment.emplace_back("KAFKA_CLIENT_PASSWORDS_FILE", "/passwords");
  sources_.read_file = [](const std::string& path) -> absl::StatusOr<std::string> {
    if (path == "/passwords") return "${env:ABSENT}";
    return absl::NotFoundError(path);
  };
  EXPECT_THAT(Refusal("listeners=SASL_PLAINTEXT://:1"), HasSubstr("cannot resolve"));
}

TEST_F(ConfigReferencesTest, AnEmptyValueDoesNotSelectAnUnsafeDefault) {
  for (const char* key :
       {"authorizer.class.name", "garam.peer.principals", "garam.sasl.plain.scram.users.enable",
        "garam.ssl.crl.location", "log.dirs", "ssl.client.auth",
        "sasl.oauthbearer.jwks.endpoint.url", "ssl.truststore.location"}) {
    EXPECT_THAT(Refusal(std::string(key) + "=${env:EMPTY}"), HasSubstr("is empty")) << key;
  }
  EXPECT_THAT(Refusal(WithPassword("${env:EMPTY}")), HasSubstr("is empty"));
  EXPECT_EQ(Resolved("${env:EMPTY}"), "");
}

TEST_F(ConfigReferencesTest, AnOpenBrokerStartsWithAnUnresolvedKeyOfAListener) {
  Config("listener.name.gone.ssl.key.password=${env:ABSENT}");
  EXPECT_THAT(Load()->warnings, Contains(HasSubstr("cannot resolve")));
}

TEST_F(ConfigReferencesTest, AnUnexpandedVariableInBitnamisPasswordsIsReported) {
  sources_.environment.emplace_back("KAFKA_CLIENT_PASSWORDS", "${WORD}");
  Config("listeners=SASL_PLAINTEXT://:1");
  EXPECT_THAT(Load()->warnings, Contains(HasSubstr("is not replaced")));
}

TEST_F(ConfigReferencesTest, AnInvalidValueIsNotShown) {
  EXPECT_THAT(Refusal("num.partitions=${env:WORD}"), Not(HasSubstr("hunter2")));
}

TEST_F(ConfigReferencesTest, AllowedPathsApplyToTheRealFile) {
  AllowOneDirectory();
  EXPECT_EQ(Resolved(File("/open/keys:a")), "hunter2");
  for (const std::string& value :
       {File("/opened/keys:a"), File("/open/../opened/keys:a"), File("/open/link:a"),
        File("/absent:a"), Directory("/open:link")}) {
    EXPECT_THAT(Refusal("broker.rack=" + value), HasSubstr("no such file in allowed.paths"));
  }
}

TEST_F(ConfigReferencesTest, AMistypedAllowListAllowsNothing) {
  const std::string head = "broker.rack=" + File("/open/keys:a") + "\nconfig.providers.";
  for (const char* key :
       {"file.param.allowed.path", "file.allowed.paths", "fil.param.allowed.paths",
        "file.param.allowlist.pattern", "env.param.allowed.paths"}) {
    EXPECT_THAT(Refusal(head + key + "=/etc"), HasSubstr("may be a mistyped allow list")) << key;
  }
  EXPECT_THAT(Refusal("broker.rack=${env:N}\nconfig.provider.env.param.allowlist.pattern=A"),
              HasSubstr("may be a mistyped allow list"));
  EXPECT_EQ(Config(head + "dir.param.allowed.paths=/etc").rack, "hunter2");
  EXPECT_EQ(Config(head + "vault.param.address=a").rack, "hunter2");
  AllowOneDirectory();
  EXPECT_EQ(Config(head + "file.param.other=a").rack, "hunter2");
}

TEST_F(ConfigReferencesTest, ThePatternMustMatchTheWholeName) {
  const std::string head = "broker.rack=${env:WORD}\nconfig.providers.env.param.allowlist.pattern=";
  EXPECT_EQ(Config(head + "^W.*").rack, "hunter2");
  for (const char* pattern : {"W", "", "(", "(?!WO).*"}) {
    EXPECT_THAT(Refusal(head + pattern), HasSubstr("allowlist.pattern"));
  }
}

TEST_F(ConfigReferencesTest, ASystemPropertyLimitsTheClasses) {
  sources_.environment.emplace_back("KAFKA_OPTS",
                                    "-Dorg.apache.kafka.automatic.config.providers="
                                    "org.apache.kafka.common.config.provider.EnvVarConfigProvider");
  EXPECT_EQ(Resolved("${env:N}"), "7");
  EXPECT_THAT(Refusal("broker.rack=" + File("/open/keys:a")), HasSubstr("does not list"));
}

TEST_F(ConfigReferencesTest, APlaceholderIsNoPassword) {
  EXPECT_THAT(Refusal("garam.peer.secret=${env:EMPTY}"), HasSubstr("is empty"));
  sources_.sets.clear();
  for (const char* password : {"${env:WORD}", "a${env:WORD}", "${vault:a:b}", "${WORD:-a}"}) {
    EXPECT_THAT(Refusal(WithPassword(password)), HasSubstr("cannot be a password"));
  }
  EXPECT_THAT(Refusal("garam.peer.secret=${env:WORD}"), HasSubstr("cannot be a password"));
  Config(WithPassword("x${q:7}z"));
  Config(WithPassword("${WORD}"));
  EXPECT_THAT(Load()->warnings, Contains(HasSubstr("is not replaced")));
}

TEST_F(ConfigReferencesTest, ANestedOrUnclosedReferenceIsNoPassword) {
  for (const char* error : {"cannot resolve", "cannot be a password"}) {
    for (const char* password : {"${file:${DIR}/keys:a}", "${file:/${env:N}:a}", "${env:WORD"}) {
      EXPECT_THAT(Refusal(WithPassword(password)), HasSubstr(error)) << password;
    }
    sources_.sets.clear();
  }
}

TEST_F(ConfigReferencesTest, BitnamisPasswordsAreResolved) {
  sources_.environment.emplace_back("KAFKA_CLIENT_PASSWORDS", "${env:WORD}");
  BrokerConfig config = Config("listeners=SASL_PLAINTEXT://:1");
  EXPECT_EQ(config.security.listeners["SASL_PLAINTEXT"].sasl.plain_users["user"], "hunter2");
  sources_.sets.clear();
  EXPECT_THAT(Refusal("listeners=SASL_PLAINTEXT://:1"), HasSubstr("cannot be a password"));
}

TEST_F(ConfigReferencesTest, ADynamicValueNeedsAnAllowListAndASecretKey) {
  constexpr char kKey[] = "listener.name.ssl.ssl.key.password";
  const std::string reference = File("/open/keys:a");
  EXPECT_FALSE(ResolveDynamicValue(Config(""), kKey, reference).ok());
  AllowOneDirectory();
  const BrokerConfig config = Config("");
  EXPECT_EQ(ResolveDynamicValue(config, kKey, reference).value_or(""), "hunter2");
  EXPECT_FALSE(ResolveDynamicValue(config, kKey, File("/opened/keys:a")).ok());
  EXPECT_FALSE(ResolveDynamicValue(config, kKey, "${env:PATH}").ok());
  EXPECT_EQ(ResolveDynamicValue(config, "listener.name.ssl.ssl.keystore.location", reference)
                .value_or(""),
            reference);
}

}  // namespace
}  // namespace garam
