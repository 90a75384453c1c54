// garam config.
#include <fmt/format.h>

#include <algorithm>

#include "cli/garam/commands.h"
#include "cli/garam/hints.h"
#include "cli/garam/session.h"
#include "cli/garam/settings.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

// `source` is the config_source field of a DescribeConfigs response.
std::string_view SourceName(int8_t source) {
  switch (source) {
    case 1:
      return "topic";
    case 2:
      return "broker";
    case 3:
      return "all brokers";
    case 4:
      return "server.properties";
    case 5:
      return "default";
    case 8:
      return "group";
    default:
      return "elsewhere";
  }
}
constexpr int8_t kDefault = 5;

// The resource that --topic, --broker or --group selects, or else the default for all brokers.
absl::StatusOr<client::ConfigResource> ResourceOf(const Options& options) {
  std::vector<client::ConfigResource> named;
  if (const auto name = options.Text("topic"))
    named.push_back({client::ResourceType::kTopic, *name});
  if (const auto name = options.Text("broker"))
    named.push_back({client::ResourceType::kBroker, *name});
  if (const auto name = options.Text("group"))
    named.push_back({client::ResourceType::kGroup, *name});
  if (named.size() > 1) {
    return ErrorWithHint("--topic, --broker and --group are mutually exclusive",
                         "Use one of --topic, --broker and --group, or none for all brokers.");
  }
  return named.empty() ? client::ConfigResource{client::ResourceType::kBroker} : named.front();
}

absl::StatusOr<int> ListConfigs(Session& session) {
  ASSIGN_OR_RETURN(const client::ConfigResource resource, ResourceOf(session.options()));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(std::vector<client::Config> settings,
                   client::DescribeConfigs(*client, resource));
  std::sort(settings.begin(), settings.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  const std::vector<std::string>& keys = session.words();
  Table table({"key", "value", "from"});
  for (const client::Config& setting : settings) {
    const bool is_wanted = keys.empty()
                               ? setting.config_source != kDefault || session.options().Has("all")
                               : std::ranges::contains(keys, setting.name);
    if (!is_wanted) continue;
    const std::string_view from = SourceName(setting.config_source);
    table.Add({setting.name,
               OrNull(setting.value),
               {from, setting.config_source == kDefault ? Colour::kFaint : Colour::kNone}});
  }
  session.Print(table, keys.empty() ? "No settings are overridden. --all shows the defaults."
                                    : "No such setting. --all lists all settings.");
  return 0;
}

absl::StatusOr<int> Change(Session& session,
                           absl::StatusOr<std::vector<client::ConfigChange>> changes) {
  RETURN_IF_ERROR(changes.status());
  ASSIGN_OR_RETURN(const client::ConfigResource resource, ResourceOf(session.options()));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  RETURN_IF_ERROR(client::AlterConfigs(*client, resource, *changes));
  const size_t count = session.words().size();
  session.Print(fmt::format("Changed {}.", Counted(count, "setting")), {{"changed", count}});
  return 0;
}

absl::StatusOr<int> Set(Session& session) {
  return Change(session, ParseChanges(session.words(), {}));
}
absl::StatusOr<int> Unset(Session& session) {
  return Change(session, ParseChanges({}, session.words()));
}

constexpr Option kConfigTopic{.name = "topic",
                              .help = "Settings of this topic.",
                              .type = Type::kText,
                              .value = "TOPIC",
                              .letter = 't'};
constexpr Option kConfigBroker{
    .name = "broker",
    .help = "Settings of this broker; default: those shared by all brokers.",
    .type = Type::kText,
    .value = "BROKER"};
constexpr Option kGroup{.name = "group",
                        .help = "Settings of this group.",
                        .type = Type::kText,
                        .value = "GROUP",
                        .letter = 'g'};
constexpr Option kConfigListOptions[] = {
    kConfigTopic,
    kConfigBroker,
    kGroup,
    {.name = "all", .help = "Include settings that have their default value."}};
constexpr Option kChangeOptions[] = {kConfigTopic, kConfigBroker, kGroup};

}  // namespace

std::span<const Action> ConfigActions() {
  static constexpr Action kActions[] = {
      {.name = "list",
       .words = "[KEY...]",
       .summary = "List the overridden settings, or the named ones.",
       .examples = "garam config list --topic orders\n"
                   "garam config list --topic orders --all\n"
                   "garam config list --broker 1 log.retention.hours",
       .options = kConfigListOptions,
       .run = ListConfigs},
      {.name = "set",
       .words = "KEY=VALUE...",
       .summary = "Change settings without a restart.",
       .examples = "garam config set --topic orders retention.ms=3600000\n"
                   "garam config set log.retention.ms=86400000",
       .options = kChangeOptions,
       .run = Set},
      {.name = "unset",
       .words = "KEY...",
       .summary = "Reset settings to their defaults.",
       .examples = "garam config unset --topic orders retention.ms",
       .options = kChangeOptions,
       .run = Unset},
  };
  return kActions;
}

}  // namespace garam::cli
