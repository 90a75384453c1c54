// Log::ReadRange and the SegmentRange that it returns.
#include <cerrno>

#include "common/testing/seeds.h"
#include "common/testing/status_matchers.h"
#include "common/types/log_start.h"
#include "storage/compaction/compaction_run.h"
#include "tests/unit/storage/compaction/keyed_batch.h"
#include "tests/unit/storage/log/log_fixture.h"

namespace garam::storage {
namespace {

class LogRangeTest : public LogFixture {
 protected:
  using Result = absl::StatusOr<std::optional<SegmentRange>>;
  static constexpr size_t kAll = 1 << 20;
  static constexpr int64_t kBatchBytes = 200;
  static constexpr Offset kEnd{20};

  LogRangeTest() {
    options_.index_interval_bytes = 100;
    range_bytes_min_ = 2 * kBatchBytes;
  }

  // As on a leader, unless `is_leader_` is false.
  void Write(std::vector<LogEntry> entries, std::optional<LogIndex> truncate_from = {}) {
    log_->Write({++seq_, truncate_from, std::move(entries),
                 is_leader_ ? std::optional(term_) : std::nullopt});
  }
  // Each batch has one record and a row in the index.
  void Fill() {
    Open();
    while (log_->next_offset() < kEnd) {
      Write({Batch(std::string(kBatchBytes - RecordBatchView::kHeaderBytes, 'x'))});
    }
    Settle();
  }
  void Flip(int64_t batch, int64_t byte) {
    fs_.FlipBit(SegmentPaths()[0], int64_t{kHeaderBytes} + batch * kBatchBytes + byte, 1);
  }
  Result ReadRange(Offset from, Offset end = kEnd, size_t bytes_max = kAll) {
    Result result = absl::UnknownError("the read has not completed");
    const size_t reads = fs_.CountOf(FakeFileSystem::Call::kRead);
    log_->ReadRange(from, end, bytes_max, [&result](Result range) { result = std::move(range); });
    Settle();
    has_read_file_ = fs_.CountOf(FakeFileSystem::Call::kRead) > reads;
    return result;
  }
  SegmentRange RangeFrom(int64_t from, size_t bytes_max = kAll) {
    return ReadRange(Offset(from), kEnd, bytes_max).value().value();
  }
  bool ReadsFile() {
    EXPECT_EQ(RangeFrom(0).end.offset, kEnd);
    return has_read_file_;
  }
  // Commits everything, and lets the durable mark cover the segments that have ended.
  void CommitAll() {
    for (int i = 0; i < 2; ++i) {
      Write({Private(EntryKind::kNoop)});
      Settle();
      log_->OnCommitted(log_->last_index());
      Settle();
      home_.RunFor(Millis(1100));
    }
    Settle();
    committed_ = log_->last_index();
  }

