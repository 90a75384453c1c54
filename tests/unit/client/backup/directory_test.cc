// BackupWriter, the reader and the manifest, on real files.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "client/backup/backup_reader.h"
#include "client/backup/backup_writer.h"
#include "common/testing/status_matchers.h"
#include "common/text/text_file.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

template <class Result>
std::string MessageIn(const Result& result) {
  return std::string(StatusIn(result).message());
}

class BackupDirectoryTest : public testing::Test {
 protected:
  BackupDirectoryTest() { EXPECT_NE(mkdtemp(directory_.data()), nullptr); }
  ~BackupDirectoryTest() override { std::filesystem::remove_all(directory_); }

  std::unique_ptr<BackupWriter> Open(int64_t file_bytes = BackupWriter::kFileBytes) {
    auto writer = BackupWriter::Open(directory_, "cluster", file_bytes).value();
    if (writer->manifest().topics.empty()) {
      writer->manifest().topics.push_back({.name = "t", .partitions = {{}}});
    }
    return writer;
  }
  static void Append(BackupWriter& writer, int64_t offset) {
    BatchBuilder builder;
    builder.base_offset = offset;
    const Chunk chunk{.from = offset, .to = offset + 1, .records = 1, .batches = builder.String()};
    EXPECT_THAT(writer.Append(chunk, 0), IsOk());
  }
  absl::StatusOr<std::vector<int64_t>> ReadOffsets() const {
    ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(directory_));
    std::vector<int64_t> offsets;
    const auto all = [](const Chunk&) { return true; };
    RETURN_IF_ERROR(ReadChunks(directory_, manifest, {all}, [&](Chunk& chunk) {
      offsets.push_back(chunk.from);
      return absl::OkStatus();
    }));
    return offsets;
  }
  std::string Contents(const std::string& name) const {
    return ReadFileBytes(directory_ + "/" + name).value();
  }
  void Store(const std::string& name, const std::string& bytes) const {
    std::ofstream(directory_ + "/" + name, std::ios::binary) << bytes;
  }

  std::string directory_ = testing::TempDir() + "/backup-XXXXXX";
};

TEST_F(BackupDirectoryTest, ALaterRunIgnoresAndRemovesWhatAKilledRunDidNotCommit) {
  auto writer = Open();
  Append(*writer, 0);
  EXPECT_THAT(writer->Commit(), IsOk());
  writer.reset();
  const std::string committed = Contents(DataFileName(0));
  Store(DataFileName(0), committed + "torn");
  Store(DataFileName(1), "unlisted");
  Store("manifest.new", "torn");
  EXPECT_THAT(ReadOffsets().value(), ElementsAre(0));
  writer = Open();
  Append(*writer, 1);
  EXPECT_THAT(writer->Commit(), IsOk());
  EXPECT_THAT(ReadOffsets().value(), ElementsAre(0, 1));
  EXPECT_EQ(Contents(DataFileName(0)), committed);
}

TEST_F(BackupDirectoryTest, AFullFileIsCommittedAndTheRestIsRemovedAfterAFailure) {
  auto writer = Open(/*file_bytes=*/200);
  for (int64_t offset = 0; offset < 5; ++offset) Append(*writer, offset);
  writer.reset();
  EXPECT_THAT(ReadOffsets().value(), ElementsAre(0, 1, 2, 3));
  EXPECT_TRUE(std::filesystem::exists(directory_ + "/" + DataFileName(1)));
  EXPECT_FALSE(std::filesystem::exists(directory_ + "/" + DataFileName(2)));
}

TEST_F(BackupDirectoryTest, EveryChangedByteAndEveryTruncationIsDetected) {
  auto writer = Open();
  Append(*writer, 0);
  Append(*writer, 1);
  EXPECT_THAT(writer->Commit(), IsOk());
  for (const std::string& name : {DataFileName(0), std::string(kManifestName)}) {
    const std::string intact = Contents(name);
    for (size_t at = 0; at < intact.size(); ++at) {
      std::string changed = intact;
      changed[at] ^= 1;
      Store(name, changed);
      EXPECT_THAT(MessageIn(ReadOffsets()), HasSubstr(name + " is damaged")) << at;
      Store(name, intact.substr(0, at));
      EXPECT_THAT(MessageIn(ReadOffsets()), HasSubstr(name + " is damaged")) << at;
    }
    Store(name, intact);
  }
  EXPECT_THAT(ReadOffsets(), IsOk());
}

