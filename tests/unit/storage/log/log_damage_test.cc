// Bytes that are not what was written: found, told, never handed to anybody.
#include <cerrno>
#include <map>

#include "storage/format/frame.h"
#include "storage/log/hard_state_store.h"
#include "tests/unit/storage/log/log_fixture.h"

namespace garam::storage {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::Truly;
using Call = FakeFileSystem::Call;

class LogDamageTest : public LogFixture {
 protected:
  // Two sealed segments and an active one, private frames in each, all below the durable mark.
  void FillThreeSegments() {
    options_.index_interval_bytes = 150;
    Open();
    for (int segment = 0; segment < 3; ++segment) {
      term_ = Term(1 + segment);
      Write({Private(EntryKind::kNoop)});
      for (int i = 0; i < 3; ++i) Append(absl::StrCat("segment ", segment, " batch ", i), 1 + i);
      if (segment < 2) AppendRoll();
    }
    log_->OnCommitted(log_->last_index());
    Settle();
    Close();
    ASSERT_THAT(SegmentPaths(), SizeIs(3));
  }
  void Flip(const std::string& path, int64_t at) {
    fs_.FlipBit(path, at, static_cast<int>(at % 8));
  }
  // Reads at every offset and every entry: what comes is what was written.
  void ExpectOnlyTruth(const std::map<Offset, std::string>& written) {
    for (Offset from = log_->start_offset(); from < log_->written_offset(); from += 1) {
      auto batches = TryRead(from, log_->written_offset(), 1 << 20);
      if (!batches.ok()) {
        EXPECT_TRUE(IsDamaged(batches.status())) << batches.status();
        continue;
      }
      EXPECT_FALSE(batches->empty()) << "offset " << from.value();
      for (const Bytes& batch : *batches) {
        auto found = written.find(RecordBatchView(batch.data()).base_offset());
        ASSERT_TRUE(found != written.end());
        EXPECT_EQ(batch.view(), found->second);
      }
    }
    for (LogIndex at = log_->first_index(); at <= log_->last_index(); at += 1) {
      auto entries = TryReadEntries(at, log_->last_index());
      if (!entries.ok()) {
        EXPECT_TRUE(IsDamaged(entries.status())) << entries.status();
        continue;
      }
      EXPECT_FALSE(entries->empty()) << "entry " << at.value();
      LogIndex next = at;
      for (const LogEntry& entry : *entries) {
        EXPECT_EQ(entry.index, std::exchange(next, next + 1));
        if (entry.kind != EntryKind::kBatch) continue;
        const auto found = written.find(RecordBatchView(entry.bytes.data()).base_offset());
        ASSERT_TRUE(found != written.end());
        EXPECT_EQ(entry.bytes.view(), found->second);
      }
    }
  }
  std::map<Offset, std::string> Written() {
    std::map<Offset, std::string> written;
    for (Offset from = log_->start_offset(); from < log_->written_offset();) {
      auto batches = TryRead(from, log_->written_offset(), 1);
      const RecordBatchView batch(batches->front().data());
      written[batch.base_offset()] = std::string(batches->front().view());
      from = batch.next_offset();
    }
    return written;
  }
};

TEST_F(LogDamageTest, ABitFlippedAnywhereBelowTheDurableEndIsNeverServed) {
  FillThreeSegments();
  Open();
  const std::map<Offset, std::string> written = Written();
  const LogIndex last = log_->last_index();
  Drop();
  size_t refused = 0;
  for (const std::string& path : SegmentPaths()) {
    const std::string whole = fs_.Content(path);
    for (size_t bit = 0; bit < 8 * whole.size(); ++bit) {
      const auto at = static_cast<int64_t>(bit / 8);
      fs_.FlipBit(path, at, static_cast<int>(bit % 8));
      if (absl::Status opened = TryOpen(); !opened.ok()) {
        ++refused;
        ASSERT_TRUE(IsDamaged(opened)) << path << " at " << at << ": " << opened;
      } else {
        ASSERT_EQ(log_->last_index(), last) << path << " at " << at;
        ExpectOnlyTruth(written);
      }
      Drop();
      ASSERT_FALSE(HasFailure()) << path << " at " << at;
      fs_.SetContent(path, whole);
    }
  }
  EXPECT_GT(refused, 0u);
}

TEST_F(LogDamageTest, AFlippedBitInAnyByteOfARecordIsFoundByTheReadThatMeetsIt) {
  FillThreeSegments();
  Open();
  const std::map<Offset, std::string> written = Written();
  Drop();
  for (const std::string& path : SegmentPaths()) {
    const std::string whole = fs_.Content(path);
    const size_t begins = whole.find("segment");
    for (size_t at = begins - RecordBatchView::kHeaderBytes; at < begins + 17; ++at) {
      Open();
      Flip(path, static_cast<int64_t>(at));  // While it is open: recovery has not seen it.
      ExpectOnlyTruth(written);
      EXPECT_EQ(observer_.damages, 1) << path << " at " << at;
      EXPECT_TRUE(IsDamaged(observer_.damage));
      EXPECT_THAT(std::string(observer_.damage.message()), HasSubstr(path));
      Drop();
      fs_.SetContent(path, whole);
    }
  }
}

TEST_F(LogDamageTest, WhatLiesBeforeTheDamageIsStillRead) {
  Open();
  Append("a");
  Append("b");
  const int64_t third = log_->size_bytes();
  Append("c");
  Flip(SegmentPaths()[0], third + 61);
  EXPECT_THAT(*TryRead(Offset(0), Offset(3), 1000), SizeIs(2));
  EXPECT_THAT(*TryReadEntries(LogIndex(1), LogIndex(3)), SizeIs(2));
  EXPECT_EQ(observer_.damages, 0);
  EXPECT_TRUE(IsDamaged(TryRead(Offset(2), Offset(3), 1000).status()));
  EXPECT_EQ(observer_.damages, 1);
  EXPECT_TRUE(IsDamaged(TryReadEntries(LogIndex(3), LogIndex(3)).status()));
  EXPECT_EQ(observer_.damages, 1);
}

TEST_F(LogDamageTest, ABatchFoundByTimestampIsChecked) {
  Open();
  Append("a");
  Flip(SegmentPaths()[0], log_->size_bytes() - 1);
  std::optional<absl::Status> status;
  log_->FindBatchByTimestamp(1, Offset(0), Offset(1), [&](auto batch) { status = batch.status(); });
  Settle();
  EXPECT_TRUE(IsDamaged(*status));
  EXPECT_EQ(observer_.damages, 1);
}

TEST_F(LogDamageTest, ABatchThatSeemsToEndBeyondTheLogIsDamage) {
  constexpr int64_t kLastOffsetDeltaAt = 23;
  Open();
  Append("a", 1, 10);
  const int64_t second = log_->size_bytes();
  Append("b", 1, 20);
  Append("c", 1, 30);
  Append("d", 1, 40);
  log_->OnCommitted(log_->last_index());
  Settle();
  Close();
  Open();
  Flip(SegmentPaths()[0], second + kLastOffsetDeltaAt + 1);
  const Offset end(3);
  EXPECT_THAT(*TryRead(Offset(0), end, 1000), SizeIs(1));
  EXPECT_TRUE(IsDamaged(TryRead(Offset(1), end, 1000).status()));
  std::vector<absl::Status> statuses;
  const auto keep = [&statuses](const auto& found) { statuses.push_back(found.status()); };
  log_->ReadRange(Offset(1), end, 1000, keep);
  log_->FindBatchByTimestamp(30, Offset(0), end, keep);
  log_->FindMaxTimestampBatch(Offset(0), end, keep);
  Settle();
  EXPECT_THAT(statuses, AllOf(SizeIs(3), Each(Truly(IsDamaged))));
}

TEST_F(LogDamageTest, AnEntryWhoseKindHasChangedToAGapIsDamage) {
  constexpr size_t kKindAt = 22;
  FillThreeSegments();
  const std::string path = SegmentPaths().front();
  std::string content = fs_.Content(path);
  content[kHeaderBytes + kKindAt] = static_cast<char>(kGapKind);
  fs_.SetContent(path, content);
  Open();
  EXPECT_TRUE(IsDamaged(TryReadEntries(log_->first_index(), log_->last_index()).status()));
  EXPECT_EQ(observer_.damages, 1);
}

TEST_F(LogDamageTest, ASegmentWhoseFooterIsNotWrittenYetIsNotDamaged) {
  Open();
  Append("a");
  clock_.Advance(MarkWriter::kInterval);
  AppendRoll();
  Write({Batch("b")});  // This write occupies the pool, so the footer waits in the queue.
  log_->OnCommitted(log_->last_index());
  log_->VerifySegment(log_->first_index());
  Settle();
  EXPECT_EQ(observer_.damages, 0);
  Flip(SegmentPaths()[0], std::ssize(fs_.Content(SegmentPaths()[0])) - 1);
  log_->VerifySegment(log_->first_index());
  Settle();
  EXPECT_EQ(observer_.damages, 1);
}

TEST_F(LogDamageTest, AFooterWhoseLargestTimestampIsOutsideItsSegmentIsDamage) {
  FillThreeSegments();
  Open();
  Write({Private(EntryKind::kSetLogStart, EncodeLogStart(Offset(6)))});
  log_->OnCommitted(log_->last_index());
  Settle();
  Close();
  const std::string path = SegmentPaths().front();  // It has the offsets 6 to 11.
  const std::string whole = fs_.Content(path);
  const size_t footer_at = whole.size() - kFooterBytes;
  Frame frame;
  PeekFrame(std::string_view(whole).substr(footer_at), /*last=*/true, &frame);
  SegmentFooter footer = DecodeFooter(frame).value();
  footer.max_timestamp_ms = INT64_MAX;
  for (const int64_t offset : {-1, 5, 6, 11, 12}) {
    footer.max_timestamp_offset = Offset(offset);
    fs_.SetContent(path, whole.substr(0, footer_at).append(EncodeFooter(footer).view()));
    Open();
    const int damages_before = observer_.damages;
    std::optional<absl::Status> status;
    log_->FindMaxTimestampBatch(Offset(0), log_->next_offset(),
                                [&](auto batch) { status = batch.status(); });
    Settle();
    const bool is_outside = offset < 6 || offset > 11;
    EXPECT_TRUE(is_outside ? IsDamaged(status.value()) : status.value().ok()) << offset;
    EXPECT_EQ(observer_.damages - damages_before, is_outside ? 1 : 0) << offset;
    Close();
  }
}

TEST_F(LogDamageTest, ACheckFindsEveryFlippedBitOfARecord) {
  FillThreeSegments();
  Open();
  const auto walk = [this]() -> absl::Status {
    for (LogIndex at(1);;) {
      std::optional<absl::StatusOr<LogCheck>> check;
      log_->Check(at, 100, [&check](auto result) { check = result; });
      EXPECT_TRUE(check || pool_.pending() == 1u) << "it reads on the shard's thread";
      Settle();
      if (!check->ok()) return check->status();
      at = (*check)->next;
      if ((*check)->bytes == 0) return absl::OkStatus();
    }
  };
  EXPECT_TRUE(walk().ok());
  for (size_t segment = 0; segment < 3; ++segment) {
    const std::string path = SegmentPaths()[segment];
    const size_t footer = segment < 2 ? kFooterBytes : 0;
    const auto size = static_cast<int64_t>(fs_.Content(path).size() - footer);
    for (int64_t at = kHeaderBytes; at < size; ++at) {
      Flip(path, at);
      EXPECT_TRUE(IsDamaged(walk())) << path << " at " << at;
      Flip(path, at);
    }
  }
  EXPECT_EQ(observer_.damages, 1);
}

TEST_F(LogDamageTest, WithoutItsRowsALogIsNotCutWhereItIsDamaged) {
  FillThreeSegments();
  for (const std::string& path : SegmentPaths()) {
    const std::string whole = fs_.Content(path);
    const auto record = static_cast<int64_t>(whole.find("segment"));
    kv_.Wipe();
    Flip(path, record);
    ASSERT_TRUE(HardStateStore(kv_).SaveOwner({Incarnation(1), /*rebuilt=*/true}).ok());
    EXPECT_TRUE(IsDamaged(TryOpen())) << path;
    EXPECT_THAT(SegmentPaths(), SizeIs(3));
    Flip(path, record);
    Open();
    EXPECT_THAT(Payloads(), SizeIs(9));
    Close();
  }
  // A torn tail is none.
  kv_.Wipe();
  ASSERT_TRUE(HardStateStore(kv_).SaveOwner({Incarnation(1), /*rebuilt=*/true}).ok());
  const std::string last = fs_.Content(SegmentPaths().back());
  fs_.SetContent(SegmentPaths().back(), last.substr(0, last.size() - 1));
  Open();
  EXPECT_THAT(Payloads(), SizeIs(8));
}

TEST_F(LogDamageTest, ASealedSegmentWithoutIndexRowsIsReadUpToTheDamage) {
  FillThreeSegments();
  const std::string path = SegmentPaths()[0];
  const auto third = static_cast<int64_t>(fs_.Content(path).find("segment 0 batch 2"));
  Flip(path, third - int64_t{RecordBatchView::kHeaderBytes} + 16);  // Its magic.
  KvBatch rows;
  rows.DeleteRange(KvFamily::kIndex, "", "\xff");
  ASSERT_TRUE(kv_.Write(rows, /*sync=*/false).ok());
  Open();
  EXPECT_THAT(*TryRead(Offset(0), Offset(6), 1000), SizeIs(2));
  EXPECT_TRUE(IsDamaged(TryRead(Offset(3), Offset(6), 1000).status()));
}

TEST_F(LogDamageTest, ASectorThatCannotBeReadIsDamage) {
  FillThreeSegments();
  Open();
  fs_.SetFaults([](Call call, const std::string& path) {
    return call == Call::kRead && path.ends_with(".log") ? EIO : 0;
  });
  EXPECT_TRUE(IsDamaged(TryRead(Offset(0), Offset(1), 100).status()));
  EXPECT_EQ(observer_.damages, 1);
  Drop();
  EXPECT_TRUE(IsDamaged(TryOpen()));
}

TEST_F(LogDamageTest, ADamagedLogIsKeptAsideAndANewOneBegins) {
  FillThreeSegments();
  const std::string aside = AsideFolder(kDir);
  const std::string last = SegmentPaths().back().substr(std::string(kDir).size());
  for (int times = 0; times < 2; ++times) {
    fs_.SetContent(SegmentPaths().back(), "nothing of value");
    const std::vector<std::string> names = *fs_.List(kDir);
    ASSERT_TRUE(IsDamaged(TryOpen()));
    ASSERT_TRUE(Log::SetAside(fs_, kv_, RaftGroupId(7), kDir).ok());
    EXPECT_EQ(*fs_.List(times == 0 ? aside : aside + "/latest"), names);
    Crash();
    Open();
    EXPECT_EQ(log_->last_index(), LogIndex(0));
    EXPECT_THAT(Payloads(), IsEmpty());
    PlanFromEnd();
    Append("copied again");
    Close();
    Open();
    EXPECT_THAT(Payloads(), ElementsAre("copied again"));
    Close();
  }
  ASSERT_TRUE(Log::Remove(fs_, kv_, RaftGroupId(7), kDir).ok());
  EXPECT_THAT(*fs_.List(kRoot), IsEmpty());
}

TEST_F(LogDamageTest, TheFirstDamagedLogAndTheLatestTwoAreKept) {
  FillThreeSegments();
  const std::string first = SegmentPaths().front();
  const std::string content = fs_.Content(first);
  for (int times = 0; times < 5; ++times) {
    ASSERT_TRUE(Log::SetAside(fs_, kv_, RaftGroupId(7), kDir).ok());
    Open();
    PlanFromEnd();
    Append("copy " + std::to_string(times));
    Close();
  }
  const std::string name = first.substr(std::string(kDir).size());
  EXPECT_EQ(fs_.Content(AsideFolder(kDir) + name), content);
  EXPECT_THAT(fs_.Content(AsideFolder(kDir) + "/previous" + name), ::testing::HasSubstr("copy 2"));
  EXPECT_THAT(fs_.Content(AsideFolder(kDir) + "/latest" + name), ::testing::HasSubstr("copy 3"));
}

TEST_F(LogDamageTest, RowsThatOutlivedTheirFolderDoNotReplaceWhatWasKept) {
  FillThreeSegments();
  const std::vector<std::string> names = *fs_.List(kDir);
  // The process ended after the folder got its new name.
  ASSERT_TRUE(fs_.Rename(kDir, AsideFolder(kDir)).ok());
  ASSERT_TRUE(IsDamaged(TryOpen()));
  ASSERT_TRUE(Log::SetAside(fs_, kv_, RaftGroupId(7), kDir).ok());
  EXPECT_EQ(*fs_.List(AsideFolder(kDir)), names);
  Open();
  EXPECT_EQ(log_->last_index(), LogIndex(0));
}

}  // namespace
}  // namespace garam::storage
