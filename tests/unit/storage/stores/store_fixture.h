// The fixture of the tests of the object stores.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "common/testing/status_matchers.h"
#include "storage/stores/open_store.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::storage {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

// An error that is not "no such object", and has this text.
MATCHER_P(IsUnavailableBecause, text, "") {
  const absl::Status& status = StatusIn(arg);
  *result_listener << "the status is " << status;
  return absl::IsUnavailable(status) && ErrcOf(status) == Errc::kStorage &&
         std::string(status.message()).contains(text);
}

MATCHER(IsMissingObject, "") {
  const absl::Status& status = StatusIn(arg);
  *result_listener << "the status is " << status;
  return absl::IsNotFound(status) && ErrcOf(status) == Errc::kStorage;
}

template <class Result>
std::string MessageIn(const Result& result) {
  return std::string(StatusIn(result).message());
}

// Its read number `failing_read`, counted from 0, fails.
class PiecesBody final : public ObjectBody {
 public:
  explicit PiecesBody(std::vector<std::string> pieces, int failing_read = -1)
      : pieces_(std::move(pieces)), reads_left_(failing_read) {}

  static absl::Status Failure() { return absl::DataLossError("a frame is damaged"); }

  int64_t size() const override {
    size_t bytes = 0;
    for (const std::string& piece : pieces_) bytes += piece.size();
    return static_cast<int64_t>(bytes);
  }
  size_t piece_count() const override { return pieces_.size(); }
  absl::StatusOr<Bytes> Piece(size_t index) override {
    if (reads_left_-- == 0) return Failure();
    return Bytes::Copy(pieces_[index]);
  }

 private:
  const std::vector<std::string> pieces_;
  int reads_left_;
};

class StoreFixture : public ::testing::Test {
 protected:
  void Open() { store_ = OpenObjectStore(settings_, environment_).value(); }

  absl::Status Put(const std::string& key, std::string text) {
    BytesBody body(Bytes::Take(std::move(text)));
    return store_->Put(key, body);
  }

  // The keys of a page, followed by "..." if it has more.
  std::vector<std::string> Keys(const std::string& prefix, const std::string& after = "",
                                size_t keys_max = 1000) {
    const ObjectPage page = store_->List(prefix, after, keys_max).value();
    std::vector<std::string> keys;
    for (const ObjectInfo& object : page.objects) keys.push_back(object.key);
    if (page.has_more) keys.emplace_back("...");
    return keys;
  }

  // Returns its path.
  std::string WriteFile(const std::string& name, std::string_view text) {
    const std::string path = folder_.path() + "/" + name;
    std::ofstream(path) << text;
    return path;
  }

  TemporaryFolder folder_;
  StoreTexts settings_;
  StoreTexts environment_;
  std::unique_ptr<ObjectStore> store_;
};

}  // namespace garam::storage
