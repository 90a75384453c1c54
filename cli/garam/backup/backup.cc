// garam backup, garam restore and garam migrate.
#include "client/backup/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <chrono>
#include <ostream>

#include "cli/garam/backup/backup_security.h"
#include "cli/garam/backup/backup_store.h"
#include "cli/garam/commands.h"
#include "cli/garam/groups/group_reset.h"
#include "cli/garam/hints.h"
#include "cli/garam/session.h"
#include "cli/garam/settings.h"
#include "cli/shared/topic_filter.h"
#include "client/backup/acl_copy.h"
#include "client/backup/acl_plan.h"
#include "client/backup/migration.h"
#include "client/backup/plan.h"
#include "client/backup/restore.h"
#include "common/records/restore.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

// Twice the producers' default transaction.timeout.ms.
constexpr int64_t kDefaultTransactionWaitSeconds = 120;

int64_t WallTimeMs() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

std::string CopiedText(const backup::Progress& progress) {
  return fmt::format("{} ({:.1f} MiB)", Counted(static_cast<size_t>(progress.records), "record"),
                     static_cast<double>(progress.bytes) / (1 << 20));
}

// Returns bytes per second, or 0 without --rate.
absl::StatusOr<int64_t> ParseByteRate(const Options& options) {
  const std::optional<std::string> text = options.Text("rate");
  if (!text) return 0;
  std::string_view digits = *text;
  const size_t unit = digits.empty() ? digits.npos : std::string_view("KMG").find(digits.back());
  if (unit != digits.npos) digits.remove_suffix(1);
  int32_t number = 0;
  if (ParseNumber(digits, number) && number > 0) {
    return int64_t{number} << (unit == digits.npos ? 0 : 10 * (unit + 1));
  }
  return ErrorWithHint(fmt::format("invalid rate '{}'", *text),
                       "Use a number of bytes per second, such as 500K, 20M or 1G.");
}

absl::StatusOr<std::chrono::seconds> ParseSeconds(const Options& options, const char* name,
                                                  int64_t default_s) {
  const int64_t seconds = options.Number(name).value_or(default_s);
  if (seconds >= 0) return std::chrono::seconds(std::min<int64_t>(seconds, INT32_MAX));
  return ErrorWithHint(fmt::format("--{} is negative", name), "Use a number of seconds.");
}

absl::StatusOr<backup::Meter> MakeMeter(Session& session) {
  ASSIGN_OR_RETURN(const int64_t rate, ParseByteRate(session.options()));
  const auto show = [&session](const backup::Progress& progress) {
    session.ShowProgress(
        fmt::format("{} so far, {} to go", CopiedText(progress),
                    Counted(static_cast<size_t>(progress.offsets_left), "offset")));
  };
  const auto warn = [&session](const std::string& text) {
    session.EndProgress();
    const Terminal& terminal = session.environment().err;
    session.invocation().err << terminal.Paint("warning:", Colour::kWarning) << " "
                             << terminal.Escape(text) << std::endl;
  };
  return backup::Meter(session.invocation().network, rate, {show, warn});
}

// A replaced topic of a backup matches only its exact name.
absl::StatusOr<backup::TopicMatcher> MakeMatcher(const Options& options) {
  const std::vector<std::string> patterns = options.Texts("topic");
  std::vector<TopicFilter> filters;
  for (const std::string& pattern : patterns) {
    const absl::StatusOr<TopicFilter> filter = TopicFilter::CompilePattern(pattern);
    if (!filter.ok()) {
      return WithHint(filter.status(), "--topic takes a regular expression, such as 'orders.*'.");
    }
    filters.push_back(*filter);
  }
  return backup::TopicMatcher([patterns, filters](const std::string& name) {
    if (backup::IsReplaced(name)) return std::ranges::contains(patterns, name);
    return filters.empty() ||
           std::ranges::any_of(filters, [&](const auto& filter) { return filter.Matches(name); });
  });
}

