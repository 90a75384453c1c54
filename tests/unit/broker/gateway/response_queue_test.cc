#include "broker/gateway/response_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <memory>
#include <string>

#include "common/testing/fake_executor.h"
#include "common/testing/status_matchers.h"
#include "storage/files/posix_file_system.h"
#include "storage/log/segment_range.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/storage/eviction.h"
#include "tests/unit/storage/socket_pair.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam {
namespace {

// The fixture is the stream that the queue sends to.
class ResponseQueueTest : public ::testing::Test, private ByteStream {
 protected:
  using Stop = ResponseQueue::Stop;
  static constexpr size_t kNoLimit = 1 << 30;
  static constexpr int16_t kApiKey = 1;

  void SetUp() override {
    ASSERT_THAT(file_->Create(), IsOk());
    BatchBuilder builder;
    builder.records.clear();
    for (int i = 0; i < 100; ++i) builder.records.push_back({std::to_string(i) + padding_});
    batch_ = builder.Build();
    const std::array pieces{std::string_view(padding_), batch_.view()};
    ASSERT_THAT(file_->Get().value()->Write(0, pieces), IsOk());
    if (!storage::IsPageCached(file_->path(), 0)) GTEST_SKIP() << storage::kCannotSendFromCache;
  }

  // Pushes a response in which each empty piece stands for the batch in the file.
  void Push(const std::vector<std::string>& pieces, uint64_t cache_version = 0) {
    storage::Frame batch;
    storage::PeekFrame(batch_.view(), /*last=*/true, &batch);
    storage::SegmentPoint begin;
    begin.position = std::ssize(padding_);
    const auto range = std::make_shared<storage::SegmentRange>(
        storage::SegmentRange{file_, begin, begin.After(batch), cache_version});
    ResponseFrame frame;
    for (const std::string& piece : pieces) {
      frame.pieces.push_back(Bytes::Copy(piece));
      if (piece.empty()) frame.ranges.push_back(range);
      expected_ += piece.empty() ? batch_.view() : piece;
    }
    MemoryBudget::Charge charge = memory_.ChargeAnyway(frame.size());
    queue_.Push(std::move(frame), std::move(charge), kApiKey, clock_.Mono());
  }
  Stop Send(size_t bytes_max = kNoLimit) { return queue_.Send(*this, bytes_max, clock_).value(); }
  // Sends and receives the rest. Returns how many ranges had to be loaded.
  int Finish(size_t bytes_max = kNoLimit) {
    int loads = 0;
    for (Stop stop = Stop::kLimit; stop != Stop::kEmpty; received_ += sockets_.Receive()) {
      const uint64_t sent_before = queue_.sent_bytes();
      stop = Send(bytes_max);
      EXPECT_LE(queue_.sent_bytes() - sent_before, bytes_max);
      EXPECT_EQ(queue_.sent_bytes() + queue_.bytes(), expected_.size());
      if (stop != Stop::kMustLoad) continue;
      queue_.ReplaceFirstRange(queue_.first_range()->Load().value());
      ++loads;
    }
    EXPECT_TRUE(received_ == expected_);
    EXPECT_FALSE(queue_.has_ranges());
    return loads;
  }

  const std::string padding_ = std::string(3000, '.');
  storage::TemporaryFolder folder_;
  storage::PosixFileSystem fs_;
  const std::shared_ptr<storage::SegmentFile> file_ =
      std::make_shared<storage::SegmentFile>(fs_, folder_.path() + "/segment");
  Bytes batch_;  // It is larger than the socket's buffer.
  SocketPair sockets_;
  FakeClock clock_;
  MemoryBudget memory_{kNoLimit};
  RequestCounts counts_;
  ResponseQueue queue_{counts_};
  std::string expected_;
  std::string received_;

