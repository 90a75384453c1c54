// Shows that the simulator notices each of the bugs of common/mutation.h: runs seeds until one
// fails with the bug and not without it, and says which and how.
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <map>
#include <new>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/text/arguments.h"
#include "tests/sim/options.h"
#include "tests/sim/simulation.h"

namespace garam::sim {
namespace {

struct Row {
  Mutation mutation;
  std::string_view name;
  uint64_t budget = 500;          // Seeds.
  std::string_view profile = "";  // Where it shows.
  uint64_t pinned = 0;            // A seed that has shown it, tried first: for the rare ones.
};

const std::vector<Row> kRows = {
    {Mutation::kBlindTruncate, "blind truncate"},
    {Mutation::kAckBeforeWritten, "ack before written"},
    {Mutation::kLeaderCountsEarly, "leader counts itself early"},
    {Mutation::kCommitBeyondMessage, "commit beyond the message"},
    {Mutation::kAckOwnLast, "ack own last index"},
    {Mutation::kVoteIgnoresTerm, "vote ignores the last term", 2000, "hectic", 2},
    {Mutation::kVoteNotStored, "vote not stored"},
    {Mutation::kVoteReplyEarly, "vote reply before durable"},
    {Mutation::kVoteRequestEarly, "vote request before durable"},
    {Mutation::kCommitOldTerm, "commit old-term entries", 5000, "figure-8", 297},
    {Mutation::kNoNoop, "no no-op at election"},
    {Mutation::kStepDownTruncates, "step-down truncates", 4000, "hectic", 777},
    {Mutation::kEmptyAppendAcks, "empty append acks all"},
    {Mutation::kFlushRacesTruncation, "flush races truncation", 4000, "stalls", 109},
    {Mutation::kNoJointStep, "no joint step", 4000, "moves", 61},
    {Mutation::kOldConversation, "old conversation", 4000, "moves", 777},
    {Mutation::kBlankVotes, "a blank node votes", 4000, "blanks"},
    {Mutation::kNoCheckQuorum, "no check-quorum", 500, "", 10},
    {Mutation::kSleepUntold, "last commit untold"},
    {Mutation::kMatchGoesBack, "match goes back"},
    {Mutation::kMembersOutliveLog, "members outlive their log", 4000, "trims", 485},
    {Mutation::kWitnessVotesForLaggard, "a witness votes for who lags", 1000, "pairs"},
    {Mutation::kWitnessCountsEarly, "a witness counts before its disk", 1000, "pairs"},
    {Mutation::kSetGrowsEarly, "replication set grows early", 1000, "pairs"},
    {Mutation::kWipedWitnessVotes, "a wiped witness votes", 1000, "wipes"},
    {Mutation::kDoubtIgnored, "doubt ignored", 5000, "power-unflushed", 10},
    {Mutation::kDoubtNotNoted, "doubt not noted", 5000, "power-unflushed"},
    {Mutation::kDigestsIgnored, "digests ignored", 2000},
    {Mutation::kNoRedial, "stuck streams left alone", 500, "stuck", 10},
    {Mutation::kProposalNotStored, "proposal not stored", 500, "hectic"},
    {Mutation::kSyncSkipped, "sync skipped", 500, "power"},
    {Mutation::kNamesNotSynced, "names not synced", 500, "power"},
    {Mutation::kRecoveredTailUnsynced, "recovered tail unsynced", 4000, "blackouts", 45},
    {Mutation::kStaleOffsets, "stale offsets", 500, "hectic", 145},
    {Mutation::kIsrAssumed, "a new leader assumes its ISR", 500, "hectic"},
    {Mutation::kMinIsrIgnored, "min.insync ignored"},
    {Mutation::kReadUncommitted, "reads uncommitted"},
    {Mutation::kRetentionAboveCommit, "retention above the high watermark", 500, "retention", 778},
    {Mutation::kStartBeforeCommit, "log start before its commit", 500, "retention"},
    {Mutation::kRowNotAwaited, "producers' row not awaited", 3000, "forgetting", 1689},
    {Mutation::kProducersForgotten, "producers forgotten", 1000, "retries"},
    {Mutation::kExpiryByOwnClock, "expiry by a local clock", 500, "expiry"},
    {Mutation::kGroupsAnswerEarly, "groups answer early", 500, "groups"},
    {Mutation::kGroupsNotFollowed, "groups not followed", 500, "groups"},
    {Mutation::kCleanPartSkipped, "the clean part is skipped", 500, "compaction", 10},
    {Mutation::kCompactsUncommitted, "compacts above compact_before", 500, "compaction"},
    {Mutation::kUnopenedForgotten, "unopened replicas forgotten", 500, "full", 67},
    {Mutation::kMarkersEarly, "markers before the decision", 500, "transactions", 7},
    {Mutation::kUnknownMeansDeleted, "stale metadata proves a deletion", 100, "stale"},
    {Mutation::kOpenOverlooked, "an open transaction overlooked", 500, "transactions"},
    {Mutation::kSequencesNotTakenOver, "sequences not taken over", 500, "transactions"},
    {Mutation::kTimeoutKeepsEpoch, "a time-out keeps the epoch", 500, "transactions"},
    {Mutation::kMarkerAgain, "a marker applied again", 500, "transactions", 10},
    {Mutation::kDecisionIgnored, "a marker again in one epoch", 500, "transactions", 34},
    {Mutation::kMarkerOvertaken, "a marker overtaken", 500, "transactions", 31},
    {Mutation::kRewrittenIsCleaned, "rewritten taken for cleaned", 500, "transactions-compacted",
     4},
    {Mutation::kPermitPerProducer, "a permit per producer", 500, "transactions", 31},
    {Mutation::kFoundersIgnored, "one cluster id, two clusters", 500, "emptied"},
    {Mutation::kSecondClusterKept, "a second cluster kept", 500, "emptied", 16},
    {Mutation::kFirstBatchOvertaken, "a first batch overtaken", 500, "transactions"},
    {Mutation::kReadOnlyServesTail, "a read-only replica serves its tail", 500, "outage"},
    {Mutation::kStaleOffsetsServed, "a stale replica serves groups", 500, "outage"},
    {Mutation::kRecoveredTermRevealed, "a recovery's term revealed", 500, "unclean"},
    {Mutation::kRecoveryKeepsTerm, "a recovery keeps the term", 500, "unclean"},
    {Mutation::kRecoveryFromWorstLog, "a recovery from the worst log", 500, "recovery"},
    {Mutation::kFencedAdmitted, "a fenced broker admitted", 500, "recovery", 15},
    {Mutation::kRecoveryFromOldImage, "a recovery from old metadata", 500, "recovery-changes", 44},
    {Mutation::kUnknownDiskAdmitted, "an unknown lost disk admitted", 500, "recovery-changes"},
    {Mutation::kLearnerMissesLoss, "a learner misses its leader's loss", 500, "recovery-changes",
     31},
    {Mutation::kJournalNotSynced, "journal not synced", 500, "journal"},
    {Mutation::kJournalReusedEarly, "journal reused early", 2000, "journal", 105},
    {Mutation::kJournalOutlivesTruncation, "journal outlives a truncation", 500, "journal", 61},
    {Mutation::kShareAcknowledgedEarly, "share accept before it is stored", 500, "shares"},
    {Mutation::kShareLeaderUnconfirmed, "share leader unconfirmed", 500, "shares", 20},
    {Mutation::kShareEarlierWriteConfirms, "share fetch confirmed too early", 3000, "shares", 507},
    {Mutation::kShareOwnerIgnored, "share state of a replaced leader", 2000, "shares", 362},
    {Mutation::kShareLockIgnored, "share lock ignored", 500, "shares"},
    {Mutation::kShareStartSkips, "share start passes a release", 500, "shares"},
    {Mutation::kShareLetterDropped, "share dead letter dropped", 500, "shares"},
    {Mutation::kShareCutAtLogEnd, "share state cut at the log end", 500, "shares-truncated"},
    {Mutation::kShareCutAtEpochStart, "share state cut too far", 500, "shares-truncated"},
    {Mutation::kShareLoadSetsEpoch, "share load hides a truncation", 500, "shares-truncated"},
    {Mutation::kShareDelayForgotten, "share delay ends with its leader", 500, "shares-backoff"},
    {Mutation::kShareDelayConstant, "share delay does not grow", 500, "shares-backoff"},
    {Mutation::kDegradedLeaderStays, "degraded: the leader stays", 100, "degraded"},
    {Mutation::kHungLeaderFollowed, "degraded: a hung leader followed", 200, "degraded", 49},
    {Mutation::kOneWayPeerIsUp, "degraded: a one-way peer is up", 100, "degraded", 11},
    {Mutation::kDisksNotCompared, "degraded: disks not compared", 100, "degraded"},
    {Mutation::kDegradedStaysInIsr, "degraded: a replica stays in sync", 100, "degraded"},
    {Mutation::kRemoteEpochIgnored, "tiered: a lost history's object", 500, "tiered-unclean", 11},
    {Mutation::kRemoteAbortsOmitted, "tiered: aborts omitted", 200, "tiered", 6},
    {Mutation::kUploadsUnstable, "tiered: an open transaction", 200, "tiered", 6},
    {Mutation::kLocalDeletionUnverified, "tiered: deletion unverified", 200, "tiered", 1},
    {Mutation::kDeletesAboveStart, "tiered: deletes above the start", 200, "tiered", 8},
    {Mutation::kGenerationReused, "tiered: a generation reused", 500, "tiered-changes", 39},
    {Mutation::kStartMarkerIgnored, "tiered: start marker ignored", 500, "tiered-unclean", 71},
    {Mutation::kTierNotCopied, "tiered: state not copied", 200, "tiered", 3},
};

// So many seeds from --first on come before a row's own, so that each commit tries new ones.
constexpr uint64_t kFreshSeeds = 3;

// How far a search has come. It is in shared memory, because a mutation may end the process.
struct Progress {
  uint64_t seed = 0;
  bool mutated = false;  // The seed runs, or last failed, with the mutation.
  std::array<char, 160> failure{};
};

std::vector<uint64_t> SeedsOf(const Row& row, uint64_t first) {
  std::vector<uint64_t> seeds;
  for (uint64_t i = 0; first != 0 && i < kFreshSeeds; ++i) seeds.push_back(first + i);
  if (row.pinned != 0) seeds.push_back(row.pinned);
  for (uint64_t seed = 1; seed <= row.budget; ++seed) seeds.push_back(seed);
  return seeds;
}

// Whether the seed of `progress` fails.
bool Fails(const Row& row, bool mutated, Progress& progress) {
  progress.mutated = mutated;
  mutation_on = mutated ? row.mutation : Mutation::kNone;
  Options options = *Options::Draw(progress.seed, row.profile);
  // Share consumers would make the other searches slower, and change the runs of their seeds.
  options.faults[static_cast<size_t>(Fault::kShares)] = row.profile.starts_with("shares");
  const Outcome outcome = Run(options, false);
  if (outcome.failure.empty()) return false;
  std::snprintf(progress.failure.data(), progress.failure.size(), "%s", outcome.failure.c_str());
  return true;
}

// Stops at the first seed that fails with the mutation, and runs that seed without it as well.
void Search(const Row& row, uint64_t first, Progress& progress) {
  for (const uint64_t seed : SeedsOf(row, first)) {
    progress.seed = seed;
    if (!Fails(row, true, progress)) continue;
    progress.mutated = !Fails(row, false, progress);
    return;
  }
}

// Prints the result of a search whose process has ended with `status`; whether it caught the bug.
bool Report(const Row& row, const Progress& progress, int status) {
  const bool crashed = WIFSIGNALED(status) && WTERMSIG(status) != SIGKILL;
  const std::string failure = crashed ? strsignal(WTERMSIG(status)) : progress.failure.data();
  const bool caught = !failure.empty() && progress.mutated && (crashed || status == 0);
  if (failure.empty()) {
    fmt::print("MISSED   {:<34} no failure up to seed {}\n", row.name, progress.seed);
  } else {
    fmt::print("{:<8} {:<34} seed {:>10}  {}\n", caught ? "caught" : "A BUG", row.name,
               progress.seed, failure);
  }
  std::fflush(stdout);
  return caught;
}

// A mutation without a row would never run.
bool EveryMutationHasARow() {
  bool all = true;
  for (int number = 1; number < static_cast<int>(Mutation::kCount); ++number) {
    if (std::ranges::count(kRows, static_cast<Mutation>(number), &Row::mutation) > 0) continue;
    fmt::print("MISSED   mutation {} of common/mutation.h has no row\n", number);
    all = false;
  }
  return all;
}

// Runs each search in a process of its own; the number of mutations that were caught.
size_t SearchAll(const std::vector<Row>& rows, uint64_t first, size_t jobs) {
  void* shared = mmap(nullptr, sizeof(Progress) * rows.size(), PROT_READ | PROT_WRITE,
                      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return 0;
  auto* progress = new (shared) Progress[rows.size()];
  std::map<pid_t, size_t> running;
  size_t caught = 0;
  for (size_t next = 0; next < rows.size() || !running.empty();) {
    if (next < rows.size() && running.size() < jobs) {
      const pid_t child = fork();
      if (child < 0) return caught;
      if (child == 0) {
        Search(rows[next], first, progress[next]);
        _exit(0);
      }
      running[child] = next++;
      continue;
    }
    int status = 0;
    const size_t ended = running.extract(wait(&status)).mapped();
    caught += Report(rows[ended], progress[ended], status) ? 1 : 0;
  }
  return caught;
}

int RunAll(const std::string& only, uint64_t first, size_t jobs) {
  std::vector<Row> rows = kRows;
  std::erase_if(rows, [&](const Row& row) { return row.name.find(only) == std::string::npos; });
  if (first != 0) fmt::print("the first seeds are {} to {}\n", first, first + kFreshSeeds - 1);
  std::fflush(stdout);
  const size_t caught = SearchAll(rows, first, jobs);
  fmt::print("{} of {} mutations caught\n", caught, rows.size());
  return EveryMutationHasARow() && !rows.empty() && caught == rows.size() ? 0 : 1;
}

}  // namespace
}  // namespace garam::sim

int main(int argc, char** argv) {
  std::string only;
  uint64_t first = 0;
  size_t jobs = std::max(1U, std::thread::hardware_concurrency());
  garam::ArgumentParser parser(
      "sim_mutations",
      "Checks that the simulator detects each deliberate bug in common/mutation.h.");
  parser.Bind({"only", "TEXT", "Run only the mutations whose names contain this text."}, only);
  parser.Bind({"first", "SEED", "Try a few seeds from this one before the fixed seeds."}, first);
  parser.Add({"jobs", "COUNT", "Number of parallel processes."}, [&](const std::string& value) {
    if (absl::SimpleAtoi(value, &jobs) && jobs > 0) return absl::OkStatus();
    return absl::OutOfRangeError("expected a positive integer");
  });
  if (const auto exit_code = parser.ParseMain(argc, argv)) return *exit_code;
  garam::SetLogLevel(garam::LogLevel::kOff);
  return garam::sim::RunAll(only, first, jobs);
}