// `verb` is capitalized, and in the past tense.
void PrintCopied(Session& session, std::string_view verb, const std::vector<backup::Topic>& topics,
                 const backup::Progress& progress, const SecurityReport& security) {
  session.EndProgress();
  const size_t groups = backup::GroupsOf(topics).size();
  boost::json::object json{{"topics", topics.size()},
                           {"groups", groups},
                           {"records", progress.records},
                           {"bytes", progress.bytes}};
  for (const auto& field : security.json) json[field.key()] = field.value();
  session.Print(fmt::format("{} {} and the offsets of {}. This run copied {}.{}", verb,
                            Counted(topics.size(), "topic"), Counted(groups, "group"),
                            CopiedText(progress), security.text),
                json);
}

// For --only-acls. Returns the exit code.
int PrintAddedAcls(Session& session, const SecurityReport& security) {
  session.Print(security.text.substr(1), security.json);
  return security.has_skipped_acls ? 1 : 0;
}

SecurityReport SavedSecurityReport(size_t acls, size_t users) {
  if (acls + users == 0) return {};
  return {fmt::format(" The backup has {} and the names of {}.", Counted(acls, "ACL"),
                      Counted(users, "user")),
          {{"acls", acls}, {"users", users}}};
}

absl::StatusOr<int> VerifyBackup(Session& session, backup::Meter& meter) {
  if (session.options().Has("topic")) {
    return ErrorWithHint("--verify checks the whole backup", "Remove --topic.");
  }
  ASSIGN_OR_RETURN(const backup::Location location, OpenLocation(session.words().front()));
  ASSIGN_OR_RETURN(const backup::Manifest manifest, backup::Verify(location, meter));
  session.EndProgress();
  Table table({"topic", "partitions", "records", "groups", "saved"});
  bool has_saved_topic = false;
  for (const backup::Topic& topic : manifest.topics) {
    int64_t records = 0;
    for (const backup::Partition& partition : topic.partitions) records += partition.records;
    const std::string saved = SavedTimeText(topic.saved_ms);
    table.Add({topic.name, topic.partitions.size(), records, backup::GroupsOf({topic}).size(),
               OrNull(topic.saved_ms > 0 ? std::optional(saved) : std::nullopt)});
    if (topic.saved_ms > 0) {
      has_saved_topic = true;
    } else {
      meter.Warn(fmt::format("the first backup of topic {} has not finished", topic.name));
    }
  }
  session.Print(table);
  if (!has_saved_topic) {
    return ErrorWithHint(
        fmt::format("{} is intact, but has no completely saved topic", location.name),
        "Run `garam backup` again; it continues where it stopped.");
  }
  if (!session.wants_json()) {
    session.invocation().out
        << "The backup is intact: " << CopiedText(meter.progress()) << "."
        << SavedSecurityReport(manifest.acls.size(), manifest.users.size()).text << "\n";
  }
  return 0;
}

absl::StatusOr<int> RunBackup(Session& session) {
  ASSIGN_OR_RETURN(backup::Meter meter, MakeMeter(session));
  if (session.options().Has("verify")) return VerifyBackup(session, meter);
  ASSIGN_OR_RETURN(const backup::TopicMatcher matches, MakeMatcher(session.options()));
  ASSIGN_OR_RETURN(const backup::Location location, OpenLocation(session.words().front()));
  backup::BackupOptions wanted{location, matches, WallTimeMs()};
  ASSIGN_OR_RETURN(wanted.transaction_wait, ParseSeconds(session.options(), "transaction-wait",
                                                         kDefaultTransactionWaitSeconds));
  if (session.options().Has("allow-stale")) wanted.freshness = backup::Freshness::kMayBeStale;
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const backup::Saved saved,
                   backup::Backup(*client, session.invocation().network, wanted, meter));
  if (saved.topics.empty() && session.options().Has("topic")) {
    return ErrorWithHint("the cluster has no matching topic",
                         "`garam topic list` lists the topics.");
  }
  PrintCopied(session, "Saved", saved.topics, meter.progress(),
              SavedSecurityReport(saved.acls, saved.users));
  return 0;
}