 private:
  absl::StatusOr<size_t> Write(std::span<iovec> pieces) override {
    const ssize_t n = ::writev(sockets_.sender(), pieces.data(), static_cast<int>(pieces.size()));
    EXPECT_TRUE(n > 0 || errno == EAGAIN);
    return static_cast<size_t>(std::max<ssize_t>(n, 0));
  }
  std::optional<int> plain_socket() override { return sockets_.sender(); }
  absl::StatusOr<size_t> Read(std::span<iovec>) override { return size_t{0}; }
  void WaitToRead(std::shared_ptr<Waiter>) override {}
  void WaitToWrite(std::shared_ptr<Waiter>) override {}
  bool PeerHasClosed() override { return false; }
};

TEST_F(ResponseQueueTest, SendsBytesAndRangesInOrderInPartsOfAnySize) {
  std::vector<std::string> many(200);  // More than one system call takes.
  for (size_t i = 0; i < many.size(); ++i) many[i] = std::to_string(i);
  for (const size_t bytes_max : {size_t{997}, size_t{70'000}, kNoLimit}) {
    Push({"header", "", "", "between", std::string(batch_.view()), ""});
    Push(many);
    Push({"", "end"});
    EXPECT_TRUE(queue_.has_ranges());
    EXPECT_EQ(Finish(bytes_max), 0);
  }
}

TEST_F(ResponseQueueTest, AResponseIsChargedUntilItsLastByteIsSent) {
  Push({"ab", "cd"});
  Push({"e", ""});
  const Histogram& sent = counts_.phases[kApiKey][static_cast<size_t>(RequestPhase::kSend)];
  EXPECT_EQ(Send(3), Stop::kLimit);
  EXPECT_EQ(memory_.used(), expected_.size());
  EXPECT_EQ(sent.count(), 0U);
  EXPECT_EQ(Send(), Stop::kSocketFull);
  EXPECT_EQ(memory_.used(), expected_.size() - 4);
  EXPECT_EQ(sent.count(), 1U);
  queue_.Clear();
  EXPECT_EQ(memory_.used(), 0U);
  EXPECT_EQ(file_.use_count(), 1);
  EXPECT_TRUE(queue_.empty() && !queue_.has_ranges() && queue_.bytes() == 0);
}

TEST_F(ResponseQueueTest, TheRestOfAnOldRangeMustBeLoaded) {
  Push({"header", "", "end"});
  ASSERT_EQ(Send(), Stop::kSocketFull);
  clock_.Advance(ResponseQueue::kRangeAgeMax + Millis(1));
  Push({"recent", ""});
  EXPECT_EQ(Finish(), 1);
}

TEST_F(ResponseQueueTest, ARangeMayBeLoadedBeforeItsTurn) {
  Push({"header", "", "end"});
  queue_.ReplaceFirstRange(queue_.first_range()->Load().value());
  EXPECT_EQ(file_.use_count(), 1);
  EXPECT_EQ(Finish(), 0);
}

TEST_F(ResponseQueueTest, ARangeOfAnotherCacheVersionMustBeLoaded) {
  Push({"header", "", "end"}, /*cache_version=*/1);
  EXPECT_EQ(Finish(), 1);
}

TEST_F(ResponseQueueTest, TheLastByteOfARangeIsWithheldIfAPageWasEvictedDuringTheSend) {
  Push({""});
  const std::shared_ptr<const storage::SegmentRange> range = queue_.first_range();
  const size_t last = range->size() - 1;
  EXPECT_EQ(range->TrySend(sockets_.sender(), last - 9, 10).value(), 9U);
  if (!storage::EvictFrom(file_->path(), 0)) GTEST_SKIP() << storage::kCannotEvict;
  file_->Get().value()->Prefetch(0, static_cast<size_t>(range->end.position));
  EXPECT_EQ(range->TrySend(sockets_.sender(), last, 1).value(), std::nullopt);
}

TEST_F(ResponseQueueTest, AnEvictedRangeMustBeLoaded) {
  Push({"header", "", "end"});
  if (!storage::EvictFrom(file_->path(), 0)) GTEST_SKIP() << storage::kCannotEvict;
  EXPECT_EQ(Finish(), 1);
}

}  // namespace
}  // namespace garam
