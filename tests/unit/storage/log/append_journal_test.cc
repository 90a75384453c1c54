#include "storage/log/append_journal.h"

#include <cerrno>
#include <deque>

#include "storage/log/hard_state_store.h"
#include "storage/log/log_rows.h"
#include "tests/unit/storage/log/log_fixture.h"

namespace garam::storage {
namespace {

using ::testing::ElementsAre;
using Call = FakeFileSystem::Call;

// The fixture's log, and others that share its journal.
class AppendJournalTest : public LogFixture {
 protected:
  static constexpr char kJournals[] = "data/journal";

  struct Other {
    RecordingObserver observer;
    std::unique_ptr<Log> log;
  };

  ~AppendJournalTest() override { Drop(); }

  // A log's first write creates its segment, and so never uses the journal.
  void Start(JournalOptions options = {.logs_min = 1}) {
    ASSERT_TRUE(HardStateStore(kv_).SaveOwner({Incarnation(5), false}).ok());
    StartJournal(options, 1);
    Open();
    Append("first");
  }
  void OpenOthers(uint64_t count) {
    for (uint64_t group = 100; group < 100 + count; ++group) {
      Other& other = others_.emplace_back();
      other.log = Log::Open(env(), {RaftGroupId(group), "other", 0, TopicId{{1}}},
                            absl::StrCat("data/other-0.", group), options_, other.observer)
                      .value();
    }
  }
  void AppendToOthers(std::string_view payload = "other") {
    ++seq_;
    for (Other& other : others_) {
      LogEntry entry;
      entry.index = other.log->last_index() + 1;
      entry.term = term_;
      entry.kind = EntryKind::kBatch;
      entry.bytes = MakeBatch(other.log->next_offset(), term_, 1, 1000, payload);
      other.log->Write({seq_, std::nullopt, {entry}});
    }
    Settle();
    for (const Other& other : others_) ASSERT_EQ(other.observer.durable, seq_);
  }
  void CrashAndOpen() {
    Crash();
    others_.clear();
    ASSERT_TRUE(EmptyJournals(fs_, kv_, kRoot));
    Open();
  }
  // Makes `call` fail for the files whose paths contain `part`.
  void FailFiles(const std::string& part, Call call, int error) {
    fs_.SetFaults([=](Call made, const std::string& path) {
      return made == call && path.contains(part) ? error : 0;
    });
  }
  bool IsSegmentSynced() { return !fs_.HasUnsynced(SegmentPaths().back()); }
  // Releases before 0.2.0 accept only format 1.
  char OwnerFormat() { return kv_.Get(KvFamily::kHardState, "owner").value()->front(); }

