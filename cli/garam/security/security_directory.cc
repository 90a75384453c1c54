#include "cli/garam/security/security_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "cli/garam/hints.h"
#include "cli/garam/security/client_file.h"
#include "cli/garam/security/password.h"
#include "cli/shared/whole_file.h"
#include "client/core/settings.h"
#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/jaas.h"
#include "security/tls/authority.h"
#include "security/tls/context.h"

namespace garam::cli {
namespace {

constexpr char kBrokerCommonName[] = "Garam broker";  // No user's certificate has a space.
constexpr std::string_view kRestoreFileHint =
    "Restore the file from a copy, or run `garam security init` with another directory.";

std::string SecurityPath(const std::string& directory, std::string_view name) {
  return (std::filesystem::path(directory) / name).string();
}

bool HasSecurityFile(const std::string& directory, std::string_view name) {
  std::error_code ignored;  // The attempt to create the file reports the cause.
  return std::filesystem::exists(SecurityPath(directory, name), ignored);
}

absl::Status MakeSecurityDirectory(const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (!error) return absl::OkStatus();
  return ErrorWithHint(fmt::format("cannot create {}: {}", directory, error.message()),
                       "Choose a directory that you may write to.");
}

// Runs `work` while no other `garam security` command uses the directory.
template <class Result>
absl::StatusOr<Result> WithDirectoryLock(const std::string& directory,
                                         absl::FunctionRef<absl::StatusOr<Result>()> work) {
  const int descriptor = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) {
    return ErrorWithHint(fmt::format("cannot open {}: {}", directory, std::strerror(errno)),
                         "Give the directory that `garam security init` has written.");
  }
  const absl::Cleanup unlock = [descriptor] { close(descriptor); };
  flock(descriptor, LOCK_EX);  // Without locks, CreateWholeFile still overwrites nothing.
  return work();
}

absl::StatusOr<std::string> ReadSecurityFile(const std::string& directory, std::string_view name) {
  absl::StatusOr<std::string> text = ReadTextFile(SecurityPath(directory, name));
  if (!text.ok()) return WithHint(text.status(), kRestoreFileHint);
  return text;
}

absl::StatusOr<tls::KeyMaterial> IssueFromDirectory(const std::string& directory,
                                                    const std::string& common_name,
                                                    std::vector<std::string> hosts, int64_t days) {
  // The commands connect to 127.0.0.1 by default.
  if (std::ranges::contains(hosts, "localhost") && !std::ranges::contains(hosts, "127.0.0.1")) {
    hosts.emplace_back("127.0.0.1");
  }
  ASSIGN_OR_RETURN(const std::string key, ReadSecurityFile(directory, kAuthorityKeyFile));
  ASSIGN_OR_RETURN(const std::string certificate, ReadSecurityFile(directory, kAuthorityFile));
  const absl::StatusOr<tls::Authority> authority = tls::Authority::FromPem(key, certificate);
  if (!authority.ok()) {
    return ErrorWithHint(fmt::format("{}: {}", SecurityPath(directory, kAuthorityKeyFile),
                                     std::string(authority.status().message())),
                         kRestoreFileHint);
  }
  return authority->Issue(
      {.common_name = common_name, .names = hosts, .valid_until = std::chrono::hours(24 * days)});
}

absl::StatusOr<tls::Certificate> ReadBrokerCertificate(const std::string& directory) {
  const auto source = tls::ContextSource::Open(
      tls::Role::kServer, {.keystore_location = SecurityPath(directory, kBrokerKeyStoreFile)});
  if (!source.ok()) return WithHint(source.status(), kRestoreFileHint);
  return *(*source)->current()->certificate();
}

absl::StatusOr<std::string> ReadAdminPassword(const std::string& directory) {
  const std::string path = SecurityPath(directory, kAdminSettingsFile);
  const absl::StatusOr<client::Properties> properties = client::ReadClientProperties(path);
  if (!properties.ok()) return WithHint(properties.status(), kRestoreFileHint);
  const absl::StatusOr<sasl::JaasModule> login =
      sasl::ParseJaasModule(client::TextProperty(*properties, "sasl.jaas.config"));
  const std::string password = login.ok() ? login->Option("password").value_or("") : "";
  if (!password.empty()) return password;
  return ErrorWithHint(fmt::format("{} has no password in sasl.jaas.config", path),
                       kRestoreFileHint);
}

// The file includes the authority's certificate, so it works on any machine and in any container.
absl::StatusOr<std::string> AdminSettingsText(const std::string& directory) {
  ASSIGN_OR_RETURN(const std::string authority, ReadSecurityFile(directory, kAuthorityFile));
  return "# The super user's client settings, for --command-config and Java clients.\n" +
         PropertiesFileText(
             {{"security.protocol", "SASL_SSL"},
              {"sasl.mechanism", std::string(sasl::NameOf(kAdminMechanism))},
              {"sasl.jaas.config", JaasLoginText(kAdminMechanism, kAdminUser, GeneratePassword())},
              {"ssl.truststore.type", "PEM"},
              {"ssl.truststore.certificates", authority}});
}

absl::StatusOr<std::string> BrokerSettingsText(const SecurityPlan& plan) {
  ASSIGN_OR_RETURN(const std::string password, ReadAdminPassword(plan.directory));
  client::Properties properties = {
      {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
      {"super.users", fmt::format("User:{}", kAdminUser)},
      {"garam.peer.secret", GeneratePassword() + GeneratePassword()},
      {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"},
      {"ssl.keystore.type", "PEM"},
      {"ssl.keystore.location", SecurityPath(plan.seen_as, kBrokerKeyStoreFile)},
      {"ssl.truststore.type", "PEM"},
      {"ssl.truststore.location", SecurityPath(plan.seen_as, kAuthorityFile)},
      {"ssl.client.auth", "requested"},
      {"ssl.principal.mapping.rules", "RULE:^CN=([^,]*)$/$1/,DEFAULT"}};
  for (const std::string& listener : plan.listeners) {
    properties[fmt::format("listener.name.{}.plain.sasl.jaas.config",
                           absl::AsciiStrToLower(listener))] = JaasUsersText(kAdminUser, password);
  }
  return "# Append these lines to the server.properties of every broker.\n" +
         PropertiesFileText(properties);
}

// Fails if the file `missing` is absent while a file that was derived from it exists.
absl::Status CheckNothingDependsOn(const std::string& directory, std::string_view missing,
                                   std::initializer_list<std::string_view> dependents) {
  if (HasSecurityFile(directory, missing)) return absl::OkStatus();
  for (const std::string_view dependent : dependents) {
    if (!HasSecurityFile(directory, dependent)) continue;
    return ErrorWithHint(fmt::format("{} is missing, and a new one would not match {}",
                                     SecurityPath(directory, missing), dependent),
                         kRestoreFileHint);
  }
  return absl::OkStatus();
}

absl::StatusOr<SecurityFiles> CreateMissingFiles(const SecurityPlan& plan) {
  using Text = absl::StatusOr<std::string>;
  const std::string& directory = plan.directory;
  RETURN_IF_ERROR(CheckNothingDependsOn(
      directory, kAuthorityFile,
      {kAuthorityKeyFile, kBrokerKeyStoreFile, kTrustStoreFile, kAdminSettingsFile}));
  RETURN_IF_ERROR(CheckNothingDependsOn(directory, kAdminSettingsFile, {kBrokerSettingsFile}));
  SecurityFiles files;
  const auto create = [&](const char* name, FileReaders readers,
                          absl::FunctionRef<Text()> make) -> absl::Status {
    if (HasSecurityFile(directory, name)) return absl::OkStatus();
    ASSIGN_OR_RETURN(const std::string bytes, make());
    files.created.emplace_back(name);
    return CreateWholeFile(SecurityPath(directory, name), bytes, readers);
  };
  const auto root = [&]() -> Text {
    const tls::CertificateRequest request{.common_name = "Garam certificate authority",
                                          .valid_until = std::chrono::hours(24 * kAuthorityDays)};
    ASSIGN_OR_RETURN(const tls::Authority authority, tls::Authority::Create(request));
    const auto key = [&]() -> Text { return authority.key_pem(); };
    RETURN_IF_ERROR(create(kAuthorityKeyFile, FileReaders::kOwner, key));
    return authority.certificate_pem();
  };
  const auto key_store = [&]() -> Text {
    ASSIGN_OR_RETURN(const tls::KeyMaterial issued,
                     IssueFromDirectory(directory, kBrokerCommonName, plan.hosts, plan.days));
    return issued.key_pem + issued.chain_pem;
  };
  const auto trust_store = [&]() -> Text {
    ASSIGN_OR_RETURN(const std::string authority, ReadSecurityFile(directory, kAuthorityFile));
    return tls::ToPkcs12TrustStore(authority, kTrustStorePassword);
  };
  const auto admin = [&] { return AdminSettingsText(directory); };
  const auto broker = [&] { return BrokerSettingsText(plan); };
  RETURN_IF_ERROR(create(kAuthorityFile, FileReaders::kEveryone, root));
  RETURN_IF_ERROR(create(kBrokerKeyStoreFile, FileReaders::kOwner, key_store));
  RETURN_IF_ERROR(create(kTrustStoreFile, FileReaders::kEveryone, trust_store));
  RETURN_IF_ERROR(create(kAdminSettingsFile, FileReaders::kOwner, admin));
  RETURN_IF_ERROR(create(kBrokerSettingsFile, FileReaders::kOwner, broker));
  ASSIGN_OR_RETURN(files.admin_password, ReadAdminPassword(directory));
  ASSIGN_OR_RETURN(files.broker, ReadBrokerCertificate(directory));
  return files;
}

}  // namespace

absl::StatusOr<SecurityFiles> CompleteSecurityDirectory(const SecurityPlan& plan) {
  RETURN_IF_ERROR(MakeSecurityDirectory(plan.directory));
  return WithDirectoryLock<SecurityFiles>(plan.directory, [&] { return CreateMissingFiles(plan); });
}

absl::StatusOr<tls::Certificate> RenewBrokerCertificate(const std::string& directory,
                                                        const std::vector<std::string>& hosts,
                                                        int64_t days) {
  const auto renew = [&]() -> absl::StatusOr<tls::Certificate> {
    ASSIGN_OR_RETURN(const tls::Certificate old, ReadBrokerCertificate(directory));
    std::vector<std::string> names = old.names;
    for (const std::string& host : hosts) {
      if (!tls::CoversHost(old, host)) names.push_back(host);
    }
    ASSIGN_OR_RETURN(const tls::KeyMaterial issued,
                     IssueFromDirectory(directory, kBrokerCommonName, names, days));
    RETURN_IF_ERROR(ReplaceWholeFile(SecurityPath(directory, kBrokerKeyStoreFile),
                                     issued.key_pem + issued.chain_pem, FileReaders::kOwner));
    return ReadBrokerCertificate(directory);
  };
  return WithDirectoryLock<tls::Certificate>(directory, renew);
}

absl::StatusOr<ClientFiles> IssueClientCertificate(const std::string& directory,
                                                   const std::string& user, int64_t days) {
  constexpr size_t kCommonNameMax = 64;
  const auto is_legal = [](char each) {
    return absl::ascii_isalnum(static_cast<unsigned char>(each)) ||
           std::string_view("._@-").contains(each);
  };
  if (user.empty() || user.size() > kCommonNameMax || !std::ranges::all_of(user, is_legal)) {
    return ErrorWithHint(fmt::format("a certificate cannot be issued for '{}'", user),
                         "Use up to 64 ASCII letters, digits and the characters . _ @ -");
  }
  const auto issue = [&]() -> absl::StatusOr<ClientFiles> {
    ASSIGN_OR_RETURN(const tls::KeyMaterial issued, IssueFromDirectory(directory, user, {}, days));
    const std::string clients = SecurityPath(directory, "clients");
    RETURN_IF_ERROR(MakeSecurityDirectory(clients));
    ClientFiles files{SecurityPath(clients, user + ".pem"),
                      SecurityPath(clients, user + ".properties")};
    for (const char* suffix : {".pem", ".properties"}) {
      if (!HasSecurityFile(clients, user + suffix)) continue;
      return ErrorWithHint(fmt::format("{} exists", SecurityPath(clients, user + suffix)),
                           "To issue a new certificate, remove the user's two files first.");
    }
    const std::string settings =
        PropertiesFileText({{"security.protocol", "SSL"},
                            {"ssl.keystore.type", "PEM"},
                            {"ssl.keystore.key", issued.key_pem},
                            {"ssl.keystore.certificate.chain", issued.chain_pem},
                            {"ssl.truststore.type", "PEM"},
                            {"ssl.truststore.certificates", issued.trusted_pem}});
    RETURN_IF_ERROR(
        CreateWholeFile(files.key_store, issued.key_pem + issued.chain_pem, FileReaders::kOwner));
    RETURN_IF_ERROR(CreateWholeFile(files.settings, settings, FileReaders::kOwner));
    return files;
  };
  return WithDirectoryLock<ClientFiles>(directory, issue);
}

}  // namespace garam::cli
