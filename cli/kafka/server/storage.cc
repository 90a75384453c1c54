// kafka-storage: assigns a broker's data directory to a cluster.
//
// Garam's brokers can form a cluster without this command. If it has written a meta.properties,
// they take the cluster ID from that file, as Kafka's brokers do.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ostream>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "cli/shared/whole_file.h"
#include "client/core/settings.h"
#include "common/random.h"
#include "common/status.h"
#include "common/text/config_providers.h"
#include "common/text/log_dirs.h"
#include "common/text/properties.h"
#include "common/text/text_file.h"
#include "common/uuid.h"
#include "security/sasl/scram_users.h"

namespace garam::cli {
namespace {

namespace fs = std::filesystem;
using Type = Option::Type;
using Values = client::Properties;

constexpr char kMetaProperties[] = "meta.properties";
constexpr char kIdentity[] = "node.identity";  // The broker writes this file.
constexpr std::string_view kMetadataVersion = "4.4-IV2";

constexpr Option kStorageConfig{.name = "config",
                                .help = "The server.properties of the broker.",
                                .type = Type::kText,
                                .is_required = true,
                                .letter = 'c'};
constexpr Option kInfo[] = {kStorageConfig};
constexpr Option kFormat[] = {
    {.name = "cluster-id",
     .help = "The cluster ID. random-uuid generates one.",
     .type = Type::kText,
     .is_required = true,
     .letter = 't'},
    kStorageConfig,
    {.name = "add-scram",
     .help = "A SCRAM user that the new cluster begins with, for example "
             "'SCRAM-SHA-256=[name=alice,password=secret]'. Repeatable.",
     .type = Type::kText,
     .is_repeatable = true,
     .letter = 'S'},
    {.name = "ignore-formatted",
     .help = "Do not fail if the directory is already formatted.",
     .letter = 'g'},
    {.name = "standalone",
     .help = "Form a new cluster with this broker as its only controller.",
     .letter = 's'},
    {.name = "initial-controllers",
     .help = "The controllers that form the cluster, as id@host:port:directory-id,...",
     .type = Type::kText,
     .letter = 'I'},
    {.name = "no-initial-controllers", .help = "Join an existing cluster.", .letter = 'N'},
};
constexpr Option kStorageMapping[] = {
    {.name = "release-version",
     .help = "The release, for example 4.0. The default is the latest.",
     .type = Type::kText,
     .letter = 'r'},
};
constexpr Option kStorageDependencies[] = {
    {.name = "feature",
     .help = "A feature and a level, for example group.version=1.",
     .type = Type::kText,
     .is_repeatable = true,
     .is_required = true,
     .letter = 'f'},
};
constexpr Subcommand kStorageSubcommands[] = {
    {"info", "Show the cluster ID and node ID of the data directory.", kInfo},
    {"format", "Write the cluster ID to the data directory.", kFormat},
    {"version-mapping", "Show the features of a release.", kStorageMapping},
    {"feature-dependencies", "Show the dependencies of features.", kStorageDependencies},
    {"random-uuid", "Print a random UUID, for use as a cluster ID."},
};
constexpr SubcommandSyntax kStorageSyntax{.program = "kafka-storage",
                                          .summary = "The Kafka storage tool.",
                                          .options = {},
                                          .subcommands = kStorageSubcommands,
                                          .needs_address = false};

// An id that starts with '-' would look like a flag on a command line.
std::string NewId() {
  SystemRandom random;
  std::string id;
  do {
    id = Uuid::Generate(random).ToString();
  } while (id.front() == '-');
  return id;
}

// A path keeps its bytes, as it does in the broker.
absl::StatusOr<Values> Read(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string bytes, ReadFileBytes(file));
  const absl::StatusOr<std::vector<Property>> properties = ParseProperties(bytes);
  if (!properties.ok()) return ErrorAt(file + " ", properties.status());
  Values values;
  for (const Property& each : *properties)
    values[each.key] = std::string(absl::StripAsciiWhitespace(each.value));
  return values;
}

// Returns only the keys that this command uses, because the broker's secrets may not exist yet.
absl::StatusOr<Values> ReadBrokerKeys(const std::string& file) {
  constexpr std::string_view kUsed[] = {"broker.id",
                                        "controller.quorum.bootstrap.servers",
                                        "controller.quorum.voters",
                                        "log.dir",
                                        "log.dirs",
                                        "node.id",
                                        "process.roles",
                                        "zookeeper.connect"};
  ASSIGN_OR_RETURN(Values values, Read(file));
  std::erase_if(values, [&](const auto& entry) {
    return !IsConfigProviderKey(entry.first) &&
           !std::ranges::contains(kUsed, std::string_view(entry.first));
  });
  return client::ResolveReferences(std::move(values));
}

std::string NodeIdIn(const Values& config) {
  return client::TextProperty(config, "node.id", client::TextProperty(config, "broker.id", "1"));
}

bool HasDataWithoutIdentity(const fs::path& directory) {
  std::error_code unreadable;  // garamd reports it.
  return fs::exists(directory / kMetadataLogDirectory / kMetadataLogFile, unreadable) &&
         !fs::exists(directory / kIdentity, unreadable);
}

absl::StatusOr<LogDirContent> InspectLogDir(const std::string& directory, const std::string& node) {
  if (HasDataWithoutIdentity(directory)) return LogDirContent::kOtherData;
  std::error_code unreadable;  // garamd reports it.
  if (fs::exists(directory + "/" + kIdentity, unreadable)) {
    ASSIGN_OR_RETURN(const Values identity, Read(directory + "/" + kIdentity));
    if (NodeIdIn(identity) != node) return LogDirContent::kOtherData;
    if (identity.contains("cluster.id")) return LogDirContent::kOwnData;
  }
  return fs::exists(directory + "/" + kMetaProperties, unreadable) ? LogDirContent::kFormatted
                                                                   : LogDirContent::kNothing;
}

absl::StatusOr<std::string> DataDirectoryOf(const Values& config, const std::string& file) {
  for (const char* key : {"log.dirs", "log.dir"}) {
    const auto given = config.find(key);
    if (given == config.end()) continue;
    const std::vector<std::string> directories = DistinctLogDirs(given->second);
    if (directories.empty()) continue;
    return ChooseLogDir(directories, [&config](const std::string& directory) {
      return InspectLogDir(directory, NodeIdIn(config));
    });
  }
  return absl::InvalidArgumentError(
      fmt::format("{} sets no data directory: add log.dirs=DIRECTORY", file));
}

// The file that holds a directory's cluster ID and node ID, and its contents. `file` is empty if
// the directory is not formatted.
struct DirectoryMetadata {
  std::string file;
  Values values;
};
absl::StatusOr<DirectoryMetadata> ReadDirectoryMetadata(const std::string& directory) {
  for (const char* name : {kIdentity, kMetaProperties}) {
    const std::string file = directory + "/" + name;
    if (!fs::exists(file)) continue;
    ASSIGN_OR_RETURN(Values values, Read(file));
    // node.identity has no cluster ID until the broker has formed or joined a cluster.
    if (values.contains("cluster.id")) return DirectoryMetadata{file, std::move(values)};
  }
  return DirectoryMetadata{};
}

absl::StatusOr<int> Info(const std::string& directory, std::ostream& out) {
  if (!fs::is_directory(directory)) {
    out << fmt::format("Found problem:\n  {} {}\n\n", directory,
                       fs::exists(directory) ? "is not a directory" : "does not exist");
    return 1;
  }
  out << fmt::format("Found log directory:\n  {}\n\n", directory);
  if (HasDataWithoutIdentity(directory)) return MissingIdentityError(directory);
  ASSIGN_OR_RETURN(const DirectoryMetadata found, ReadDirectoryMetadata(directory));
  if (found.file.empty()) {
    out << fmt::format("Found problem:\n  {} is not formatted.\n\n", directory);
    return 1;
  }
  std::string text;
  for (const char* key : {"cluster.id", "directory.id", "node.id", "version"}) {
    const auto value = found.values.find(key);
    if (value == found.values.end()) continue;
    text += fmt::format("{}{}={}", text.empty() ? "" : ", ", key, value->second);
  }
  out << fmt::format("Found metadata: {{{}}}\n\n", text);
  return 0;
}

bool IsInitialController(const std::string& item) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(item, '@');
  uint32_t node = 0;
  return absl::SimpleAtoi(parts.first, &node) && absl::StrContains(parts.second, ':') &&
         std::ranges::all_of(item, absl::ascii_isgraph);
}

