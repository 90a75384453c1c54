#include <filesystem>
#include <future>

#include "storage/stores/basic_store.h"
#include "tests/unit/storage/stores/store_fixture.h"

namespace garam::storage {
namespace {

namespace fs = std::filesystem;

class DirectoryStoreTest : public StoreFixture {
 protected:
  DirectoryStoreTest() {
    settings_ = {{"dir", root_}};
    Open();
  }

  std::vector<std::string> Paths() const {
    std::vector<std::string> paths;
    for (const auto& entry : fs::recursive_directory_iterator(root_)) {
      paths.push_back(entry.path().lexically_relative(root_));
    }
    std::ranges::sort(paths);
    return paths;
  }

  const std::string root_ = folder_.path() + "/root";
};

TEST_F(DirectoryStoreTest, ReadsRangesOfTheLastPut) {
  ASSERT_THAT(Put("a/b/c", "old"), IsOk());
  PiecesBody body({"012", "", "3456"});
  ASSERT_THAT(store_->Put("a/b/c", body), IsOk());
  EXPECT_EQ(store_->Get("a/b/c", 2, 5).value().view(), "23456");
  EXPECT_THAT(store_->Get("a/b/c", 2, 6), IsUnavailableBecause("shorter"));
  for (const char* key : {"a/b/d", "a/b", "a/b/c/d"}) {
    EXPECT_THAT(store_->Get(key, 0, 1), IsMissingObject()) << key;
  }
  EXPECT_THAT(store_->List("", "", 9).value().objects, ElementsAre(ObjectInfo{"a/b/c", 7}));
}

TEST_F(DirectoryStoreTest, TheRequestTimeoutApplies) {
  EXPECT_EQ(ParseStoreSettings({{"dir", root_}, {store_key::kTimeoutMs, "7"}}).value().timeout,
            Millis(7));
}

TEST_F(DirectoryStoreTest, AFailedPutLeavesTheOldObjectAndNoFile) {
  ASSERT_THAT(Put("k", "old"), IsOk());
  PiecesBody body({"new", "er"}, 1);
  EXPECT_EQ(store_->Put("k", body), PiecesBody::Failure());
  EXPECT_EQ(store_->Get("k", 0, 3).value().view(), "old");
  EXPECT_THAT(Paths(), ElementsAre(".uploads", "k"));
}

TEST_F(DirectoryStoreTest, EveryPageFollowsTheByteOrderOfKeys) {
  const std::vector<std::string> all = {"a-b",   "a.b/x", "a/b-/x", "a/b/x",
                                        "a/b/y", "a/b0",  "a0",     "b"};
  for (const std::string& key : all) ASSERT_THAT(Put(key, ""), IsOk());
  for (const char* empty : {"a/a1", "a/a2/a", "a/a3", "a/a4"})
    fs::create_directories(root_ + "/" + empty);
  std::vector<std::string> afters = all;
  afters.insert(afters.end(), {"", "a", "a/", "a/b", "a/b/", "c"});
  for (const char* prefix : {"", "a", "a/", "a/b", "a/b/", "a/b/y", "none/"}) {
    for (const std::string& after : afters) {
      for (const size_t keys_max : {1, 2, 100}) {
        std::vector<std::string> expected = all;
        std::erase_if(expected,
                      [&](const auto& key) { return key <= after || !key.starts_with(prefix); });
        if (expected.size() > keys_max) {
          expected.resize(keys_max);
          expected.emplace_back("...");
        }
        EXPECT_EQ(Keys(prefix, after, keys_max), expected) << prefix << " after " << after;
      }
    }
  }
}

TEST_F(DirectoryStoreTest, DeleteRemovesEmptyDirectoriesAndAbandonedUploads) {
  ASSERT_THAT(Put("a/b/c", "x"), IsOk());
  ASSERT_THAT(Put("a/d", "x"), IsOk());
  WriteFile("root/.uploads/running", "x");
  fs::last_write_time(WriteFile("root/.uploads/abandoned", "x"),
                      fs::file_time_type::clock::now() - std::chrono::hours(2));
  Open();
  EXPECT_THAT(store_->Delete("a/b/c"), IsOk());
  EXPECT_THAT(store_->Delete("a/b/c"), IsOk());
  EXPECT_THAT(Paths(), ElementsAre(".uploads", ".uploads/running", "a", "a/d"));
  EXPECT_THAT(Keys(""), ElementsAre("a/d"));
}

TEST_F(DirectoryStoreTest, APutSurvivesTheRemovalOfItsDirectoryByAnotherStore) {
  const auto churn = [this](const std::string& key) {
    const auto store = OpenObjectStoreAt(root_, {}).value();
    for (int i = 0; i < 30; ++i) {
      BytesBody body(Bytes::Copy("x"));
      EXPECT_THAT(store->Put(key, body), IsOk());
      EXPECT_THAT(store->Get(key, 0, 1), IsOk());
      EXPECT_THAT(store->Delete(key), IsOk());
    }
  };
  std::future<void> other = std::async(std::launch::async, churn, "a/b/1");
  churn("a/b/2");
  other.get();
  EXPECT_THAT(Paths(), ElementsAre(".uploads"));
}

TEST_F(DirectoryStoreTest, AnUnmountedRootIsNoEmptyStore) {
  ASSERT_THAT(Put("k", "x"), IsOk());
  fs::rename(root_, root_ + "-away");
  for (const char* cause : {"does not exist", "replaced by an empty one"}) {
    EXPECT_THAT(store_->Get("k", 0, 1), IsUnavailableBecause(cause));
    EXPECT_THAT(store_->List("", "", 1), IsUnavailableBecause(cause));
    EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause(cause));
    EXPECT_THAT(Put("k", "y"), IsUnavailableBecause(cause));
    fs::create_directory(root_);
  }
  fs::copy(root_ + "-away", root_, fs::copy_options::recursive);
  EXPECT_EQ(store_->Get("k", 0, 1).value().view(), "x");
}

TEST_F(DirectoryStoreTest, KeysStayBelowThePrefix) {
  settings_["key.prefix"] = "/p/q";
  Open();
  EXPECT_EQ(store_->name(), root_ + "/p/q");
  ASSERT_THAT(Put("k", "x"), IsOk());
  for (const char* key : {"", "../k", "/k", "a//k", "k/", ".k", "a b"}) {
    EXPECT_THAT(Put(key, "x"), IsUnavailableBecause("not valid")) << key;
  }
  EXPECT_THAT(store_->List("../", "", 1), IsUnavailableBecause("not valid"));
  EXPECT_THAT(Paths(), ElementsAre(".uploads", "p", "p/q", "p/q/k"));
  EXPECT_THAT(Keys(""), ElementsAre("k"));
  EXPECT_THAT(Keys("", "k"), IsEmpty());
}

// Without the limits, both calls would usually succeed before the cancellation.
TEST_F(DirectoryStoreTest, CancelEndsTheWaitsForTheRates) {
  const std::string text(100'000, 'x');
  ASSERT_THAT(Put("k", text), IsOk());
  settings_["copy.max.bytes.per.second"] = settings_["fetch.max.bytes.per.second"] = "1";
  Open();
  ASSERT_THAT(store_->Get("k", 0, text.size()), IsOk());
  auto get = std::async(std::launch::async, [&] { return store_->Get("k", 0, 1); });
  auto put = std::async(std::launch::async, [&] { return Put("other", text); });
  EXPECT_EQ(get.wait_for(Millis(100)), std::future_status::timeout);
  store_->Cancel();
  EXPECT_THAT(get.get(), IsUnavailableBecause("cancelled"));
  EXPECT_THAT(put.get(), IsUnavailableBecause("cancelled"));
  EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause("cancelled"));
  EXPECT_THAT(Paths(), ElementsAre(".uploads", "k"));
}

TEST_F(DirectoryStoreTest, AHigherRateEndsTheWaitsForTheEarlierOne) {
  const std::string text(100'000, 'x');
  ASSERT_THAT(Put("k", text), IsOk());
  store_->SetRates({.put = 1, .get = 1});
  ASSERT_THAT(store_->Get("k", 0, text.size()), IsOk());
  auto get = std::async(std::launch::async, [&] { return store_->Get("k", 0, 1); });
  auto put = std::async(std::launch::async, [&] { return Put("other", text); });
  EXPECT_EQ(get.wait_for(Millis(300)), std::future_status::timeout);
  EXPECT_EQ(put.wait_for(Millis(0)), std::future_status::timeout);
  store_->SetRates({});
  EXPECT_THAT(get.get(), IsOk());
  EXPECT_THAT(put.get(), IsOk());
}

TEST(TransferPaceTest, EachTransferDelaysTheNextAndIdleTimeIsNotSaved) {
  TransferPace pace(1000);
  const MonoTime now(std::chrono::hours(1));
  const MonoTime first = pace.Reserve(2000, now);
  EXPECT_LE(first, now);
  EXPECT_EQ(pace.Reserve(500, now), first + Millis(2000));
  EXPECT_EQ(pace.Reserve(1, now), first + Millis(2500));
  const MonoTime later = now + std::chrono::hours(1);
  EXPECT_LE(pace.Reserve(1000, later), later);
  EXPECT_EQ(pace.Reserve(1, later), later + Millis(900));
}

}  // namespace
}  // namespace garam::storage