absl::StatusOr<std::optional<int64_t>> ParseUntil(const Options& options) {
  const std::optional<std::string> text = options.Text("until");
  if (!text) return std::optional<int64_t>();
  const absl::StatusOr<admin::OffsetReset> target = ParseTarget(*text);
  if (target.ok() && target->to == admin::OffsetReset::To::kTime)
    return std::optional(target->number);
  return ErrorWithHint(fmt::format("invalid time '{}'", *text),
                       "Use a time like 2030-01-31T12:00 (UTC) or 2030-01-31T12:00:05+09:00.");
}

absl::StatusOr<std::map<std::string, std::string>> ParseRenames(const Options& options) {
  std::map<std::string, std::string> renames;
  for (const std::string& text : options.Texts("rename")) {
    const size_t equals = text.find('=');
    if (equals == text.npos || equals == 0 || equals + 1 == text.size() ||
        !renames.emplace(text.substr(0, equals), text.substr(equals + 1)).second) {
      return ErrorWithHint(fmt::format("invalid --rename '{}'", text),
                           "Use OLD=NEW, once for each topic.");
    }
  }
  return renames;
}

absl::StatusOr<std::unique_ptr<backup::Destination>> MakeDestination(Session& session,
                                                                     backup::Meter& meter) {
  const Options& options = session.options();
  backup::DestinationOptions wanted{.now_ms = WallTimeMs()};
  ASSIGN_OR_RETURN(const auto changes, ParseChanges(options.Texts("config"), {}));
  for (const auto& [key, value] : changes) wanted.overrides[key] = *value;
  if (wanted.overrides.contains(kRestoreIdConfig)) {
    return ErrorWithHint(fmt::format("the command sets {} itself", kRestoreIdConfig),
                         "Remove it from --config.");
  }
  if (const std::optional<int64_t> replicas = options.Number("replicas")) {
    wanted.replicas = static_cast<int32_t>(std::clamp<int64_t>(*replicas, 0, INT16_MAX));
  }
  ASSIGN_OR_RETURN(wanted.until_ms, ParseUntil(options));
  wanted.selection = fmt::format("{}\n\n{}", fmt::join(options.Texts("topic"), "\n"),
                                 fmt::join(options.Texts("rename"), "\n"));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  return std::make_unique<backup::Destination>(*client, session.invocation().network, meter,
                                               std::move(wanted));
}

// `tiered` is null if the source is a backup.
absl::StatusOr<int> RestoreFrom(Session& session, const backup::RestoreSource& source,
                                const backup::StoredCluster* tiered,
                                const backup::RestoreOptions& wanted,
                                backup::Destination& destination, backup::Meter& meter) {
  const bool is_only_acls = session.options().Has("only-acls");
  ASSIGN_OR_RETURN(const auto saved, backup::ReadRestoredSecurity(source, wanted, meter));
  std::vector<backup::Topic> topics;
  if (!is_only_acls) {
    ASSIGN_OR_RETURN(topics, backup::Restore(source, wanted, destination, meter));
  } else if (saved.acls.empty()) {
    return ErrorWithHint(fmt::format("{} has no ACLs to add", source.name),
                         "A backup has ACLs only if its source has an authorizer, and its user "
                         "may describe the cluster.");
  }
  // The ACLs come last, so that a restore that finds an existing topic grants nothing on it.
  ASSIGN_OR_RETURN(SecurityReport report, CopySecurity(session, saved.acls, saved.users, meter));
  int code = 0;
  if (is_only_acls) {
    code = PrintAddedAcls(session, report);
  } else {
    if (tiered != nullptr) {
      for (const auto& field : ReportMissing(*tiered, WallTimeMs(), meter)) {
        report.json[field.key()] = field.value();
      }
      code = report.has_skipped_acls ? 1 : 0;
    }
    PrintCopied(session, "Restored", topics, meter.progress(), report);
  }
  if (tiered != nullptr) RETURN_IF_ERROR(CheckAllRestored(*tiered, wanted));
  return code;
}

