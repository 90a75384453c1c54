#include "tests/nemesis/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include "cli/experiment/poller.h"
#include "common/status.h"

namespace garam::experiment {
namespace {

// By Call::Kind.
constexpr std::string_view kKinds[] = {"write", "write-once", "read", "end", "final"};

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

void Journal::AddFault(std::string_view text) { Write(fmt::format("fault {} {}", NowNs(), text)); }

absl::StatusOr<std::map<std::string, std::vector<Call>>> LoadJournal(const std::string& path) {
  std::ifstream file(path);
  if (!file) return MakeError(Errc::kStorage, fmt::format("cannot read {}", path));
  std::map<std::string, std::vector<Call>> calls;
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string kind;
    std::string partition;
    fields >> kind;
    if (kind == "fault") continue;
    Call call;
    const auto* const known = std::find(std::begin(kKinds), std::end(kKinds), kind);
    call.kind = static_cast<Call::Kind>(known - std::begin(kKinds));
    fields >> partition >> call.client >> call.broker >> call.epoch >> call.start_ns >>
        call.end_ns >> call.error >> call.offset >> call.high;
    if (!fields || known == std::end(kKinds)) {
      return MakeError(Errc::kInvalidRequest,
                       fmt::format("{}: cannot parse this line: {}", path, line));
    }
    for (Run run; fields >> run.offset >> run.epoch >> run.first >> run.count;) {
      call.runs.push_back(run);
    }
    if (call.is_write() && call.runs.size() != 1) {
      return MakeError(Errc::kInvalidRequest,
                       fmt::format("{}: a write needs one batch: {}", path, line));
    }
    calls[partition].push_back(std::move(call));
  }
  return calls;
}

}  // namespace garam::experiment
