// garam security.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "cli/garam/commands.h"
#include "cli/garam/hints.h"
#include "cli/garam/security/client_file.h"
#include "cli/garam/security/security_directory.h"
#include "cli/garam/session.h"
#include "cli/shared/json.h"
#include "cli/shared/time_text.h"
#include "common/clock.h"
#include "common/escape.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

std::vector<std::string> ListOption(const Options& options, std::string_view name,
                                    const char* otherwise) {
  const std::string list = options.Text(name).value_or(otherwise);
  std::vector<std::string> items;
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    items.emplace_back(absl::StripAsciiWhitespace(item));
  }
  return items;
}

bool HasOnlyNameCharacters(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char each) {
    return absl::ascii_isalnum(static_cast<unsigned char>(each)) || each == '.' || each == '-' ||
           each == '_';
  });
}

absl::StatusOr<std::vector<std::string>> CertificateHosts(const Options& options,
                                                          const char* otherwise) {
  std::vector<std::string> hosts = ListOption(options, "hosts", otherwise);
  if (hosts.empty() && options.Has("hosts")) hosts.emplace_back();
  for (const std::string& host : hosts) {
    in6_addr address{};
    if (HasOnlyNameCharacters(host.substr(host.starts_with("*.") ? 2 : 0)) ||
        inet_pton(AF_INET6, host.c_str(), &address) == 1) {
      continue;
    }
    return ErrorWithHint(fmt::format("'{}' is not a host name or an IP address", host),
                         "List the hosts of advertised.listeners, without ports.");
  }
  return hosts;
}

absl::StatusOr<int64_t> CertificateDays(const Options& options) {
  const int64_t days = options.Number("days").value_or(365);
  if (days >= 1 && days <= kAuthorityDays) return days;
  return ErrorWithHint(fmt::format("--days cannot be {}", days),
                       fmt::format("It must be a number from 1 to {}.", kAuthorityDays));
}

// The result has no slash at its end.
std::string AbsoluteDirectory(const std::string& directory) {
  std::error_code ignored;  // Creating the directory fails too, and reports the cause.
  return (std::filesystem::absolute(directory, ignored) / "").lexically_normal().parent_path();
}

std::string ExpiryDate(const tls::Certificate& certificate) {
  return UtcTimeText("%F", certificate.not_after_ms);
}

absl::StatusOr<SecurityPlan> SecurityPlanOf(const Options& options) {
  SecurityPlan plan{.directory = AbsoluteDirectory(options.words()[0])};
  plan.seen_as = options.Text("seen-as").value_or(plan.directory);
  if (!plan.seen_as.starts_with('/')) {
    return ErrorWithHint(fmt::format("'{}' is not an absolute path", plan.seen_as),
                         "For example: garam security init secrets --seen-as /etc/kafka/secrets");
  }
  ASSIGN_OR_RETURN(plan.hosts, CertificateHosts(options, "localhost,127.0.0.1"));
  ASSIGN_OR_RETURN(plan.days, CertificateDays(options));
  plan.listeners = ListOption(options, "listeners", "SASL_SSL");
  if (plan.listeners.empty() || !std::ranges::all_of(plan.listeners, HasOnlyNameCharacters)) {
    return ErrorWithHint("--listeners takes the names of listeners",
                         "For example: --listeners INTERNAL,EXTERNAL");
  }
  return plan;
}

// --brokers, or else port 9092 of the first host that is not a wildcard.
std::string ExampleAddress(const Options& options, const tls::Certificate& certificate) {
  const auto found = std::ranges::find_if(
      certificate.names, [](const std::string& name) { return !name.starts_with('*'); });
  std::string host = found == certificate.names.end() ? "localhost" : *found;
  if (host.contains(':')) host = fmt::format("[{}]", host);
  return options.Text("brokers").value_or(host + ":9092");
}