absl::StatusOr<int> RunRestore(Session& session) {
  const Options& options = session.options();
  ASSIGN_OR_RETURN(backup::Meter meter, MakeMeter(session));
  ASSIGN_OR_RETURN(const backup::TopicMatcher matches, MakeMatcher(options));
  ASSIGN_OR_RETURN(const auto renames, ParseRenames(options));
  ASSIGN_OR_RETURN(const auto destination, MakeDestination(session, meter));
  const backup::RestoreOptions wanted{.matches = matches,
                                      .is_selective = options.Has("topic"),
                                      .renames = renames,
                                      .with_groups = !options.Has("no-groups"),
                                      .allows_incomplete = options.Has("allow-incomplete")};
  ASSIGN_OR_RETURN(const backup::Location location, OpenLocation(session.words().front()));
  ASSIGN_OR_RETURN(const auto tiered, OpenIfTiered(session, location, wanted, meter));
  if (tiered) return RestoreFrom(session, tiered->source, &*tiered, wanted, *destination, meter);
  ASSIGN_OR_RETURN(const backup::RestoreSource source, backup::OpenBackup(location));
  return RestoreFrom(session, source, nullptr, wanted, *destination, meter);
}

std::vector<client::User> SourceUsers(client::Client& source, backup::Meter& meter) {
  return backup::ReadSourceUsers(source, meter).value_or(std::vector<client::User>());
}

absl::StatusOr<SecurityReport> MigrateSecurity(Session& session, client::Client& source,
                                               const std::vector<backup::Topic>& topics,
                                               backup::Meter& meter) {
  backup::AclScope scope{.groups = backup::GroupsOf(topics),
                         .is_selective = session.options().Has("topic")};
  for (const backup::Topic& topic : topics) scope.topics.emplace(topic.name, topic.name);
  // A cut-over can take long, and the source's broker may have been cut off in the meantime.
  ASSIGN_OR_RETURN(const std::optional<std::vector<Acl>> acls,
                   session.options().Has("acls") ? backup::ReadCurrentSourceAcls(source, meter)
                                                 : backup::ReadSourceAcls(source, meter));
  const std::vector<Acl> planned = backup::PlanAcls(acls.value_or(std::vector<Acl>()), scope);
  ASSIGN_OR_RETURN(SecurityReport report,
                   CopySecurity(session, planned, SourceUsers(source, meter), meter));
  if (!acls && WantsAcls(session.options())) {
    meter.Warn(
        "the source has given no ACLs, because it has no authorizer, or has denied or "
        "failed the request");
    report.has_skipped_acls = true;
  }
  return report;
}

absl::StatusOr<int> MigrateOnlyAcls(Session& session, client::Client& source,
                                    const backup::TopicMatcher& matches, backup::Meter& meter) {
  ASSIGN_OR_RETURN(const auto topics, backup::Source(source, matches, meter).DescribeWithGroups());
  ASSIGN_OR_RETURN(const SecurityReport security, MigrateSecurity(session, source, topics, meter));
  return PrintAddedAcls(session, security);
}

absl::StatusOr<int> FollowSource(Session& session, backup::Migration& migration,
                                 const backup::Meter& meter) {
  RETURN_IF_ERROR(migration.Follow([&] {
    session.EndProgress();
    session.Print(fmt::format("Copied {}. Following the source until the cut-over.",
                              CopiedText(meter.progress())),
                  {{"state", "following"}, {"records", meter.progress().records}});
    session.invocation().out.flush();
  }));
  session.EndProgress();
  session.Print("The cut-over has opened all topics.",
                {{"state", "finished"}, {"records", meter.progress().records}});
  return 0;
}

