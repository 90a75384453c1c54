#include "tests/nemesis/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include "client/async/poller.h"
#include "common/status.h"

namespace garam::experiment {
namespace {

// By Call::Kind.
constexpr std::string_view kKinds[] = {"write", "write-once", "read", "end", "final"};
// By ShareEvent::Kind.
constexpr std::string_view kShareKinds[] = {"share-deliver", "share-accept", "share-release",
                                            "share-reject",  "share-letter", "share-drained"};

// These read the fields after the partition. They return false for a malformed line.
bool AddCall(std::string_view kind, std::istream& fields, std::vector<Call>& calls) {
  Call& call = calls.emplace_back();
  const auto* const known = std::ranges::find(kKinds, kind);
  call.kind = static_cast<Call::Kind>(known - std::begin(kKinds));
  fields >> call.client >> call.broker >> call.epoch >> call.start_ns >> call.end_ns >>
      call.error >> call.offset >> call.high;
  if (!fields || known == std::end(kKinds)) return false;
  for (Run run; fields >> run.offset >> run.epoch >> run.first >> run.count;) {
    call.runs.push_back(run);
  }
  return !call.is_write() || call.runs.size() == 1;
}

bool AddShareEvent(std::string_view kind, std::istream& fields, std::vector<ShareEvent>& events) {
  ShareEvent& event = events.emplace_back();
  const auto* const known = std::ranges::find(kShareKinds, kind);
  event.kind = static_cast<ShareEvent::Kind>(known - std::begin(kShareKinds));
  fields >> event.member >> event.broker >> event.session >> event.start_ns >> event.end_ns >>
      event.error >> event.first >> event.last >> event.lock_ns;
  return fields && known != std::end(kShareKinds);
}

}  // namespace

void Journal::Write(const std::string& line) {
  const std::lock_guard lock(mutex_);
  file_ << line << '\n';
}

void Journal::Add(std::string_view partition, const Call& call) {
  std::string line =
      fmt::format("{} {} {} {} {} {} {} {} {} {}", kKinds[static_cast<size_t>(call.kind)],
                  partition, call.client, call.broker, call.epoch, call.start_ns, call.end_ns,
                  call.error, call.offset, call.high);
  for (const Run& run : call.runs) {
    line += fmt::format(" {} {} {} {}", run.offset, run.epoch, run.first, run.count);
  }
  Write(line);
}

void Journal::Add(std::string_view partition, const ShareEvent& event) {
  Write(fmt::format("{} {} {} {} {} {} {} {} {} {} {}",
                    kShareKinds[static_cast<size_t>(event.kind)], partition, event.member,
                    event.broker, event.session, event.start_ns, event.end_ns, event.error,
                    event.first, event.last, event.lock_ns));
}

void Journal::AddFault(std::string_view text) {
  Write(fmt::format("fault {} {}", async::NowNs(), text));
}

absl::StatusOr<std::map<std::string, PartitionHistory>> LoadJournal(const std::string& path) {
  std::ifstream file(path);
  if (!file) return MakeError(Errc::kStorage, fmt::format("cannot read {}", path));
  std::map<std::string, PartitionHistory> histories;
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string kind;
    std::string partition;
    fields >> kind >> partition;
    if (kind == "fault") continue;
    PartitionHistory& history = histories[partition];
    const bool is_valid = kind.starts_with("share-")
                              ? AddShareEvent(kind, fields, history.share_events)
                              : AddCall(kind, fields, history.calls);
    if (!is_valid) {
      return MakeError(Errc::kInvalidRequest,
                       fmt::format("{}: cannot parse this line: {}", path, line));
    }
  }
  return histories;
}

}  // namespace garam::experiment
