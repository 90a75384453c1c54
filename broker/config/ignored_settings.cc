#include "broker/config/ignored_settings.h"

#include <algorithm>
#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "broker/config/config_registry.h"
#include "broker/config/jmx_exporter.h"
#include "common/text/java_options.h"

namespace garam {
namespace {

struct IgnoredSetting {
  std::string_view prefix;
  const char* loss;
  std::string_view harmless = "false";  // The values that request nothing, in lower case.
};

constexpr char kNoJmx[] =
    "Garam has no JMX and runs no Java agents or reporters; set garam.http.listener and scrape "
    "/metrics";
constexpr char kOpenZooKeeper[] =
    "Garam uses ZooKeeper without a login or ACLs, and only to find other brokers; if "
    "ZooKeeper requires a login, set controller.quorum.voters instead of zookeeper.connect";
constexpr char kZooKeeperTlsKeys[] =
    "Garam has no login for ZooKeeper, and uses TLS only with zookeeper.ssl.client.enable=true";
constexpr char kZooKeeperRevocation[] = "ZooKeeper's certificate is not checked for revocation";
constexpr char kOnlyOpenSsl[] = "Garam uses OpenSSL and no Java security providers";
constexpr char kNoLoginClasses[] =
    "Garam does not run Java classes, so it takes its own password from the JAAS configuration";
constexpr char kNoTokens[] = "Garam has no delegation tokens";
constexpr char kNoDefaultQuota[] = "set default quotas with kafka-configs";
constexpr char kNoTiers[] =
    "records exist only on the brokers; Garam's tiered storage needs "
    "remote.log.storage.system.enable";
constexpr char kNoRoles[] = "Garam enforces only Kafka's ACLs";
constexpr char kShareStateTopic[] =
    "the state of share groups has the replicas of __consumer_offsets";
constexpr char kNoLog4j[] =
    "Garam logs only to standard error, and does not log each request or allowed access";
constexpr char kNoOptionFiles[] =
    "Garam does not read JVM options from files; put them in KAFKA_OPTS";
constexpr char kNoSandbox[] = "Garam has no Java security manager";
constexpr char kNoModuleList[] = "only sasl.enabled.mechanisms limits the login modules";
constexpr char kNoProxy[] =
    "Garam connects to identity providers and object stores without a proxy";
constexpr char kLongMaxText[] = "9223372036854775807";

constexpr IgnoredSetting kIgnoredKeys[] = {
    // Security.
    {"confluent.authorizer.", kNoRoles},
    {"confluent.metadata.server.listeners", kNoRoles},
    {"control.plane.listener.name",
     "nodes use the controller listener or the inter-broker listener"},
    {"delegation.token.master.key", kNoTokens},
    {"delegation.token.secret.key", kNoTokens},
    {"enable.fips", kOnlyOpenSsl},
    {"host.name", "only the key listeners limits the addresses on which the broker listens",
     "0.0.0.0"},
    {"password.encoder.secret", "dynamic passwords are stored without encryption"},
    {"quota.consumer.default", kNoDefaultQuota, kLongMaxText},
    {"quota.producer.default", kNoDefaultQuota, kLongMaxText},
    {"rsm.config.key.prefix.mask", "Garam's messages contain the prefix"},
    {"rsm.config.storage.aws.certificate.check.enabled",
     "Garam always checks the certificate; set garam.remote.ssl.truststore.location", "true"},
    {"rsm.config.storage.aws.credentials.provider.class",
     "Garam takes its credentials from the settings, the AWS variables, a web identity token or "
     "the AWS profile, in this order"},
    {"sasl.client.callback.handler.class", kNoLoginClasses},
    {"sasl.login.class", kNoLoginClasses},
    {"security.providers", kOnlyOpenSsl},
    {"ssl.keymanager.algorithm", kOnlyOpenSsl, "pkix,sunx509"},
    {"ssl.provider", kOnlyOpenSsl, "sunjsse"},
    {"ssl.trustmanager.algorithm", kOnlyOpenSsl, "pkix,sunx509"},
    {"zookeeper.protocol", kZooKeeperTlsKeys, "plaintext"},  // Bitnami's variable.
    {"zookeeper.sasl.enabled", kOpenZooKeeper},
    {"zookeeper.set.acl", kOpenZooKeeper},
    {"zookeeper.ssl.crl.enable", kZooKeeperRevocation},
    {"zookeeper.ssl.ocsp.enable", kZooKeeperRevocation},
    {"zookeeper.ssl.protocol", "set zookeeper.ssl.enabled.protocols", "tls,tlsv1.2"},
    // Durability.
    {"confluent.tier.enable", kNoTiers},
    {"log.message.timestamp.difference.max.ms",
     "set log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms",
     kLongMaxText},
    {"metadata.log.dir", "the metadata is stored with the partitions, in log.dirs"},
    {"rsm.config.upload.rate.limit.", "set remote.log.manager.copy.max.bytes.per.second"},
    {"share.coordinator.state.topic.min.isr", kShareStateTopic, "1"},
    {"share.coordinator.state.topic.replication.factor", kShareStateTopic, "1"},
    // Monitoring.
    {"confluent.security.event.", kNoLog4j},
    {"kafka.metrics.reporters", kNoJmx},
    {"metric.reporters", kNoJmx},
};

constexpr IgnoredSetting kIgnoredVariables[] = {
    {"JMX_PORT", kNoJmx},
    {"KAFKA_EXTRA_FLAGS", "set each overridden key with a variable of its own"},
    {"KAFKA_JMX_EXPORTER_ENABLED", kNoJmx},
    {"KAFKA_JMX_PORT", kNoJmx},
};

constexpr IgnoredSetting kIgnoredJavaOptions[] = {
    {"-Dcom.sun.management.config.file", kNoJmx},
    {"-Dcom.sun.management.jmxremote.port", kNoJmx},
    {"-Dhttp.proxyHost", kNoProxy},
    {"-Dhttps.proxyHost", kNoProxy},
    {"-Djava.security.manager", kNoSandbox, "allow,disallow"},
    {"-Djava.security.policy", kNoSandbox},
    {"-Dlog4j.configuration", kNoLog4j},
    {"-Dlog4j2.configuration", kNoLog4j},
    {"-Dorg.apache.kafka.allowed.login.modules", kNoModuleList},
    {"-Dorg.apache.kafka.disallowed.login.modules", kNoModuleList},
    {"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls",
     "the broker contacts only the URLs in its static configuration"},
    {"-DsocksProxyHost", kNoProxy},
    {"-Dzookeeper.client.secure", kZooKeeperTlsKeys},
    {"-Dzookeeper.ssl.", "set the broker's zookeeper.ssl.* keys"},
    {"-XX:VMOptionsFile", kNoOptionFiles},
    {"-agentpath:", kNoJmx},
    {"-javaagent:", kNoJmx},
    {"@", kNoOptionFiles},
};

std::string LossIn(std::span<const IgnoredSetting> table, std::string_view name,
                   std::string_view value) {
  const std::string lower = absl::AsciiStrToLower(std::string(ConfigTrim(value)));
  for (const IgnoredSetting& setting : table) {
    if (!name.starts_with(setting.prefix)) continue;
    return std::ranges::contains(ConfigList(setting.harmless), lower) ? "" : setting.loss;
  }
  return "";
}

// Whether revocation lists are set, and apply to every listener that takes client certificates.
bool ChecksRevocationLists(const ConfigSettings& settings, const SecuritySettings& security) {
  constexpr char kKey[] = "garam.ssl.crl.location";
  if (settings.Lookup(kKey)) return true;
  bool is_set = false;
  for (const auto& [name, listener] : security.listeners) {
    const bool has_lists = settings.Lookup(ListenerKey(name, kKey)).has_value();
    if (!has_lists && listener.tls.client_auth != tls::ClientAuth::kNone) return false;
    is_set |= has_lists;
  }
  return is_set;
}

std::string LossByIgnoringOption(const JavaOption& option) {
  if (option.RequestsRevocationLists() || option.RequestsOcsp()) {
    return "Garam checks certificate revocation only with the lists in the file "
           "garam.ssl.crl.location";
  }
  if (option.RestrictsTls()) {
    return "Garam does not read Java's security settings; use ssl.enabled.protocols, "
           "ssl.cipher.suites and, for revocation, garam.ssl.crl.location";
  }
  if (option.name == "-Djava.security.auth.login.config" && option.HasWhiteSpace()) {
    return "use a path without white space";
  }
  if (option.name.starts_with("-Djavax.net.ssl.trustStore") && option.HasWhiteSpace()) {
    return "a value with white space does not apply to identity providers";
  }
  return LossIn(kIgnoredJavaOptions, option.name, option.value);
}

bool RequestsAccessLog(std::string_view loggers) {
  return std::ranges::any_of(ConfigList(loggers), [](const std::string& item) {
    return (item.starts_with("kafka.authorizer.logger") ||
            item.starts_with("kafka.request.logger")) &&
           (absl::EndsWithIgnoreCase(item, "DEBUG") || absl::EndsWithIgnoreCase(item, "TRACE"));
  });
}

}  // namespace

std::string LossByIgnoringKey(std::string_view key, std::string_view value) {
  if (key == "log4j.loggers" && RequestsAccessLog(value)) return kNoLog4j;
  return ConfigTrim(value).empty() ? "" : LossIn(kIgnoredKeys, key, value);
}

std::vector<std::string> WarningsAboutVariables(const Variables& variables,
                                                const ConfigSettings& settings,
                                                const SecuritySettings& security) {
  std::vector<std::string> warnings;
  const auto warn = [&warnings](const std::string& subject, const std::string& loss) {
    if (loss.empty()) return;
    warnings.push_back(absl::StrCat("environment variable ", subject, ": ", kNotEnforced, loss));
  };
  for (const auto& [variable, value] : variables) {
    if (!value.empty()) warn(variable, LossIn(kIgnoredVariables, variable, value));
  }
  const JavaOptions options(variables, JavaProgram::kBroker);
  const std::optional<JmxExporter> exporter = FindJmxExporter(variables);
  for (const JavaOption& option : options.all()) {
    if (exporter && exporter->option.name == option.name) continue;
    if (option.RequestsRevocationLists() && ChecksRevocationLists(settings, security)) continue;
    warn(absl::StrCat(option.variable, ": ", option.name), LossByIgnoringOption(option));
  }
  return warnings;
}

}  // namespace garam
