// Recovery detects a corrupt term in a batch above the durable mark, and rejects no intact batch.
#include "storage/log/term_check.h"

#include <cerrno>

#include "tests/unit/storage/log/log_fixture.h"

namespace garam::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr int64_t kTermAt = 12;

class TermCheckTest : public LogFixture {
 protected:
  // The mark covers "a" and no later entry, because the clock stands still.
  TermCheckTest() {
    term_ = Term(5);
    Open();
    Append("a");
  }
  void BeginTerm(Term term) {
    term_ = term;
    Write({Private(EntryKind::kNoop)});
  }
  // Returns the position of the batch.
  int64_t AppendAt(std::string_view payload) {
    const int64_t position = log_->size_bytes();
    Append(payload);
    return position;
  }
  // Ends the process, and expects that every flipped bit in the term of the batch at `position`
  // leaves `kept`.
  void ExpectEachBitDetected(int64_t position, const std::vector<std::string>& kept) {
    const std::string path = SegmentPaths().back();
    KillProcess();
    const std::string whole = fs_.Content(path);
    for (int bit = 0; bit < 32; ++bit) {
      fs_.SetContent(path, whole);
      fs_.FlipBit(path, position + kTermAt + bit / 8, bit % 8);
      Open();
      EXPECT_EQ(Payloads(), kept) << "bit " << bit;
      Drop();
    }
  }
  std::vector<std::string> CheckFiles() {
    std::vector<std::string> names = *fs_.List(kDir);
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(kCleanedSuffix); });
    return names;
  }
  static std::string PathOf(const TermCheck& check) {
    return absl::StrCat(kDir, "/", check.FileName());
  }
};

TEST_F(TermCheckTest, TheLastBatchIsChecked) {
  Append("b");
  ExpectEachBitDetected(AppendAt("c"), {"a", "b"});
}

TEST_F(TermCheckTest, TheLastBatchBeforeALaterTermIsChecked) {
  const int64_t position = AppendAt("b");
  BeginTerm(Term(7));
  Append("c");
  ExpectEachBitDetected(position, {"a"});
}

TEST_F(TermCheckTest, ABatchThatBeginsATermIsChecked) {
  term_ = Term(7);
  ExpectEachBitDetected(AppendAt("b"), {"a"});
}

TEST_F(TermCheckTest, ABatchIsCheckedAfterATruncationOfTheCheckedBatch) {
  Append("b");
  term_ = Term(9);
  Append("c");
  term_ = Term(5);
  PlanFrom(LogIndex(2), Offset(1));
  Write({}, LogIndex(2));
  ExpectEachBitDetected(AppendAt("d"), {"a"});
}

TEST_F(TermCheckTest, ABatchThatBeginsATermSurvivesAPowerLoss) {
  for (const char* payload : {"b", "c"}) {
    term_ = term_ + 1;
    Append(payload);
  }
  Crash();
  Open();
  EXPECT_THAT(Payloads(), ElementsAre("a", "b", "c"));
}

TEST_F(TermCheckTest, ATermThatANoopBeginsNeedsNoOtherFile) {
  const size_t syncs = fs_.CountOf(FakeFileSystem::Call::kSyncDirectory);
  BeginTerm(Term(6));
  Append("b");
  EXPECT_EQ(fs_.CountOf(FakeFileSystem::Call::kSyncDirectory), syncs);
  Close();
  Open();
  Append("c");
  EXPECT_THAT(CheckFiles(), ElementsAre("term-check.1.5.cleaned"));
}

// Earlier releases delete the file, and may then write a batch that begins a term.
TEST_F(TermCheckTest, ALogWithoutTheFileOpensWholeAndIsCheckedFromItsNextBatch) {
  term_ = Term(6);
  Append("b");
  KillProcess();
  ASSERT_TRUE(RemoveTermChecks(fs_, kDir).ok());
  Open();
  EXPECT_THAT(Payloads(), ElementsAre("a", "b"));
  Append("c");
  ExpectEachBitDetected(AppendAt("d"), {"a", "b", "c"});
}

TEST_F(TermCheckTest, SeveralFilesAreIgnoredAndDeleted) {
  term_ = Term(6);
  Append("b");
  KillProcess();
  ASSERT_TRUE(fs_.Open(PathOf({LogIndex(1), Term(5)}), FileSystem::Mode::kCreate).ok());
  Open();
  EXPECT_THAT(Payloads(), ElementsAre("a", "b"));
  EXPECT_THAT(CheckFiles(), IsEmpty());
}

TEST_F(TermCheckTest, AReplacementThatTheProcessDidNotSyncIsSyncedAtTheNextStart) {
  KillProcess();
  ASSERT_TRUE(ReplaceTermCheck(fs_, kDir, {LogIndex(2), Term(6)}).ok());
  Open();
  Crash();
  EXPECT_THAT(CheckFiles(), ElementsAre("term-check.2.6.cleaned"));
}

TEST_F(TermCheckTest, ABatchWaitsWhileItsFileCannotBeCreated) {
  fs_.SetFaults([](FakeFileSystem::Call call, const std::string&) {
    return call == FakeFileSystem::Call::kCreate ? ENOSPC : 0;
  });
  term_ = Term(6);
  Append("b");
  EXPECT_EQ(log_->written_index(), LogIndex(1));
  fs_.SetFaults(nullptr);
  home_.RunFor(kPassingErrorRetry);
  Settle();
  EXPECT_EQ(log_->durable_index(), LogIndex(2));
  EXPECT_THAT(CheckFiles(), ElementsAre("term-check.2.6.cleaned"));
}

TEST(TermCheckNameTest, OnlyItsOwnNamesAreParsed) {
  EXPECT_EQ(TermCheck::FromFileName("term-check.12.3.cleaned"), (TermCheck{LogIndex(12), Term(3)}));
  for (const char* name : {"other.12.3.cleaned", "term-check.012.3.cleaned", "term-check.12.3.log",
                           "term-check.12.cleaned", "term-check.12.99999999999.cleaned"}) {
    EXPECT_EQ(TermCheck::FromFileName(name), std::nullopt) << name;
  }
}

}  // namespace
}  // namespace garam::storage
