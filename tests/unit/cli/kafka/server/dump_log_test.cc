#include <gmock/gmock.h>

#include "cli/kafka/server/dump_log_segment.h"
#include "common/records/batch_bytes.h"
#include "storage/format/frame.h"
#include "tests/unit/cli/kafka/kafka_command_test.h"

namespace garam::cli {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

std::string BatchAt(int64_t offset, std::string_view value) {
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  AppendRecord(batch, 0, "k", value);
  FinishBatch(batch, 1, 1000);
  PatchRecordBatch(batch.data(), Offset(offset), Term(3));
  return batch;
}

class DumpLogTest : public KafkaCommandTest {
 protected:
  absl::Status Dump() {
    out_.str({});
    const auto read = [&](int64_t position, size_t count) -> absl::StatusOr<std::string> {
      EXPECT_LE(count, size_t{1} << 20);
      std::string bytes =
          file_.substr(std::min(static_cast<size_t>(position), file_.size()), count);
      if (after_read_) after_read_(position);
      return bytes;
    };
    return DumpSegment({"d/7.log", std::ssize(file_), read}, settings_, out_, err_);
  }

  const std::string header_{
      storage::EncodeHeader({RaftGroupId(1), LogIndex(1), Offset(7), Term(0)}).view()};
  const size_t second_at_ = header_.size() + BatchAt(7, "one").size();
  std::string file_ = header_ + BatchAt(7, "one") + BatchAt(8, "two");
  DumpSettings settings_{.prints_records = true, .prints_data = true};
  std::function<void(int64_t position)> after_read_;
};

TEST_F(DumpLogTest, SkipsPrivateFramesAndPreallocatedSpace) {
  file_ += std::string(3 << 20, '\0');
  EXPECT_TRUE(Dump().ok());
  EXPECT_THAT(out_.str(), testing::StartsWith("baseOffset: 7 lastOffset: 7 count: 1 "));
  EXPECT_THAT(out_.str(), HasSubstr(" position: 39 CreateTime: 1000 size: 72 "));
  EXPECT_THAT(out_.str(),
              EndsWith("isvalid: true\n| offset: 8 CreateTime: 1000 keySize: 1 valueSize: "
                       "3 sequence: -1 headerKeys: [] key: k payload: two\n"));
}

TEST_F(DumpLogTest, ContinuesAfterAWrongChecksum) {
  file_[second_at_ - 2] = 'x';
  EXPECT_TRUE(Dump().ok());
  EXPECT_THAT(out_.str(), testing::ContainsRegex("isvalid: false.*onx.*isvalid: true.*two"));
}

TEST_F(DumpLogTest, ReportsATruncatedBatch) {
  file_.resize(second_at_ + 65);
  EXPECT_TRUE(Dump().ok());
  EXPECT_THAT(out_.str(), EndsWith("one\nFound 65 invalid bytes at the end of 7.log\n"));
}

TEST_F(DumpLogTest, ZerosBeforeMoreDataAreNotTheEnd) {
  file_.insert(second_at_, 2 << 20, '\0');
  EXPECT_EQ(Dump().message(), "d/7.log, position 111: no record batch begins here");
}

TEST_F(DumpLogTest, ABatchThatIsWrittenDuringTheDumpIsNotDamage) {
  const std::string later = file_;
  file_.replace(second_at_, later.size(), later.size() - second_at_, '\0');
  after_read_ = [&](int64_t position) {
    if (static_cast<size_t>(position) == second_at_) file_ = later;
  };
  EXPECT_TRUE(Dump().ok());
  EXPECT_THAT(out_.str(), EndsWith("payload: two\n"));
}

TEST_F(DumpLogTest, NoDamagedByteGoesUnnoticed) {
  const std::string whole = file_;
  ASSERT_TRUE(Dump().ok());
  const std::string undamaged = out_.str();
  for (size_t at = 0; at < whole.size(); ++at) {
    for (const int bits : {0x01, 0x20, 0x7f, 0xff}) {
      file_ = whole;
      file_[at] = static_cast<char>(file_[at] ^ bits);
      EXPECT_TRUE(!Dump().ok() || out_.str() != undamaged) << at;
    }
  }
}

TEST_F(DumpLogTest, StopsAtTheLimitAndListsGapsInOffsets) {
  file_ += BatchAt(11, "far") + BatchAt(12, "end");
  settings_.batch_bytes_max = 4 * 72 - 1;
  EXPECT_TRUE(Dump().ok());
  EXPECT_THAT(out_.str(), EndsWith("far\n"));
  EXPECT_EQ(err_.str(), "Non-consecutive offsets in d/7.log\n  8 is followed by 11\n");
}

TEST_F(DumpLogTest, DecodesNumbersOfTheRightSizeOnly) {
  file_ = BatchAt(0, std::string("\0\0\1\0", 4)) + BatchAt(1, "abc");
  settings_.value_decoder = DumpSettings::Decoder::kInteger;
  EXPECT_EQ(Dump().message(), "d/7.log, position 73: 3 bytes are not an integer");
  EXPECT_THAT(out_.str(), HasSubstr("payload: 256\n"));
}

TEST_F(DumpLogTest, RejectsADecoderOfInternalTopics) {
  EXPECT_EQ(Run("kafka-dump-log --files 0.log --offsets-decoder"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("--offsets-decoder is not supported"));
}

}  // namespace
}  // namespace garam::cli
