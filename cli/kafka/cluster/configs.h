// Types and functions that the actions of kafka-configs share.
#pragma once

#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/shared/command.h"
#include "client/requests/configs.h"

namespace garam::cli {

// A type of entity that has a configuration or quotas.
struct EntityType {
  std::string_view name;              // The value of --entity-type.
  std::string_view option;            // --topic NAME
  std::string_view default_option{};  // --broker-defaults
  // A type is either a configuration resource or, if `quota_entity` is set, a quota entity.
  client::ResourceType resource{};
  int8_t dynamic_source = 0;  // The config_source of the entity's own overrides.
  std::string_view quota_entity{};
};

// Null if `name` is not a value of --entity-type.
const EntityType* FindEntityType(std::string_view name);

// The entities that a command applies to: one type, or users and clients together. An empty name
// means the default entity.
struct Entities {
  std::vector<const EntityType*> types;
  std::vector<std::string> names;
};

absl::Status DescribeEntities(client::Client& client, const Options& options,
                              const Entities& entities, std::ostream& out);
absl::Status AlterEntities(client::Client& client, const Options& options, const Entities& entities,
                           std::ostream& out);

// The quota values of one entity.
struct Quota {
  std::vector<std::pair<std::string, std::string>> entity;  // Type and name, empty for the default.
  std::map<std::string, double> values;
};
// A type without a name in `entities` matches all entities of that type.
absl::StatusOr<std::vector<Quota>> DescribeQuotas(client::Client& client, const Entities& entities);

}  // namespace garam::cli