TEST_F(BackupDirectoryTest, ADataFileMustNotBeASymbolicLink) {
  auto writer = Open();
  Append(*writer, 0);
  EXPECT_THAT(writer->Commit(), IsOk());
  std::filesystem::rename(directory_ + "/" + DataFileName(0), directory_ + "/elsewhere");
  std::filesystem::create_symlink("elsewhere", directory_ + "/" + DataFileName(0));
  EXPECT_THAT(MessageIn(ReadOffsets()), HasSubstr("cannot open"));
}

TEST_F(BackupDirectoryTest, RefusesASecondWriterAnotherClusterAndADirectoryWithOtherFiles) {
  auto writer = Open();
  EXPECT_THAT(MessageIn(BackupWriter::Open(directory_, "cluster")), HasSubstr("another backup"));
  Append(*writer, 0);
  EXPECT_THAT(writer->Commit(), IsOk());
  writer.reset();
  EXPECT_THAT(MessageIn(BackupWriter::Open(directory_, "other")), HasSubstr("of cluster cluster"));
  std::filesystem::remove(directory_ + "/" + kManifestName);
  EXPECT_THAT(MessageIn(BackupWriter::Open(directory_, "cluster")), HasSubstr("is not a backup"));
  EXPECT_THAT(Contents(DataFileName(0)), Not(""));
}

TEST(BackupManifestTest, KeepsNamesThatAreNotUtf8) {
  const std::string odd("a\xc1\\x41\"\n\0z", 10);
  Topic topic{"t", Uuid::FromRaw("0123456789abcdef"), 2, 3, {{"a", odd}}, {{"b", ""}}};
  topic.partitions = {{5, {1'000'000'000'000, 7}, 9, {{odd, {6, odd}}}}};
  topic.saved_ms = 17;
  topic.are_keys_checked = true;
  const Manifest manifest{"cluster", {topic}, {{40, UINT32_MAX}}};
  const std::string bytes = EncodeManifest(manifest);
  EXPECT_THAT(CheckUtf8(bytes), IsOk());
  EXPECT_EQ(DecodeManifest(bytes).value(), manifest);
}

TEST(BackupManifestTest, KeepsAclsAndUsers) {
  const std::string odd("a\xc1\"\n\0z", 6);
  Manifest manifest{"cluster"};
  manifest.acls = {{AclResourceType::kGroup, AclPatternType::kPrefixed, odd, "User:" + odd,
                    "10.0.0.1", AclOperation::kRead, AclPermission::kDeny}};
  manifest.users = {client::User{odd, {{sasl::Mechanism::kScramSha512, 8192}}}};
  manifest.topics = {{.name = "t", .partitions = {{}}, .removed_denials = manifest.acls}};
  EXPECT_EQ(DecodeManifest(EncodeManifest(manifest)).value(), manifest);
}

TEST(BackupManifestTest, AclsAndUsersAreOptionalButChecked) {
  const auto decode = [](const std::string& more) {
    return DecodeManifest(SealManifest(R"({"cluster_id":"c","topics":[],"files":[])" + more + "}"));
  };
  EXPECT_EQ(decode("").value(), Manifest{"c"});
  EXPECT_THAT(EncodeManifest(Manifest{"c"}), Not(HasSubstr("acls")));
  EXPECT_THAT(MessageIn(decode(R"(,"acls":[{}])")), HasSubstr("\"resource_type\" is invalid"));
  EXPECT_THAT(MessageIn(decode(R"(,"users":[{"name":"a","credentials":[{"mechanism":9}]}])")),
              HasSubstr("\"mechanism\" is invalid"));
}

TEST(BackupManifestTest, TellsANewerFormatFromDamage) {
  const auto newer = DecodeManifest("{\"format\":\"garam-backup\",\"version\":2}\nanything");
  EXPECT_TRUE(absl::IsUnimplemented(newer.status()));
  EXPECT_THAT(MessageIn(DecodeManifest(SealManifest(R"({"cluster_id":"c","topics":[]})"))),
              HasSubstr("\"files\" is invalid"));
}

}  // namespace
}  // namespace garam::backup