  std::deque<Other> others_;
};

TEST_F(AppendJournalTest, ManyLogsShareOneSyncAndSurviveAPowerLoss) {
  Start({.logs_min = 3});
  OpenOthers(100);
  AppendToOthers();
  AppendToOthers();
  const size_t syncs = fs_.CountOf(Call::kSync);
  AppendToOthers();
  EXPECT_EQ(fs_.CountOf(Call::kSync) - syncs, 1);
  CrashAndOpen();
  OpenOthers(100);
  for (const Other& other : others_) EXPECT_EQ(other.log->next_offset(), Offset(3));
}

TEST_F(AppendJournalTest, AFewLogsWithFiveDefaultBatchesEachShareOneSync) {
  Start({.logs_min = 3});
  OpenOthers(12);
  AppendToOthers();
  AppendToOthers();
  const size_t syncs = fs_.CountOf(Call::kSync);
  AppendToOthers(std::string(80'000, 'x'));
  EXPECT_EQ(fs_.CountOf(Call::kSync) - syncs, 1);
  CrashAndOpen();
  OpenOthers(12);
  for (const Other& other : others_) EXPECT_EQ(other.log->next_offset(), Offset(3));
}

TEST_F(AppendJournalTest, FewLogsAndLargeAppendsDoNotUseIt) {
  Start({.logs_min = 3});
  OpenOthers(2);
  AppendToOthers();
  AppendToOthers();
  others_.clear();
  Append("second");
  EXPECT_TRUE(absl::IsNotFound(fs_.List(kJournals).status()));
  Crash();
  StartJournal({.logs_min = 1}, 2);
  Open();
  Append("synced with the first mark");
  Append(std::string(100'000, 'x'));
  EXPECT_TRUE(IsSegmentSynced());
  Append("small");
  EXPECT_FALSE(IsSegmentSynced());
}

TEST_F(AppendJournalTest, ItIsNoLongerUsedWhenTheLoadFalls) {
  Start({.logs_min = 3});
  OpenOthers(20);
  AppendToOthers();
  AppendToOthers();
  Append("follows a large batch");
  EXPECT_FALSE(IsSegmentSynced());
  Append("follows a small batch");
  EXPECT_TRUE(IsSegmentSynced());
}

TEST_F(AppendJournalTest, TruncatedEntriesDoNotReturn) {
  Start();
  Append("kept");
  Append("truncated");
  Write({}, LogIndex(3));
  Settle();
  CrashAndOpen();
  EXPECT_THAT(Payloads(), ElementsAre("first", "kept"));
}

TEST_F(AppendJournalTest, RecordsDoNotReachALaterLogInTheSameDirectory) {
  Start();
  Append("of the removed log");
  Crash();
  ASSERT_EQ(LoadJournalTokens(kv_).value().size(), 1u);
  ASSERT_TRUE(Log::Remove(fs_, kv_, RaftGroupId(7), kDir).ok());
  EXPECT_TRUE(LoadJournalTokens(kv_).value().empty());
  Open();
  PlanFromEnd();
  Append("other");
  Append("new");
  CrashAndOpen();
  EXPECT_THAT(Payloads(), ElementsAre("other", "new"));
}

TEST_F(AppendJournalTest, AnIdleJournalGetsACheckpoint) {
  Start();
  Append("second");
  ASSERT_FALSE(IsSegmentSynced());
  home_.RunFor(Millis(10'000));
  Settle();
  EXPECT_TRUE(IsSegmentSynced());
  EXPECT_EQ(home_.timers(), 0);
}

TEST_F(AppendJournalTest, TwoFilesAreReused) {
  Start({.logs_min = 1, .file_bytes = 10'000});
  OpenOthers(10);
  for (int i = 0; i < 200; ++i) AppendToOthers(std::string(100, 'x'));
  ASSERT_THAT(fs_.List(kJournals).value(), ElementsAre("0.0", "0.1"));
  for (const char* name : {"/0.0", "/0.1"}) {
    EXPECT_LT(fs_.Content(absl::StrCat(kJournals, name)).size(), 13'000);
  }
  CrashAndOpen();
  OpenOthers(10);
  for (const Other& other : others_) EXPECT_EQ(other.log->next_offset(), Offset(200));
}

TEST_F(AppendJournalTest, LogsSyncTheirSegmentsWhenItFails) {
  for (const auto& [call, error] : {std::pair(Call::kWrite, ENOSPC), std::pair(Call::kSync, EIO)}) {
    Crash();
    ASSERT_TRUE(EmptyJournals(fs_, kv_, kRoot));
    ASSERT_TRUE(Log::Remove(fs_, kv_, RaftGroupId(7), kDir).ok());
    PlanFrom(LogIndex(1), Offset(0));
    Start();
    Append("second");
    FailFiles(kJournals, call, error);
    Append("third");
    EXPECT_EQ(observer_.durable, seq_);
    EXPECT_TRUE(IsSegmentSynced());
    fs_.SetFaults(nullptr);
    home_.RunFor(Millis(10'000));
    Append("fourth");
    EXPECT_FALSE(IsSegmentSynced());
    CrashAndOpen();
    EXPECT_THAT(Payloads(), ElementsAre("first", "second", "third", "fourth"));
  }
}

TEST_F(AppendJournalTest, ItKeepsTheRecordsOfALogWhoseSyncHasFailed) {
  Start({.logs_min = 1, .file_bytes = 1000});
  Append("acknowledged");
  FailFiles(kDir, Call::kSync, EIO);
  OpenOthers(2);
  for (int i = 0; i < 50; ++i) AppendToOthers();
  ASSERT_EQ(observer_.failures, 1);
  fs_.SetFaults(nullptr);
  CrashAndOpen();
  EXPECT_THAT(Payloads(), ElementsAre("first", "acknowledged"));
}

TEST_F(AppendJournalTest, ALogWhoseReplayFailedReplaysWhenItOpens) {
  Start();
  Append("second");
  Crash();
  FailFiles(kDir, Call::kWrite, ENOSPC);
  EXPECT_FALSE(EmptyJournals(fs_, kv_, kRoot));
  EXPECT_TRUE(IsPassing(TryOpen()));
  // The next process does not overwrite the file.
  StartJournal({.logs_min = 1}, 2);
  OpenOthers(2);
  for (int i = 0; i < 5; ++i) AppendToOthers();
  fs_.SetFaults(nullptr);
  Open();
  EXPECT_THAT(Payloads(), ElementsAre("first", "second"));
}

TEST_F(AppendJournalTest, OldReleasesCannotStartWhileItExists) {
  Start();
  EXPECT_EQ(OwnerFormat(), 1);
  Append("second");
  Crash();
  EXPECT_EQ(OwnerFormat(), 2);
  EXPECT_EQ(HardStateStore(kv_).LoadOwner().value()->incarnation, Incarnation(5));
  CrashAndOpen();
  EXPECT_EQ(OwnerFormat(), 1);
  EXPECT_TRUE(absl::IsNotFound(fs_.List(kJournals).status()));
}

}  // namespace
}  // namespace garam::storage