  bool is_leader_ = true;
  bool has_read_file_ = false;
  LogIndex committed_{0};
};

TEST_F(LogRangeTest, IsOfferedForLargeReadsInsideTheLog) {
  Fill();
  EXPECT_TRUE(log_->OffersRange(Offset(18), kEnd, 2 * kBatchBytes));
  EXPECT_FALSE(log_->OffersRange(Offset(18), kEnd, 2 * kBatchBytes - 1));
  EXPECT_FALSE(log_->OffersRange(Offset(19), kEnd, kAll));
  EXPECT_FALSE(log_->OffersRange(Offset(0), Offset(1), kAll));
  EXPECT_FALSE(log_->OffersRange(Offset(-1), kEnd, kAll));
  EXPECT_FALSE(log_->OffersRange(kEnd, kEnd + 10, kAll));
}

TEST_F(LogRangeTest, IsNotOfferedForAWhileIfTheFileBypassesThePageCache) {
  Fill();
  fs_.SetReadsWouldBlock(true);
  EXPECT_TRUE(ReadsFile());
  EXPECT_FALSE(log_->OffersRange(Offset(0), kEnd, kAll));
  clock_.Advance(VerifiedRanges::kLifetime);
  EXPECT_TRUE(log_->OffersRange(Offset(0), kEnd, kAll));
}

TEST_F(LogRangeTest, BytesFromTheDiskAreSentWithoutACopyAndVerifiedOnlyForTheFirstConsumer) {
  Fill();
  fs_.Evict(SegmentPaths()[0], 0);
  const SegmentRange range = RangeFrom(0);
  EXPECT_TRUE(has_read_file_);
  EXPECT_TRUE(range.IsStillVerified(*range.file->GetIfOpen(), 0, range.size()));
  EXPECT_TRUE(log_->OffersRange(Offset(0), kEnd, kAll));
  EXPECT_FALSE(ReadsFile());
}

TEST_F(LogRangeTest, BytesFromTheDiskAreVerifiedOnce) {
  Fill();
  fs_.Evict(SegmentPaths()[0], 0);
  const size_t reads = fs_.CountOf(FakeFileSystem::Call::kRead);
  EXPECT_EQ(RangeFrom(0).end.offset, kEnd);
  EXPECT_EQ(fs_.CountOf(FakeFileSystem::Call::kRead), reads + 1);
}

TEST_F(LogRangeTest, AReadFromTheDiskEndsTheVerificationOfOnlyTheBytesAfterItsStart) {
  Fill();
  const SegmentRange range = RangeFrom(0);
  fs_.Evict(SegmentPaths()[0], int64_t{kHeaderBytes} + 10 * kBatchBytes);
  ASSERT_THAT(TryRead(Offset(10), kEnd, kAll), IsOk());
  File& file = *range.file->GetIfOpen();
  ASSERT_TRUE(file.IsCached(range.begin.position, range.size()));
  EXPECT_TRUE(range.IsStillVerified(file, 0, 10 * kBatchBytes));
  EXPECT_FALSE(range.IsStillVerified(file, 1, 10 * kBatchBytes));
  EXPECT_EQ(RangeFrom(0).end.offset, Offset(10));
  EXPECT_FALSE(has_read_file_);
  EXPECT_EQ(RangeFrom(10).end.offset, kEnd);
  EXPECT_TRUE(has_read_file_);
}

TEST_F(LogRangeTest, AFollowerVerifiesItsBatchesInTheFirstRead) {
  is_leader_ = false;
  Fill();
  EXPECT_TRUE(ReadsFile());
  EXPECT_FALSE(ReadsFile());
}

TEST_F(LogRangeTest, VerifiedBytesAreReadAgainOnlyAfterTheirLifetimeOrAChangeOfTheCache) {
  Fill();
  EXPECT_FALSE(ReadsFile()) << "this process has written them";
  clock_.Advance(VerifiedRanges::kLifetime);
  EXPECT_TRUE(ReadsFile());
  EXPECT_FALSE(ReadsFile());
  fs_.SetContent(SegmentPaths()[0], fs_.Content(SegmentPaths()[0]));
  EXPECT_TRUE(ReadsFile());
  EXPECT_FALSE(ReadsFile());
  Close();
  Open();
  EXPECT_TRUE(ReadsFile());
}

TEST_F(LogRangeTest, AConsumerReadsVerifiedBytesToTheEndWithoutAFileRead) {
  options_.index_interval_bytes = 3 * kBatchBytes;
  Fill();
  for (Offset next(0); next < kEnd;) {
    const SegmentRange range = RangeFrom(next.value(), 4 * kBatchBytes);
    ASSERT_EQ(range.begin.offset, next);
    EXPECT_FALSE(has_read_file_) << next.value();
    next = range.end.offset;
  }
}

// The bytes are in the base offset, the length, the leader epoch and the records.
TEST_F(LogRangeTest, ADamagedBatchIsReportedAndIsInNoRange) {
  Fill();
  for (const int64_t byte : {7, 11, 15, 100}) {
    SCOPED_TRACE(byte);
    Flip(10, byte);
    for (int i = 0; i < 2; ++i) {
      EXPECT_EQ(RangeFrom(0).end.offset, Offset(10));
      EXPECT_THAT(ReadRange(Offset(10)), FailsWith(Errc::kCorruptRecord));
      EXPECT_EQ(RangeFrom(11).end.offset, kEnd);
    }
    Flip(10, byte);
  }
  EXPECT_EQ(observer_.damages, 1);
  EXPECT_FALSE(log_->OffersRange(Offset(0), kEnd, kAll));
}

TEST_F(LogRangeTest, IsNotOfferedAfterDamageHasEndedARead) {
  Fill();
  Flip(10, 100);
  EXPECT_EQ(RangeFrom(0).end.offset, Offset(10));
  clock_.Advance(VerifiedRanges::kLifetime);
  EXPECT_FALSE(log_->OffersRange(Offset(10), kEnd, kAll));
}

TEST_F(LogRangeTest, IsNotOfferedAfterALoadHasFoundDamage) {
  Fill();
  const SegmentRange range = RangeFrom(0);
  Flip(10, 100);
  EXPECT_THAT(range.Load(), FailsWith(Errc::kCorruptRecord));
  EXPECT_FALSE(log_->OffersRange(Offset(10), kEnd, kAll));
}

TEST_F(LogRangeTest, ACachedRangeLoadsWithoutWaitingForTheDisk) {
  Fill();
  const SegmentRange range = RangeFrom(0);
  EXPECT_THAT(range.Load(IoMode::kNoWait), IsOk());
  fs_.SetReadsWouldBlock(true);
  EXPECT_TRUE(IsWouldBlock(range.Load(IoMode::kNoWait).status()));
}

TEST_F(LogRangeTest, ARangeThatWasJustVerifiedHasItsCacheVersion) {
  Fill();
  clock_.Advance(VerifiedRanges::kLifetime);
  const SegmentRange range = RangeFrom(0);
  ASSERT_TRUE(range.cache_version.has_value());
  Flip(10, 100);
  EXPECT_NE(range.file->GetIfOpen()->CacheVersion(), range.cache_version);
}

TEST_F(LogRangeTest, ARangeMustBeLoadedIfTheCacheChangedDuringItsVerification) {
  Fill();
  fs_.SetReadsWouldBlock(true);
  const SegmentRange range = RangeFrom(0);
  fs_.SetReadsWouldBlock(false);
  EXPECT_FALSE(range.IsStillVerified(*range.file->GetIfOpen(), 0, range.size()));
  EXPECT_TRUE(ReadsFile());
}

TEST_F(LogRangeTest, AReadThatATruncationOvertakesIsEmpty) {
  Fill();
  clock_.Advance(VerifiedRanges::kLifetime);
  Result result = absl::UnknownError("the read has not completed");
  log_->ReadRange(Offset(0), kEnd, kAll, [&result](Result range) { result = std::move(range); });
  term_ = Term(2);
  PlanFrom(LogIndex(11), Offset(10));
  Write({Private(EntryKind::kNoop)}, LogIndex(11));
  Settle();
  ASSERT_THAT(result, IsOk());
  EXPECT_FALSE(result->has_value());
}

TEST_F(LogRangeTest, ADiskReadThatRetentionOvertakesFindsNoDamage) {
  Fill();
  AppendRoll();
  term_ = Term(2);
  AppendRoll();
  CommitAll();
  Write({Private(EntryKind::kSetLogStart, EncodeLogStart(kEnd))});
  Settle();
  fs_.SetReadsWouldBlock(true);
  Result result = absl::UnknownError("the read has not completed");
  log_->ReadRange(Offset(0), kEnd, kAll, [&result](Result range) { result = std::move(range); });
  log_->OnCommitted(log_->last_index());
  ASSERT_GT(log_->first_index(), LogIndex(kEnd.value()));
  Settle();
  EXPECT_THAT(result, IsOk());
  EXPECT_EQ(observer_.damages, 0);
}

TEST_F(LogRangeTest, LoadFailsIfTheFileHasOtherBytesNow) {
  Fill();
  const SegmentRange range = RangeFrom(5);
  const std::string path = SegmentPaths()[0];
  for (const int64_t byte : {7, 11, 15, 100}) {
    Flip(19, byte);
    EXPECT_THAT(range.Load(), FailsWith(Errc::kCorruptRecord)) << byte;
    Flip(19, byte);
  }
  Flip(4, 100);
  EXPECT_THAT(range.Load(), IsOk());
  fs_.SetFaults([](FakeFileSystem::Call, const std::string&) { return EIO; });
  EXPECT_THAT(range.Load(), FailsWith(Errc::kCorruptRecord));
  fs_.SetFaults(nullptr);
  fs_.SetContent(path, fs_.Content(path).substr(0, kHeaderBytes + 19 * kBatchBytes));
  EXPECT_TRUE(absl::IsNotFound(range.Load().status()));
}

TEST_F(LogRangeTest, ADeletedSegmentStaysOnTheDiskWhileARangeRefersToIt) {
  options_.file_delete_delay_ms = 0;
  Fill();
  SegmentRange range = RangeFrom(0);
  AppendRoll();
  Write({Private(EntryKind::kSetLogStart, EncodeLogStart(kEnd))});
  CommitAll();
  CommitAll();
  ASSERT_THAT(*GivenUpIn(fs_, kDir), ::testing::SizeIs(1));
  EXPECT_THAT(range.Load(), IsOk());
  range = {};
  CommitAll();
  EXPECT_THAT(*GivenUpIn(fs_, kDir), ::testing::IsEmpty());
}

// Random changes of a log alternate with reads. Most changes are not written when a read begins.
class LogRangeRandomTest : public LogRangeTest {
 public:
  struct Counts {
    int from_memory = 0;
    int from_file = 0;
    int to_written_end = 0;
    int compactions = 0;
  };

