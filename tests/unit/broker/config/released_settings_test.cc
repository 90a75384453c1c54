// Every key and boundary value with which a release started is still accepted. The tables in
// tests/released_settings/ explain their format.
#include <filesystem>
#include <fstream>

#include "absl/strings/str_split.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

struct ReleasedKey {
  std::string name;
  bool depends_on_others = false;
  std::vector<std::string> values;
};

std::vector<ReleasedKey> ReadRelease(const std::filesystem::path& path) {
  std::vector<ReleasedKey> keys;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.starts_with('#')) continue;
    const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    ReleasedKey& key = keys.emplace_back();
    key.depends_on_others = line.starts_with('&');
    key.name = words[0].substr(key.depends_on_others ? 1 : 0);
    key.values.assign(words.begin() + 1, words.end());
    if (key.values.empty()) key.values = {"0", "9223372036854775807", "-1", "1", "a.B", "caf\xE9"};
  }
  return keys;
}

class ReleasedSettingsTest : public ConfigFixture {
 protected:
  ReleasedSettingsTest() {
    for (const auto& entry : std::filesystem::directory_iterator(GARAM_RELEASED_SETTINGS_DIR)) {
      releases_[entry.path().stem()] = ReadRelease(entry.path());
    }
  }

  absl::Status StatusOf(const std::string& file) {
    sources_.file_bytes = file;
    return Load().status();
  }

  std::map<std::string, std::vector<ReleasedKey>> releases_;
};

TEST_F(ReleasedSettingsTest, TheTablesAreRead) {
  EXPECT_GT(releases_["729dd57"].size(), 400U);
  EXPECT_GT(releases_["fe85069"].size(), 30U);
  EXPECT_GT(releases_["72d49aba"].size(), 30U);
}

TEST_F(ReleasedSettingsTest, EachValueIsAcceptedAlone) {
  for (const auto& [release, keys] : releases_) {
    for (const ReleasedKey& key : keys) {
      if (key.depends_on_others) continue;
      for (const std::string& value : key.values) {
        EXPECT_THAT(StatusOf(key.name + "=" + value), IsOk()) << release;
      }
    }
  }
}

TEST_F(ReleasedSettingsTest, EachColumnIsAcceptedAsAWhole) {
  for (const auto& [release, keys] : releases_) {
    for (size_t column = 0;; ++column) {
      std::string file;
      for (const ReleasedKey& key : keys) {
        if (column < key.values.size()) file += key.name + "=" + key.values[column] + "\n";
      }
      if (file.empty()) break;
      EXPECT_THAT(StatusOf(file), IsOk()) << release << ", column " << column;
    }
  }
}

TEST_F(ReleasedSettingsTest, ADataDirectoryMayBeNamedInAnotherCodePage) {
  EXPECT_EQ(Config("log.dirs=/srv/caf\xE9").data_dir, "/srv/caf\xE9");
}

}  // namespace
}  // namespace garam
