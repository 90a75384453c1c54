// kafka-configs --alter.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <ostream>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "cli/kafka/cluster/configs.h"
#include "client/core/settings.h"
#include "client/requests/users.h"
#include "common/text/numbers.h"
#include "proto/kafka/alter_client_quotas.h"

namespace garam::cli {
namespace {

using Added = client::Properties;
using Names = std::vector<std::string>;

constexpr std::string_view kQuotas[] = {"producer_byte_rate", "consumer_byte_rate",
                                        "request_percentage", "controller_mutation_rate"};
constexpr std::string_view kConnectionQuota = "connection_creation_rate";

std::string Trim(std::string_view text) {
  return std::string(absl::StripAsciiWhitespace({text.data(), text.size()}));
}

// Splits at `separator`, but not within square brackets.
Names SplitOutside(const std::string& text, char separator) {
  Names parts(1);
  for (size_t i = 0; i < text.size(); ++i) {
    const size_t bracket = text.find_first_of("[]", i);
    const bool is_within = bracket != std::string::npos && text[bracket] == ']';
    if (text[i] == separator && !is_within) {
      parts.emplace_back();
    } else {
      parts.back() += text[i];
    }
  }
  return parts;
}

// Parses "a=1,b=[x,y]".
absl::StatusOr<Added> ParseAdded(const std::string& text) {
  Names pairs = SplitOutside(text, ',');
  while (pairs.size() > 1 && pairs.back().empty()) pairs.pop_back();
  Added added;
  for (const std::string& pair : pairs) {
    Names sides = SplitOutside(pair, '=');
    if (sides.size() != 2) {
      return absl::InvalidArgumentError(
          "Invalid entity config: all configs to be added must be in the format \"key=val\" or  "
          "\"key=[val1,val2]\" to group values which contain commas.");
    }
    std::erase_if(sides[1], [](char each) { return each == '[' || each == ']'; });
    added[Trim(sides[0])] = Trim(sides[1]);
  }
  return added;
}

absl::StatusOr<Added> ReadAdded(const Options& options) {
  Added added;
  if (options.Has("add-config-file")) {
    // References to config providers are for the broker.
    ASSIGN_OR_RETURN(added, client::ReadPropertyMap(*options.Text("add-config-file")));
  } else if (const auto text = options.Text("add-config")) {
    ASSIGN_OR_RETURN(added, ParseAdded(*text));
  }
  for (const auto& [name, value] : added) {
    const auto is_legal = [](char each) {
      return std::isalnum(static_cast<unsigned char>(each)) ||
             std::string_view("$._-").contains(each);
    };
    if (!std::all_of(name.begin(), name.end(), is_legal)) {
      return absl::InvalidArgumentError(
          fmt::format("Invalid character found for config key: {}", name));
    }
  }
  return added;
}

Names Deleted(const Options& options) {
  Names names;
  for (const std::string& list : options.Texts("delete-config")) {
    for (const auto name : absl::StrSplit(list, ','))
      names.push_back(Trim({name.data(), name.size()}));
  }
  return names;
}

absl::Status AlterResource(client::Client& client, const client::ConfigResource& resource,
                           const Added& added, const Names& deleted) {
  if (resource.type == client::ResourceType::kBrokerLogger) {
    ASSIGN_OR_RETURN(const auto loggers, client::DescribeConfigs(client, resource));
    Names unknown;
    const auto check_name = [&](const std::string& name) {
      const auto has_name = [&](const client::Config& config) { return config.name == name; };
      if (std::none_of(loggers.begin(), loggers.end(), has_name)) unknown.push_back(name);
    };
    for (const std::string& name : deleted) check_name(name);
    for (const auto& [name, value] : added) check_name(name);
    if (!unknown.empty()) {
      return absl::InvalidArgumentError(
          fmt::format("Invalid broker logger(s): {}", fmt::join(unknown, ",")));
    }
  }
  std::vector<client::ConfigChange> changes;
  for (const std::string& name : deleted) changes.push_back({name, std::nullopt});
  for (const auto& [name, value] : added) changes.push_back({name, value});
  return client::AlterConfigs(client, resource, changes);
}

bool IsQuota(const std::string& name) {
  return std::find(std::begin(kQuotas), std::end(kQuotas), name) != std::end(kQuotas);
}

bool IsCredential(const std::string& name) {
  return name == "SCRAM-SHA-256" || name == "SCRAM-SHA-512";
}

// Parses a value such as "iterations=8192,password=x". An error does not repeat the value.
absl::StatusOr<client::Password> ParseCredential(const std::string& mechanism,
                                                 std::string_view rest) {
  constexpr std::string_view kIterations = "iterations=";
  constexpr std::string_view kPassword = "password=";
  int32_t iterations = sasl::kScramIterationsMin;
  if (rest.starts_with(kIterations)) {
    rest.remove_prefix(kIterations.size());
    const std::string_view number = rest.substr(0, rest.find(','));
    if (!ParseNumber(number, iterations)) rest = {};
    rest.remove_prefix(std::min(rest.size(), number.size() + 1));
    if (iterations == -1) iterations = sasl::kScramIterationsMin;
  }
  if (!rest.starts_with(kPassword)) {
    return absl::InvalidArgumentError(
        fmt::format("Invalid credential property {}: expected [password=TEXT] or "
                    "[iterations=NUMBER,password=TEXT]",
                    mechanism));
  }
  if (iterations < sasl::kScramIterationsMin) {
    return absl::InvalidArgumentError(
        fmt::format("Iterations {} is less than the minimum {} required for {}", iterations,
                    sasl::kScramIterationsMin, mechanism));
  }
  return client::Password{*sasl::MechanismNamed(mechanism),
                          std::string(rest.substr(kPassword.size())), iterations};
}

// Sets before it deletes, so that a rejected password does not leave the user without one.
absl::Status AlterCredentials(client::Client& client, const std::string& user, const Added& added,
                              const Names& deleted) {
  std::vector<client::Password> passwords;
  for (const auto& [name, value] : added) {
    ASSIGN_OR_RETURN(passwords.emplace_back(), ParseCredential(name, value));
  }
  std::vector<sasl::Mechanism> mechanisms;
  for (const std::string& name : deleted) {
    if (!added.contains(name)) mechanisms.push_back(*sasl::MechanismNamed(name));
  }
  RETURN_IF_ERROR(client::SetPasswords(client, user, passwords));
  return client::DeletePasswords(client, user, mechanisms);
}

struct ConfigKinds {
  Names quotas;
  Names credentials;
  Names others;
};

ConfigKinds KindsOf(const Names& names) {
  ConfigKinds kinds;
  for (const std::string& name : names) {
    Names& kind = IsQuota(name)        ? kinds.quotas
                  : IsCredential(name) ? kinds.credentials
                                       : kinds.others;
    kind.push_back(name);
  }
  return kinds;
}

// Quotas apply to clients and users; SCRAM credentials apply only to users.
absl::Status CheckKinds(const ConfigKinds& kinds, bool has_clients, std::string_view verb) {
  Names unexpected = kinds.others;
  if (has_clients) {
    unexpected.insert(unexpected.end(), kinds.credentials.begin(), kinds.credentials.end());
  }
  if (unexpected.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(fmt::format(
      "Only {} configs can be {} for '{}' using --bootstrap-server. Unexpected config names: {}",
      has_clients ? "quota" : "quota and SCRAM credential", verb, has_clients ? "clients" : "users",
      fmt::join(unexpected, ",")));
}

absl::Status AlterQuotas(client::Client& client, const Entities& entities, const Added& added,
                         const Names& deleted) {
  ASSIGN_OR_RETURN(const std::vector<Quota> quotas, DescribeQuotas(client, entities));
  Names unknown;
  for (const std::string& name : deleted) {
    if (quotas.empty() || !quotas[0].values.contains(name)) unknown.push_back(name);
  }
  if (!unknown.empty()) {
    return absl::InvalidArgumentError(
        fmt::format("Invalid config(s): {}", fmt::join(unknown, ",")));
  }
  kafka::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (size_t i = 0; i < entities.types.size(); ++i) {
    auto& entity = entry.entity.emplace_back();
    entity.entity_type = entities.types[i]->quota_entity;
    entity.entity_name.reset();
    if (!entities.names[i].empty()) entity.entity_name = entities.names[i];
  }
  for (const auto& [name, value] : added) {
    char* end = nullptr;
    const double number = std::strtod(value.c_str(), &end);
    if (value.empty() || *end != '\0') {
      return absl::InvalidArgumentError(
          fmt::format("Cannot parse quota configuration value for {}: {}", name, value));
    }
    entry.ops.push_back({name, number, false});
  }
  for (const std::string& name : deleted) entry.ops.push_back({name, 0, true});
  return client
      .Send<kafka::AlterClientQuotasResponse>(
          client::Target::Any(), request,
          [](const auto& response) { return client::FirstError(response.entries); })
      .status();
}

absl::Status AlterClients(client::Client& client, const Entities& entities, const Added& added,
                          const Names& deleted) {
  Names names;
  for (const auto& [name, value] : added) names.push_back(name);
  const ConfigKinds adding = KindsOf(names);
  const ConfigKinds deleting = KindsOf(deleted);
  const bool has_clients = entities.types.size() == 2 || entities.types[0]->name == "clients";
  RETURN_IF_ERROR(CheckKinds(adding, has_clients, "added"));
  RETURN_IF_ERROR(CheckKinds(deleting, has_clients, "deleted"));
  if (adding.credentials.empty() && deleting.credentials.empty()) {
    return AlterQuotas(client, entities, added, deleted);
  }
  if (entities.names[0].empty()) {
    return absl::InvalidArgumentError(
        "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials "
        "using --bootstrap-server.");
  }
  if (!adding.quotas.empty() || !deleting.quotas.empty()) {
    return absl::InvalidArgumentError(
        "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using "
        "--bootstrap-server.");
  }
  return AlterCredentials(client, entities.names[0], added, deleted);
}

absl::Status AlterAddress(client::Client& client, const Entities& entities, const Added& added,
                          const Names& deleted) {
  Names unknown;
  const auto check_name = [&](const std::string& name) {
    if (name != kConnectionQuota) unknown.push_back(name);
  };
  for (const auto& [name, value] : added) check_name(name);
  for (const std::string& name : deleted) check_name(name);
  if (unknown.empty()) return AlterQuotas(client, entities, added, deleted);
  return absl::InvalidArgumentError(
      fmt::format("Only connection quota configs can be added for 'ips' using --bootstrap-server. "
                  "Unexpected config names: {}",
                  fmt::join(unknown, ", ")));
}

}  // namespace

absl::Status AlterEntities(client::Client& client, const Options& options, const Entities& entities,
                           std::ostream& out) {
  const EntityType& type = *entities.types[0];
  const std::string& name = entities.names[0];
  ASSIGN_OR_RETURN(const Added added, ReadAdded(options));
  const Names deleted = Deleted(options);
  if (type.quota_entity.empty()) {
    RETURN_IF_ERROR(AlterResource(client, {type.resource, name}, added, deleted));
  } else if (type.name == "ips") {
    RETURN_IF_ERROR(AlterAddress(client, entities, added, deleted));
  } else {
    RETURN_IF_ERROR(AlterClients(client, entities, added, deleted));
  }
  out << (name.empty()
              ? fmt::format("Completed updating default config for {} in the cluster.\n", type.name)
              : fmt::format("Completed updating config for {} {}.\n",
                            type.name.substr(0, type.name.size() - 1), name));
  return absl::OkStatus();
}

}  // namespace garam::cli
