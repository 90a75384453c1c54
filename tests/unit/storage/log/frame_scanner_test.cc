#include "storage/log/frame_scanner.h"

#include "common/testing/status_matchers.h"
#include "tests/unit/storage/log/log_fixture.h"

namespace garam::storage {
namespace {

class FrameScannerFileTest : public ::testing::Test {
 protected:
  // Batches and private frames of 31 to 400 bytes.
  FrameScannerFileTest() {
    for (size_t i = 0; i < 40; ++i) {
      const std::string payload(i * 37 % 340, static_cast<char>('A' + i));
      frames_.push_back(i % 3 == 0 ? EncodePrivateFrame(static_cast<uint8_t>(EntryKind::kNoop),
                                                        Offset(0), Term(1), LogIndex(1), payload)
                                   : MakeBatch(Offset(0), Term(1), 1, 0, payload));
      const std::string_view bytes = frames_.back().view();
      EXPECT_THAT(file_->Write(end_, {&bytes, 1}), IsOk());
      end_ += std::ssize(bytes);
    }
  }

  FakeFileSystem fs_;
  std::unique_ptr<File> file_ = *fs_.Open("segment", FileSystem::Mode::kCreate);
  std::vector<Bytes> frames_;
  int64_t end_ = 0;
  Frame frame_;
};

TEST_F(FrameScannerFileTest, FindsEveryFrameWhereverTheWindowEnds) {
  for (size_t window = 1; window < 900; window += 7) {
    FrameScanner scanner(*file_, IoMode::kWait, 0, end_, window);
    for (size_t i = 0; i < frames_.size(); ++i) {
      const bool whole = (i + window) % 4 != 0;
      ASSERT_EQ(scanner.Peek(/*whole=*/false, &frame_).value(), FrameFound::kFrame) << window;
      ASSERT_EQ(scanner.Peek(whole, &frame_).value(), FrameFound::kFrame) << window;
      ASSERT_EQ(frame_.size, frames_[i].size()) << window;
      ASSERT_TRUE(!whole || frame_.view() == frames_[i].view()) << window;
      scanner.Skip(frame_);
    }
    EXPECT_EQ(scanner.Peek(/*whole=*/true, &frame_).value(), FrameFound::kEnd);
  }
}

TEST_F(FrameScannerFileTest, ContinuesAfterAReadThatWouldHaveBlocked) {
  FrameScanner scanner(*file_, IoMode::kNoWait, 0, end_, 100);
  int blocked = 0;
  for (const Bytes& expected : frames_) {
    fs_.SetReadsWouldBlock(true);
    blocked += IsWouldBlock(scanner.Peek(/*whole=*/true, &frame_).status());
    fs_.SetReadsWouldBlock(false);
    ASSERT_EQ(scanner.Peek(/*whole=*/true, &frame_).value(), FrameFound::kFrame);
    ASSERT_EQ(frame_.view(), expected.view());
    scanner.Skip(frame_);
  }
  EXPECT_GT(blocked, 0);
}

TEST_F(FrameScannerFileTest, AFrameThatTheFileEndsInIsBad) {
  ASSERT_THAT(file_->Truncate(std::ssize(frames_[0]) + std::ssize(frames_[1]) - 1), IsOk());
  FrameScanner scanner(*file_, IoMode::kWait, std::ssize(frames_[0]), end_, 70);
  EXPECT_EQ(scanner.Peek(/*whole=*/false, &frame_).value(), FrameFound::kFrame);
  EXPECT_EQ(scanner.Peek(/*whole=*/true, &frame_).value(), FrameFound::kBad);
}

}  // namespace
}  // namespace garam::storage