// The value of the broker's key garam.initial.controllers; empty if no option sets it.
absl::StatusOr<std::string> InitialControllersOf(const Values& config, const Options& options) {
  const int given = int{options.Has("standalone")} + int{options.Has("initial-controllers")} +
                    int{options.Has("no-initial-controllers")};
  if (given > 1) {
    return absl::InvalidArgumentError(
        "Give only one of --standalone, --initial-controllers and --no-initial-controllers.");
  }
  const auto voters = config.find("controller.quorum.voters");
  const bool has_voters = voters != config.end() && !voters->second.empty();
  if (has_voters && (options.Has("standalone") || options.Has("initial-controllers"))) {
    return absl::InvalidArgumentError(
        "You cannot specify controller.quorum.voters and format the node with "
        "--initial-controllers or --standalone. If you want to use dynamic quorum, please remove "
        "controller.quorum.voters and specify controller.quorum.bootstrap.servers instead.");
  }
  if (options.Has("standalone")) return "standalone";
  if (options.Has("no-initial-controllers")) return "none";
  if (const std::optional<std::string> list = options.Text("initial-controllers")) {
    const std::vector<std::string> items = absl::StrSplit(*list, ',');
    if (std::ranges::all_of(items, IsInitialController)) return *list;
    return absl::InvalidArgumentError(
        "--initial-controllers takes a comma-separated list of id@host:port:directory-id.");
  }
  const auto roles = config.find("process.roles");
  if (has_voters || (roles != config.end() && roles->second == "broker")) return "";
  if (config.contains("zookeeper.connect") &&
      !config.contains("controller.quorum.bootstrap.servers"))
    return "";
  return absl::InvalidArgumentError(
      "Because controller.quorum.voters is not set on this controller, you must specify one of the "
      "following: --standalone, --initial-controllers, or --no-initial-controllers.");
}