std::string ClientExamples(const std::string& directory, const std::string& brokers,
                           const std::string& password) {
  const auto path = [&](const char* name) { return directory + "/" + name; };
  // A JSON string is also a Python string.
  const auto python = [](const std::string& text) {
    return SerializeJson(boost::json::value(text));
  };
  const std::string mechanism(sasl::NameOf(kAdminMechanism));
  std::string text = fmt::format(
      "# garam; Kafka's commands take the same file with --command-config\n"
      "export GARAM_BROKERS={} GARAM_COMMAND_CONFIG={}\n"
      "garam whoami\n\n",
      ShellWord(brokers), ShellWord(path(kAdminSettingsFile)));
  text += fmt::format(
      "# kcat\n"
      "kcat -L -b {} -X security.protocol=SASL_SSL -X ssl.ca.location={} \\\n"
      "  -X sasl.mechanism={} -X sasl.username={} -X sasl.password={}\n\n",
      ShellWord(brokers), ShellWord(path(kAuthorityFile)), mechanism, kAdminUser,
      ShellWord(password));
  text += fmt::format(
      "# Python: confluent-kafka\n"
      "producer = confluent_kafka.Producer({{\n"
      "    \"bootstrap.servers\": {0}, \"security.protocol\": \"SASL_SSL\",\n"
      "    \"ssl.ca.location\": {1},\n"
      "    \"sasl.mechanism\": \"{2}\", \"sasl.username\": \"{3}\", \"sasl.password\": {4}}})\n\n"
      "# Python: kafka-python\n"
      "producer = kafka.KafkaProducer(\n"
      "    bootstrap_servers={0}.split(\",\"), security_protocol=\"SASL_SSL\",\n"
      "    ssl_cafile={1},\n"
      "    sasl_mechanism=\"{2}\", sasl_plain_username=\"{3}\", sasl_plain_password={4})\n\n",
      python(brokers), python(path(kAuthorityFile)), mechanism, kAdminUser, python(password));
  return text + "# Spring Boot: application.properties\n" +
         PropertiesFileText(
             {{"spring.kafka.bootstrap-servers", brokers},
              {"spring.kafka.security.protocol", "SASL_SSL"},
              {"spring.kafka.properties.sasl.mechanism", mechanism},
              {"spring.kafka.properties.sasl.jaas.config",
               JaasLoginText(kAdminMechanism, kAdminUser, password)},
              {"spring.kafka.properties.ssl.truststore.type", "PKCS12"},
              {"spring.kafka.properties.ssl.truststore.location", path(kTrustStoreFile)},
              {"spring.kafka.properties.ssl.truststore.password", kTrustStorePassword}});
}

// An existing certificate is kept, even if it does not suit this run.
void NoteUnfitCertificate(Session& session, const SecurityPlan& plan,
                          const tls::Certificate& certificate) {
  const std::string renew = "garam security renew " + ShellWord(plan.directory);
  std::vector<std::string> missing;
  for (const std::string& host : plan.hosts) {
    if (!std::ranges::contains(certificate.names, host) && !tls::CoversHost(certificate, host)) {
      missing.push_back(host);
    }
  }
  if (session.options().Has("hosts") && !missing.empty()) {
    const std::string list = fmt::format("{}", fmt::join(missing, ","));
    session.PrintNote(
        fmt::format("The existing certificate does not cover {}. Run `{} --hosts {}`.", list, renew,
                    ShellWord(list)));
  } else if (certificate.not_after_ms < SystemClock().WallMs()) {
    session.PrintNote(fmt::format("The existing certificate has expired. Run `{}`.", renew));
  }
}

absl::StatusOr<int> InitSecurity(Session& session) {
  ASSIGN_OR_RETURN(const SecurityPlan plan, SecurityPlanOf(session.options()));
  ASSIGN_OR_RETURN(const SecurityFiles files, CompleteSecurityDirectory(plan));
  std::string text =
      files.created.empty()
          ? fmt::format("Using the existing files in {}.\n", plan.directory)
          : fmt::format("Created in {}: {}.\n", plan.directory, fmt::join(files.created, ", "));
  if (!session.options().Has("quiet")) {
    text += fmt::format(
        "The brokers' certificate covers {} until {}.\n"
        "Append {} to each broker's server.properties, and use SASL_SSL listeners.\n"
        "These settings log in as the super user; `garam user create` adds other users.\n\n{}",
        fmt::join(files.broker.names, ", "), ExpiryDate(files.broker), kBrokerSettingsFile,
        ClientExamples(plan.directory, ExampleAddress(session.options(), files.broker),
                       files.admin_password));
  }
  boost::json::object result;
  result["directory"] = plan.directory;
  result["created"] = boost::json::array(files.created.begin(), files.created.end());
  result["hosts"] = boost::json::array(files.broker.names.begin(), files.broker.names.end());
  result["expires"] = ExpiryDate(files.broker);
  result["user"] = kAdminUser;
  if (!session.options().Has("quiet")) result["password"] = files.admin_password;
  session.Print(session.terminal().Escape(text, "\n"), result);
  NoteUnfitCertificate(session, plan, files.broker);
  return 0;
}

