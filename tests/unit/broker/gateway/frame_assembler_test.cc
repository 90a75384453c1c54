#include "broker/gateway/frame_assembler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>

#include "common/endian.h"
#include "common/status.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::string Framed(std::string_view body) {
  std::string out(4, '\0');
  StoreBigEndian<int32_t>(out.data(), static_cast<int32_t>(body.size()));
  return out + std::string(body);
}

class FrameAssemblerTest : public ::testing::Test {
 protected:
  // As recvs would: first into direct(), the rest into scratch where that is welcome. Stops when
  // the frame under way has to wait; the number of bytes that were taken.
  size_t ReceiveSome(std::string_view bytes) {
    size_t taken = 0;
    while (taken < bytes.size() && assembler_.wanted_bytes() == 0) {
      const std::string_view next = bytes.substr(taken);
      const std::span<char> direct = assembler_.direct();
      const size_t head = std::min(direct.size(), next.size());
      if (head > 0) std::memcpy(direct.data(), next.data(), head);
      const std::string_view more = assembler_.takes_more() ? next.substr(head) : "";
      status_ = assembler_.Received(head, more, frames_);
      taken += head + more.size();
      if (!status_.ok()) break;
    }
    return taken;
  }
  absl::Status Receive(std::string_view bytes) {
    EXPECT_TRUE(ReceiveSome(bytes) == bytes.size() || !status_.ok());
    return status_;
  }
  std::vector<std::string> Bodies() {
    std::vector<std::string> bodies;
    for (const Frame& frame : frames_) bodies.emplace_back(frame.bytes.view());
    return bodies;
  }

  MemoryBudget budget_{1000};
  IncomingMemory incoming_{100'000};
  FrameAssembler assembler_{budget_, incoming_, 500'000};
  absl::Status status_;
  std::deque<Frame> frames_;
};

TEST_F(FrameAssemblerTest, CutsManyFramesOfOneRecv) {
  ASSERT_TRUE(Receive(Framed("one") + Framed("two") + Framed("three")).ok());
  EXPECT_THAT(Bodies(), ElementsAre("one", "two", "three"));
}

TEST_F(FrameAssemblerTest, JoinsWhatComesByteByByte) {
  for (const char byte : Framed("hello") + Framed("x")) ASSERT_TRUE(Receive({&byte, 1}).ok());
  EXPECT_THAT(Bodies(), ElementsAre("hello", "x"));
}

TEST_F(FrameAssemblerTest, JoinsAtEveryCut) {
  const std::string stream = Framed("a") + Framed(std::string(6000, 'b')) + Framed("ccc");
  for (size_t cut = 0; cut <= stream.size(); ++cut) {
    frames_.clear();
    ASSERT_TRUE(Receive(stream.substr(0, cut)).ok());
    ASSERT_TRUE(Receive(stream.substr(cut)).ok());
    EXPECT_THAT(Bodies(), ElementsAre("a", std::string(6000, 'b'), "ccc"));
  }
}

TEST_F(FrameAssemblerTest, GoesOnFromTheFirstFewBytesOfAFrame) {
  std::string body;
  for (int i = 0; body.size() < 30'000; ++i) body += std::to_string(i);
  body.resize(30'000);
  const std::string stream = Framed(body) + Framed("next");
  for (const size_t first : {1, 3, 4, 5, 4098}) {
    for (const size_t second : {4099, 4100, 9000, 30'003, 30'004, 30'005, 30'012}) {
      frames_.clear();
      ASSERT_TRUE(Receive(stream.substr(0, first)).ok());
      ASSERT_TRUE(Receive(stream.substr(first, second - first)).ok());
      ASSERT_TRUE(Receive(stream.substr(second)).ok());
      EXPECT_THAT(Bodies(), ElementsAre(body, "next")) << first << ", " << second;
      EXPECT_EQ(incoming_.used(), 0U);
    }
  }
}

TEST_F(FrameAssemblerTest, RefusesALengthThatComesInPieces) {
  ASSERT_TRUE(Receive("\x7f\xff").ok());
  EXPECT_FALSE(Receive("\xff\xff").ok());
}

TEST_F(FrameAssemblerTest, RefusesLengthsThatAreNotAcceptable) {
  EXPECT_FALSE(Receive(std::string(4, '\0')).ok());
  FrameAssembler other(budget_, incoming_, 5000);
  EXPECT_FALSE(other.Received(0, "\xff\xff\xff\xff", frames_).ok());
  FrameAssembler third(budget_, incoming_, 5000);
  EXPECT_FALSE(third.Received(0, Framed(std::string(5001, 'x')), frames_).ok());
  EXPECT_THAT(frames_, IsEmpty());
}

TEST_F(FrameAssemblerTest, ChargesEachFrameUntilItsChargeDies) {
  ASSERT_TRUE(Receive(Framed("12345678") + Framed("12345678")).ok());
  EXPECT_EQ(budget_.used(), 24U);
  frames_.pop_front();
  EXPECT_EQ(budget_.used(), 12U);
  frames_.clear();
  EXPECT_EQ(budget_.used(), 0U);
}

TEST_F(FrameAssemblerTest, ChargesWhatHasArrivedNotWhatIsAnnounced) {
  const std::string stream = Framed(std::string(400'000, 'x'));
  ASSERT_TRUE(Receive(stream.substr(0, 4)).ok());
  EXPECT_EQ(incoming_.used(), 0U);
  for (size_t taken = 4; taken < 20'000; taken += 1000) {
    ASSERT_TRUE(Receive(stream.substr(taken, 1000)).ok());
    EXPECT_LE(incoming_.used(), 4 * (taken + 1000));
  }
}

TEST_F(FrameAssemblerTest, WaitsInTheMiddleOfALargeFrameAndGoesOn) {
  // Somebody else is half-way, and goes beyond the limit.
  IncomingMemory::Share other;
  ASSERT_TRUE(incoming_.Grow(200'000, other));
  const std::string body(50'000, 'x');
  const std::string stream = Framed(body) + Framed("next");
  const size_t taken = ReceiveSome(stream.substr(0, 10'004));
  EXPECT_EQ(taken, 10'004U);
  EXPECT_EQ(assembler_.wanted_bytes(), 30'000U);
  EXPECT_TRUE(assembler_.direct().empty());
  other = IncomingMemory::Share();
  IncomingMemory::Share share;
  ASSERT_TRUE(incoming_.Grow(30'000, share));
  assembler_.Grant(std::move(share));
  ASSERT_TRUE(Receive(stream.substr(taken)).ok());
  EXPECT_THAT(Bodies(), ElementsAre(body, "next"));
  EXPECT_EQ(incoming_.used(), 0U);
}

TEST_F(FrameAssemblerTest, HoldsNoMemoryBetweenFrames) {
  ASSERT_TRUE(Receive(Framed(std::string(20'000, 'x')).substr(0, 9000)).ok());
  ASSERT_TRUE(Receive(Framed(std::string(20'000, 'x')).substr(9000)).ok());
  frames_.clear();
  EXPECT_EQ(budget_.used() + incoming_.used(), 0U);
  EXPECT_TRUE(assembler_.direct().empty());
}

}  // namespace
}  // namespace garam