absl::Status Write(const std::string& directory, const std::string& cluster, const Values& config,
                   const std::string& initial_controllers) {
  std::error_code error;
  fs::create_directories(directory, error);
  const std::string node = NodeIdIn(config);
  std::ofstream file(directory + "/" + kMetaProperties);
  file << fmt::format("cluster.id={}\ndirectory.id={}\nnode.id={}\nversion=1\n", cluster, NewId(),
                      node);
  if (!initial_controllers.empty()) {
    file << "garam.initial.controllers=" << initial_controllers << "\n";
  }
  file.close();
  if (file) return absl::OkStatus();
  return absl::InvalidArgumentError(fmt::format(
      "Error while writing meta.properties file {}: {}", directory,
      error ? error.message() : std::string("check the free space and the permissions")));
}

// The broker reads this file when it forms a cluster.
absl::Status WriteScramUsers(const std::string& directory,
                             const std::vector<sasl::ScramUser>& users) {
  const std::string file = directory + "/" + sasl::kScramUsersFileName;
  std::error_code ignored;    // The next write reports the cause.
  fs::remove(file, ignored);  // An interrupted run may have left other users.
  if (users.empty()) return absl::OkStatus();
  fs::create_directories(directory, ignored);
  return CreateWholeFile(file, sasl::EncodeScramUsers(users), FileReaders::kOwner);
}

absl::StatusOr<int> Format(const Options& options, const Values& config,
                           const std::string& directory, std::ostream& out) {
  const std::string cluster = *options.Text("cluster-id");
  ASSIGN_OR_RETURN(const std::string initial_controllers, InitialControllersOf(config, options));
  ASSIGN_OR_RETURN(const DirectoryMetadata found, ReadDirectoryMetadata(directory));
  std::vector<sasl::ScramUser> users;
  for (const std::string& argument : options.Texts("add-scram")) {
    ASSIGN_OR_RETURN(users.emplace_back(), sasl::ParseAddScram(argument));
  }
  if (found.file.empty()) {
    if (HasDataWithoutIdentity(directory)) return MissingIdentityError(directory);
    // The users come first, because meta.properties marks the directory as formatted.
    RETURN_IF_ERROR(WriteScramUsers(directory, users));
    RETURN_IF_ERROR(Write(directory, cluster, config, initial_controllers));
    out << fmt::format("Formatting {} {} with metadata.version {}.\n",
                       options.Has("standalone") || options.Has("initial-controllers")
                           ? "dynamic metadata voter directory"
                           : "metadata directory",
                       directory, kMetadataVersion);
    return 0;
  }
  if (!options.Has("ignore-formatted")) {
    return absl::InvalidArgumentError(
        fmt::format("Log directory {} is already formatted. Use --ignore-formatted to ignore this "
                    "directory and format the others.",
                    directory));
  }
  if (found.values.at("cluster.id") != cluster) {
    return absl::InvalidArgumentError(
        fmt::format("Invalid cluster.id in: {}. Expected {}, but read {}", found.file, cluster,
                    found.values.at("cluster.id")));
  }
  out << "All of the log directories are already formatted.\n";
  return 0;
}

// Delegates version-mapping and feature-dependencies to kafka-features.
int DelegateToFeatures(Invocation& invocation, const Options& options) {
  invocation.arguments = {options.words()[0]};
  for (const std::string_view name : {"release-version", "feature"}) {
    for (const std::string& value : options.Texts(name)) {
      invocation.arguments.push_back(fmt::format("--{}={}", name, value));
    }
  }
  return RunKafkaFeatures(invocation);
}

}  // namespace

int RunKafkaStorage(Invocation& invocation) {
  return RunWithSubcommands(
      invocation, kStorageSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        if (options.words()[0] == "random-uuid") {
          invocation.out << NewId() << "\n";
          return 0;
        }
        if (!options.Has("config")) return DelegateToFeatures(invocation, options);
        const std::string file = *options.Text("config");
        ASSIGN_OR_RETURN(const Values config, ReadBrokerKeys(file));
        ASSIGN_OR_RETURN(const std::string directory, DataDirectoryOf(config, file));
        if (options.words()[0] == "info") return Info(directory, invocation.out);
        return Format(options, config, directory, invocation.out);
      });
}

}  // namespace garam::cli