absl::StatusOr<int> RunMigrate(Session& session) {
  constexpr int64_t kDefaultQuietSeconds = 5;
  const Options& options = session.options();
  if (options.Text("from").value_or("").empty()) {
    return ErrorWithHint("--from is missing", "Name a broker of the source: --from HOST:PORT.");
  }
  for (const char* name :
       {"force", "quiet-period", "transaction-wait", "no-groups", "no-key-check", "acls"}) {
    if (!options.Has(name) || options.Has("cut-over")) continue;
    return ErrorWithHint(fmt::format("--{} applies only to a cut-over", name), "Add --cut-over.");
  }
  if (options.Has("only-acls") && options.Has("cut-over")) {
    return ErrorWithHint("--only-acls does not cut over", "Remove --cut-over, or use --acls.");
  }
  backup::CutOverOptions cut_over{.is_forced = options.Has("force"),
                                  .with_groups = !options.Has("no-groups"),
                                  .checks_keys = !options.Has("no-key-check")};
  ASSIGN_OR_RETURN(cut_over.quiet_period,
                   ParseSeconds(options, "quiet-period", kDefaultQuietSeconds));
  ASSIGN_OR_RETURN(cut_over.transaction_wait,
                   ParseSeconds(options, "transaction-wait", kDefaultTransactionWaitSeconds));
  ASSIGN_OR_RETURN(backup::Meter meter, MakeMeter(session));
  ASSIGN_OR_RETURN(const backup::TopicMatcher matches, MakeMatcher(options));
  ASSIGN_OR_RETURN(const auto source, ConnectToSource(session));
  if (options.Has("only-acls")) return MigrateOnlyAcls(session, *source, matches, meter);
  ASSIGN_OR_RETURN(const auto destination, MakeDestination(session, meter));
  backup::Migration migration(*source, session.invocation().network, matches, *destination, meter);
  if (!options.Has("cut-over")) {
    // The applications need their passwords as soon as the cut-over has ended.
    ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
    WarnOfMissingPasswords(*client, SourceUsers(*source, meter), meter);
    return FollowSource(session, migration, meter);
  }
  ASSIGN_OR_RETURN(const auto topics, migration.CutOver(cut_over));
  ASSIGN_OR_RETURN(const SecurityReport security, MigrateSecurity(session, *source, topics, meter));
  PrintCopied(session, "Migrated", topics, meter.progress(), security);
  return 0;
}

constexpr Option kCopyTopicOption = {
    .name = "topic",
    .help = "Only the topics whose whole name matches this regular expression; repeatable.",
    .type = Option::Type::kText,
    .value = "TOPIC",
    .is_repeatable = true,
    .letter = 't'};
constexpr Option kCopyRateOption = {.name = "rate",
                                    .help = "The maximum bytes per second, such as 500K or 20M.",
                                    .type = Option::Type::kText,
                                    .value = "BYTES"};
constexpr Option kCopyConfigOption = {
    .name = "config",
    .help = "A topic setting that replaces the source's, in all topics; repeatable.",
    .type = Option::Type::kText,
    .value = "KEY=VALUE",
    .is_repeatable = true,
    .letter = 'c'};
constexpr Option kCopyReplicasOption = {
    .name = "replicas",
    .help = "The replication factor; default: the source's, or the number of brokers if lower.",
    .type = Option::Type::kInteger,
    .value = "COUNT",
    .letter = 'r'};
constexpr Option kCopyNoGroupsOption = {
    .name = "no-groups",
    .help = "Do not set the offsets of groups, nor the configurations of share groups."};
constexpr Option kCopyTransactionWaitOption = {
    .name = "transaction-wait",
    .help = "How long to wait for a transaction that hides committed records; default: 120.",
    .type = Option::Type::kInteger,
    .value = "SECONDS"};
constexpr Option kCopyAclsOption = {.name = "acls", .help = "Also add the source's ACLs."};
constexpr Option kCopyOnlyAclsOption = {.name = "only-acls",
                                        .help = "Add the source's ACLs, and copy nothing else."};