absl::StatusOr<int> RenewSecurity(Session& session) {
  ASSIGN_OR_RETURN(const std::vector<std::string> hosts, CertificateHosts(session.options(), ""));
  ASSIGN_OR_RETURN(const int64_t days, CertificateDays(session.options()));
  ASSIGN_OR_RETURN(const tls::Certificate renewed,
                   RenewBrokerCertificate(session.words()[0], hosts, days));
  session.Print(session.terminal().Escape(
                    fmt::format("Renewed {}. It covers {} until {}.", kBrokerKeyStoreFile,
                                fmt::join(renewed.names, ", "), ExpiryDate(renewed))),
                {{"hosts", boost::json::array(renewed.names.begin(), renewed.names.end())},
                 {"expires", ExpiryDate(renewed)}});
  return 0;
}

absl::StatusOr<int> IssueSecurity(Session& session) {
  const std::string& user = session.words()[1];
  ASSIGN_OR_RETURN(const int64_t days, CertificateDays(session.options()));
  ASSIGN_OR_RETURN(const ClientFiles files, IssueClientCertificate(session.words()[0], user, days));
  const std::string text = fmt::format(
      "Issued a certificate for User:{}.\nKey and certificate: {}\nClient settings for an SSL "
      "listener: {}\n",
      user, files.key_store, files.settings);
  session.Print(session.terminal().Escape(text, "\n"),
                {{"user", user}, {"key_store", files.key_store}, {"settings", files.settings}});
  return 0;
}

constexpr Option kCertificateDays{.name = "days",
                                  .help = "How long the certificate is valid; default 365.",
                                  .type = Type::kInteger,
                                  .value = "DAYS"};
constexpr Option kSecurityInitOptions[] = {
    {.name = "hosts",
     .help = "The names and IP addresses of all brokers; default: localhost,127.0.0.1.",
     .type = Type::kText,
     .value = "HOST,..."},
    {.name = "listeners",
     .help = "The names of the SASL listeners that the super user logs in to; default: SASL_SSL.",
     .type = Type::kText,
     .value = "NAME,..."},
    {.name = "seen-as",
     .help = "The path of the directory for the brokers, if they run in containers or elsewhere.",
     .type = Type::kText,
     .value = "PATH"},
    kCertificateDays,
    {.name = "quiet",
     .help = "Do not print the client settings, which include the password.",
     .letter = 'q'},
};
constexpr Option kSecurityRenewOptions[] = {
    {.name = "hosts",
     .help = "Names and IP addresses to add to those of the old certificate.",
     .type = Type::kText,
     .value = "HOST,..."},
    kCertificateDays,
};
constexpr Option kSecurityIssueOptions[] = {kCertificateDays};

}  // namespace

std::span<const Action> SecurityActions() {
  static constexpr Action kActions[] = {
      {.name = "init",
       .words = "DIRECTORY",
       .summary = "Create a certificate authority, the brokers' certificate and a super user.",
       .examples = "garam security init secrets\n"
                   "garam security init secrets --hosts kafka1,kafka2,kafka3,localhost "
                   "--seen-as /etc/kafka/secrets",
       .options = kSecurityInitOptions,
       .run = InitSecurity,
       .details =
           "The command needs no cluster, and never changes an existing file. Append the new\n"
           "broker.properties to each broker's settings, and give admin.properties to\n"
           "--command-config. The printed client settings use the address in --brokers."},
      {.name = "renew",
       .words = "DIRECTORY",
       .summary = "Replace the brokers' key and certificate.",
       .examples = "garam security renew secrets\ngaram security renew secrets --hosts kafka4",
       .options = kSecurityRenewOptions,
       .run = RenewSecurity,
       .details = "Running brokers load the new broker.pem without a restart. Clients need no "
                  "change."},
      {.name = "issue",
       .words = "DIRECTORY NAME",
       .summary = "Issue a client certificate for a user.",
       .examples = "garam security issue secrets alice",
       .options = kSecurityIssueOptions,
       .run = IssueSecurity,
       .details = "On an SSL listener with the settings of broker.properties, the principal is "
                  "User:NAME."},
  };
  return kActions;
}

}  // namespace garam::cli
