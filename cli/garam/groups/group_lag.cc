#include "cli/garam/groups/group_lag.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ostream>

#include "cli/garam/groups/group_list.h"
#include "cli/garam/hints.h"
#include "client/admin/topic_offsets.h"

namespace garam::cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kLagPollInterval{2'000};

absl::Status AddLags(client::Client& client, const std::string& group,
                     std::vector<TopicLag>& lags) {
  ASSIGN_OR_RETURN(const auto description, client::DescribeGroup(client, group));
  ASSIGN_OR_RETURN(const auto progress, admin::ReadAvailableProgress(client, description));
  std::vector<TopicLag> topics = SumByTopic(group, progress);
  if (topics.empty()) {
    // The lag is unknown while members are waiting for their assignment.
    const bool is_done = description.members.empty();
    topics.push_back({.group = group, .lag = is_done ? std::optional(0) : std::nullopt});
  }
  lags.insert(lags.end(), topics.begin(), topics.end());
  return absl::OkStatus();
}

// Reads the lag of the groups named on the command line, or of all groups. Returns the exit code.
absl::StatusOr<int> ReadLags(Session& session, client::Client& client,
                             std::vector<TopicLag>& lags) {
  std::vector<std::string> groups = session.words();
  const bool are_all = groups.empty();
  if (are_all) {
    ASSIGN_OR_RETURN(const auto listings, CompleteGroupList(client, session.invocation().network));
    for (const auto& listing : listings) groups.push_back(listing.id);
  }
  return session.ForEach(groups, [&](const std::string& group) {
    const absl::Status status = AddLags(client, group, lags);
    // A group may have been deleted since it was listed.
    const bool is_gone = client::CodeOf(status) == kafka::ErrorCode::kGroupIdNotFound;
    return are_all && is_gone ? absl::OkStatus() : status;
  });
}

// Whether the total lag is known and at most `most`.
bool IsTotalLagAtMost(const std::vector<TopicLag>& lags, int64_t most) {
  int64_t sum = 0;
  for (const TopicLag& each : lags) {
    if (!each.lag) return false;
    sum += *each.lag;
  }
  return sum <= most;
}

// On a terminal, overwrites the previous table, `shown`.
void RedrawTable(Session& session, const Table& table, std::string& shown) {
  if (session.wants_json() || session.terminal().columns == 0) {
    session.Print(table, kNoGroups);
  } else {
    const auto lines = std::count(shown.begin(), shown.end(), '\n');
    shown = table.Text(session.terminal());
    if (lines > 0) session.invocation().out << fmt::format("\x1b[{}A\x1b[J", lines);
    session.invocation().out << shown;
  }
  session.invocation().out << std::flush;
}

}  // namespace

std::vector<TopicLag> SumByTopic(const std::string& group,
                                 const std::vector<client::GroupProgress>& progress) {
  std::map<std::string, TopicLag> topics;
  for (const client::GroupProgress& each : progress) {
    TopicLag& topic = topics[each.partition.topic];
    ++topic.partitions;
    const std::optional<int64_t> unread = each.Unread();
    topic.lag = topic.lag && unread ? std::optional(*topic.lag + *unread) : std::nullopt;
    topic.committed += each.committed ? 1 : 0;
    topic.read += each.committed ? each.committed->offset : 0;
    topic.written += each.end.ok() ? *each.end : 0;
  }
  std::vector<TopicLag> lags;
  for (auto& [name, topic] : topics) {
    topic.group = group;
    topic.topic = name;
    lags.push_back(std::move(topic));
  }
  return lags;
}

Table LagTable(const std::vector<TopicLag>& now, const std::vector<TopicLag>* before,
               milliseconds elapsed) {
  std::vector<std::string> columns = {"group", "topic", "partitions", "lag"};
  if (before != nullptr) columns.insert(columns.end(), {"read_per_s", "written_per_s"});
  std::map<std::pair<std::string_view, std::string_view>, const TopicLag*> earlier;
  if (before != nullptr) {
    for (const TopicLag& each : *before) earlier[{each.group, each.topic}] = &each;
  }
  Table table(columns);
  for (const TopicLag& each : now) {
    const auto topic = each.topic.empty() ? boost::json::value() : boost::json::value(each.topic);
    std::vector<Cell> row = {each.group, topic, each.partitions, OrNull(each.lag)};
    if (before != nullptr) {
      const TopicLag* const last = earlier[{each.group, each.topic}];
      // A partition's first commit would count its whole offset as newly read.
      const bool is_known = last != nullptr && last->partitions == each.partitions &&
                            last->committed == each.committed && elapsed.count() > 0;
      const auto add = [&](int64_t TopicLag::* count) {
        row.emplace_back(
            is_known ? boost::json::value((each.*count - *last.*count) * 1'000 / elapsed.count())
                     : boost::json::value());
      };
      add(&TopicLag::read);
      add(&TopicLag::written);
    }
    table.Add(std::move(row));
  }
  return table;
}

absl::StatusOr<int> ShowLag(Session& session) {
  const std::optional<int64_t> most = session.options().Number("until");
  if (most && *most < 0) {
    return ErrorWithHint(fmt::format("--until must not be negative: {}", *most),
                         "Use --until 0 to wait until all records are consumed.");
  }
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  client::Network& network = session.invocation().network;
  const bool watches = most || session.options().Has("watch");
  std::string shown;
  std::vector<TopicLag> before;
  client::Time previous_sampled_at{};
  while (true) {
    const client::Time sampled_at = network.Now();
    std::vector<TopicLag> now;
    ASSIGN_OR_RETURN(const int code, ReadLags(session, *client, now));
    if (code != 0) shown.clear();  // Do not overwrite the error message below the table.
    const auto elapsed = std::chrono::duration_cast<milliseconds>(sampled_at - previous_sampled_at);
    if (code == 0 || !now.empty()) {
      RedrawTable(session, LagTable(now, watches ? &before : nullptr, elapsed), shown);
    }
    const bool is_over = most ? IsTotalLagAtMost(now, *most) : !session.invocation().out;
    if (code != 0 || !watches || is_over) return code;
    before = std::move(now);
    previous_sampled_at = sampled_at;
    network.Pause(kLagPollInterval);
  }
}

}  // namespace garam::cli