  LogRangeRandomTest(uint64_t seed, Counts& counts) : random_(seed), counts_(counts) {}

  void TestBody() override {
    options_.flush_messages = Below(2) == 0 ? 1 : 1000;
    options_.index_interval_bytes = Below(2) == 0 ? 100 : 1000;
    Open();
    for (int step = 0; step < 80 && !HasFailure(); ++step) {
      Change();
      if (Below(2) == 0) Consume();
    }
    EXPECT_THAT(log_->status(), IsOk());
    EXPECT_EQ(observer_.damages, 0);
  }

 private:
  int64_t Below(int64_t bound) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(bound)));
  }

  void Change() {
    switch (Below(20)) {
      case 0:
        Write({Private(EntryKind::kNoop)});
        return;
      case 1:
        Write({Private(EntryKind::kRoll)});
        return;
      case 2:
      case 3:
        return Truncate();
      case 4: {
        const Offset start = log_->start_offset();
        const Offset later = start + Below((log_->next_offset() - start) / 2 + 1);
        Write({Private(EntryKind::kSetLogStart, EncodeLogStart(later))});
        return CommitAll();
      }
      case 5:
        return Compact();
      case 6:
        Close();
        return Open();
      case 7:
        return home_.RunFor(VerifiedRanges::kLifetime / 2);
      case 8:
        for (const std::string& path : SegmentPaths()) fs_.Evict(path, Below(3000));
        return;
      default:
        for (int64_t i = Below(5); i >= 0; --i) AppendKeyed();
    }
  }

  void AppendKeyed() {
    KeyedBatch batch;
    for (int64_t i = Below(3); i >= 0; --i) {
      batch.records.push_back({absl::StrCat(Below(30)), std::string(random_.Below(200), 'v')});
    }
    batch.base_offset = planned_offset_.value();
    batch.term = term_.value();
    LogEntry entry = Private(EntryKind::kBatch);
    entry.bytes = batch.Build();
    batches_.emplace_back(entry.index, planned_offset_);
    planned_offset_ += std::ssize(batch.records);
    Write({std::move(entry)});
  }

  // From one of the uncommitted batches on.
  void Truncate() {
    std::erase_if(batches_, [this](const auto& batch) { return batch.first <= committed_; });
    if (batches_.empty()) return;
    const size_t first = random_.Below(batches_.size());
    const auto [index, offset] = batches_[first];
    batches_.resize(first);
    term_ = term_ + 1;
    is_leader_ = Below(4) != 0;
    PlanFrom(index, offset);
    Write({Private(EntryKind::kNoop)}, index);
  }

  void Compact() {
    CommitAll();
    CompactionInput input;
    input.dir = kDir;
    input.segments = log_->SealedSegments();
    input.segment_bytes = options_.segment_bytes;
    input.index_interval_bytes = options_.index_interval_bytes;
    input.map_bytes = 1 << 16;
    CompactionRun run(fs_, std::move(input));
    using Did = CompactionRun::Did;
    for (Did did = Did::kSome; did != Did::kAll;) {
      did = run.Step(kAll).value();
      if (did != Did::kCleaned) continue;
      EXPECT_THAT(log_->Replace(run.Take()), IsOk());
      ++counts_.compactions;
    }
    run.Discard();
  }

  void Consume() {
    const Offset written = log_->written_offset();
    const int64_t records = written - log_->start_offset();
    if (records <= 0) return;
    Offset from = written - 1 - Below(Below(2) == 0 ? records : std::min<int64_t>(records, 30));
    const Offset end = Below(3) == 0 ? from + Below(40) : log_->next_offset();
    const size_t bytes_max = Below(3) == 0 ? kAll : range_bytes_min_ + random_.Below(2000);
    for (int i = 0; i < 4 && log_->OffersRange(from, end, bytes_max) && !HasFailure(); ++i) {
      CompareWithRead(from, end, bytes_max);
    }
  }

  // Moves `from` past the range.
  void CompareWithRead(Offset& from, Offset end, size_t bytes_max) {
    const Offset written = log_->written_offset();
    const Result result = ReadRange(from, end, bytes_max);
    ASSERT_THAT(result, IsOk());
    const std::vector<Bytes> batches = TryRead(from, std::min(end, written), kAll).value();
    ASSERT_EQ(result->has_value(), !batches.empty());
    if (batches.empty()) return;
    const SegmentRange& range = **result;
    std::string expected;
    for (const Bytes& batch : batches) {
      if (expected.size() >= range.size()) break;
      expected += batch.view();
      from = RecordBatchView(batch.data()).next_offset();
    }
    const absl::StatusOr<Bytes> loaded = range.Load();
    ASSERT_THAT(loaded, IsOk());
    ASSERT_EQ(loaded->view(), expected);
    EXPECT_EQ(range.end.offset, from);
    EXPECT_LE(range.size(), std::max(bytes_max, batches.front().size()));
    ++(has_read_file_ ? counts_.from_file : counts_.from_memory);
    counts_.to_written_end += from == written;
  }

  SeededRandom random_;
  Counts& counts_;
  std::vector<std::pair<LogIndex, Offset>> batches_;
};

TEST(LogRangeModelTest, ARangeHasTheBytesThatReadReturns) {
  LogRangeRandomTest::Counts counts;
  for (uint64_t seed = 1; seed <= 10 + SeedsToRun(20) && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    LogRangeRandomTest(seed, counts).TestBody();
  }
  EXPECT_GT(counts.from_memory, 0);
  EXPECT_GT(counts.from_file, 0);
  EXPECT_GT(counts.to_written_end, 0);
  EXPECT_GT(counts.compactions, 0);
}

}  // namespace
}  // namespace garam::storage
