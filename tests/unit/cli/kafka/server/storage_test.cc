#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "cli/kafka/commands.h"
#include "common/text/properties.h"
#include "common/text/text_file.h"
#include "common/uuid.h"
#include "security/sasl/scram_users.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::cli {
namespace {

using testing::HasSubstr;

class StorageTest : public testing::Test {
 protected:
  StorageTest() {
    std::filesystem::remove_all(directory_);
    std::filesystem::create_directories(directory_);
    std::ofstream(config_) << "node.id=4\nlog.dirs=" << data_ << ",elsewhere\n";
  }
  ~StorageTest() override { std::filesystem::remove_all(directory_); }

  int Run(std::vector<std::string> words) {
    out_.str({});
    err_.str({});
    client::FakeNetwork network(1);
    Invocation invocation{"kafka-storage", std::move(words), in_, out_, err_, network};
    return RunKafkaStorage(invocation);
  }
  int Format(const std::string& cluster, std::vector<std::string> more = {}) {
    std::vector<std::string> words{"format", "-t", cluster, "-c", config_};
    words.insert(words.end(), more.begin(), more.end());
    return Run(words);
  }

  const std::string directory_ = testing::TempDir() + "storage_test";
  const std::string config_ = directory_ + "/server.properties";
  const std::string data_ = directory_ + "/data";
  std::istringstream in_;
  std::ostringstream out_;
  std::ostringstream err_;
};

TEST_F(StorageTest, FormatsOnce) {
  EXPECT_EQ(Format("the-id", {"--standalone"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Formatting dynamic metadata voter directory " + data_ +
                            " with metadata.version 4.4-IV2.\n");
  EXPECT_EQ(Run({"info", "-c", config_}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("Found metadata: {cluster.id=the-id, directory.id="));
  EXPECT_THAT(out_.str(), HasSubstr(", node.id=4, version=1}\n"));
  EXPECT_EQ(Format("the-id", {"--standalone"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("is already formatted. Use --ignore-formatted"));
  EXPECT_EQ(Format("the-id", {"-s", "-g"}), 0) << err_.str();
  EXPECT_EQ(Format("another", {"-s", "-g"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("Expected another, but read the-id"));
}

TEST_F(StorageTest, ChoosesTheDirectoryThatTheBrokerUses) {
  std::filesystem::create_directories(data_);
  std::ofstream(config_) << "node.id=4\nlog.dirs=" << directory_ << "," << data_ << "\n";
  std::ofstream(data_ + "/node.identity") << "node.id=4\ncluster.id=own\n";
  for (const char* first : {"node.id=4\n", "node.id=5\ncluster.id=other\n"}) {
    std::ofstream(directory_ + "/node.identity") << first;
    EXPECT_EQ(Run({"info", "-c", config_}), 0);
    EXPECT_THAT(out_.str(), HasSubstr("cluster.id=own"));
  }
  std::ofstream(directory_ + "/node.identity") << "node.id=4\ncluster.id=own\n";
  EXPECT_EQ(Run({"info", "-c", config_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("list only the one to use"));
}

TEST_F(StorageTest, AnIdentityFileWithAClusterIdCountsAsFormatted) {
  std::filesystem::create_directories(data_);
  std::ofstream(data_ + "/node.identity") << "version=1\nnode.id=4\n";
  EXPECT_EQ(Run({"info", "-c", config_}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("is not formatted."));
  std::ofstream(data_ + "/node.identity") << "version=1\nnode.id=4\ncluster.id=formed\n";
  EXPECT_EQ(Run({"info", "-c", config_}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("{cluster.id=formed, node.id=4, version=1}"));
  EXPECT_EQ(Format("the-id", {"-s"}), 1);
}

TEST_F(StorageTest, RefusesDataWithoutAnIdentityAsTheBrokerDoes) {
  std::filesystem::create_directories(data_ + "/__cluster_metadata-0.0");
  std::ofstream(data_ + "/__cluster_metadata-0.0/partition.properties") << "version=1\n";
  std::ofstream(config_) << "node.id=4\nlog.dirs=" << directory_ << "/new," << data_ << "\n";
  const std::string reason = data_ + " has the metadata of a cluster, but no node.identity";
  EXPECT_EQ(Format("the-id", {"--standalone"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr(reason));
  EXPECT_EQ(Run({"info", "-c", config_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr(reason));
}

TEST_F(StorageTest, RequiresExactlyOneQuorumSetting) {
  EXPECT_EQ(Format("the-id"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("you must specify one of the following: --standalone"));
  std::ofstream(config_, std::ios::app) << "controller.quorum.voters=4@localhost:9093\n";
  EXPECT_EQ(Format("the-id", {"-s"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("You cannot specify controller.quorum.voters and"));
  EXPECT_EQ(Format("the-id"), 0) << err_.str();
}

TEST_F(StorageTest, AddScramStoresCredentialsWithoutThePasswords) {
  const std::string file = data_ + "/" + sasl::kScramUsersFileName;
  EXPECT_EQ(Format("the-id", {"-s", "--add-scram", "SCRAM-SHA-256=[password=hunter2]"}), 1);
  EXPECT_FALSE(std::filesystem::exists(data_));
  ASSERT_EQ(Format("the-id", {"-s", "--add-scram", "SCRAM-SHA-256=[name=a,password=hunter2]", "-S",
                              "SCRAM-SHA-512=[name=b,password=hunter2]"}),
            0)
      << err_.str();
  EXPECT_EQ(static_cast<int>(std::filesystem::status(file).permissions()), 0600);
  EXPECT_EQ(Format("the-id", {"-s", "-g", "-S", "SCRAM-SHA-256=[name=c,password=x]"}), 0);
  const std::string text = ReadFileBytes(file).value_or("");
  EXPECT_THAT(text, testing::Not(HasSubstr("hunter2")));
  const auto users = sasl::DecodeScramUsers(text);
  ASSERT_TRUE(users.ok()) << users.status();
  EXPECT_THAT(*users, testing::ElementsAre(testing::Field(&sasl::ScramUser::name, "a"),
                                           testing::Field(&sasl::ScramUser::name, "b")));
}

TEST_F(StorageTest, RandomUuidsDiffer) {
  EXPECT_EQ(Run({"random-uuid"}), 0);
  const std::string first = out_.str();
  EXPECT_TRUE(Uuid::Parse(first.substr(0, first.size() - 1)));
  EXPECT_EQ(Run({"random-uuid"}), 0);
  EXPECT_NE(out_.str(), first);
}

}  // namespace
}  // namespace garam::cli