constexpr Option kBackupOptions[] = {
    kCopyTopicOption,
    kCopyRateOption,
    kCopyTransactionWaitOption,
    {.name = "allow-stale",
     .help = "Save what a cluster without a majority still has, to a new DIR."},
    {.name = "verify", .help = "Check the backup in DIR and list its topics; needs no cluster."},
};
constexpr Option kRestoreOptions[] = {
    kCopyTopicOption,
    {.name = "rename",
     .help = "Restore a topic under another name; repeatable.",
     .type = Option::Type::kText,
     .value = "OLD=NEW",
     .is_repeatable = true},
    {.name = "until",
     .help = "End each partition before its first record with a later timestamp.",
     .type = Option::Type::kText,
     .value = "TIME"},
    kCopyConfigOption,
    kCopyReplicasOption,
    kCopyNoGroupsOption,
    kCopyAclsOption,
    kCopyOnlyAclsOption,
    {.name = "allow-incomplete",
     .help =
         "Also restore topics whose first backup did not finish, or whose objects are missing."},
    kCopyRateOption,
};
constexpr Option kMigrateOptions[] = {
    {.name = "from",
     .help = "Bootstrap brokers of the source cluster; required.",
     .type = Option::Type::kText,
     .value = "HOST:PORT,..."},
    {.name = "from-config",
     .help = "Client properties for the source, such as its TLS and SASL settings.",
     .type = Option::Type::kText,
     .value = "FILE"},
    kCopyTopicOption,
    kCopyConfigOption,
    kCopyReplicasOption,
    kCopyRateOption,
    {.name = "cut-over",
     .help = "Copy the last records and the groups' offsets, and open the topics to producers."},
    {.name = "quiet-period",
     .help = "How long the source must be idle for a cut-over; default: 5.",
     .type = Option::Type::kInteger,
     .value = "SECONDS"},
    {.name = "force", .help = "Cut over even if producers or consumers still use the source."},
    {.name = "no-key-check",
     .help = "Cut over without reading compacted topics again to find missed deletions."},
    kCopyTransactionWaitOption,
    kCopyNoGroupsOption,
    kCopyAclsOption,
    kCopyOnlyAclsOption,
};

}  // namespace

std::span<const Action> BackupActions() {
  static constexpr Action kActions[] = {
      {"", "DIR", "Save topics and the offsets of their groups from a Garam or Kafka cluster.",
       "garam backup /backups/main\n"
       "garam backup /backups/orders --topic 'orders.*' --rate 20M\n"
       "garam backup s3://bucket/backups/main\n"
       "garam backup --verify /backups/main",
       kBackupOptions, RunBackup,
       "A later run with the same DIR adds only the new records, also after an interruption.\n"
       "DIR can be s3://BUCKET/PREFIX; the AWS variables or files then give the endpoint and "
       "keys."},
  };
  return kActions;
}

std::span<const Action> RestoreActions() {
  static constexpr Action kActions[] = {
      {"", "DIR", "Restore a backup or a tiered cluster as new topics, with the same offsets.",
       "garam restore /backups/main\n"
       "garam restore s3://bucket/prefix --acls\n"
       "garam restore /backups/main -t orders --rename orders=orders-old --until 2030-01-31T12:00",
       kRestoreOptions, RunRestore,
       "The topics reject producers until the restore has finished. After an interruption, run\n"
       "the same command again. DIR is a backup, or the object store of a cluster with tiered\n"
       "storage. For s3://BUCKET/PREFIX, the AWS variables or files give the endpoint and keys."},
  };
  return kActions;
}

std::span<const Action> MigrateActions() {
  static constexpr Action kActions[] = {
      {"", "", "Copy topics from a Kafka or Garam cluster, with the same offsets.",
       "garam migrate --from kafka1:9092\n"
       "garam migrate --from kafka1:9092 --cut-over\n"
       "garam migrate --from kafka1:9093 --from-config kafka.properties --cut-over --acls",
       kMigrateOptions, RunMigrate,
       "Without --cut-over, the command keeps copying new records. To cut over, stop the source's\n"
       "producers and consumers, and run the same command with --cut-over."},
  };
  return kActions;
}

}  // namespace garam::cli
