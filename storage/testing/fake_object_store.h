// An object store in memory that fails on request. Each broker has its own client, and the clients
// of one bucket share its objects.
//
// Threads: one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/remote/object_store.h"

namespace garam::storage {

class FakeObjectStore final : public ObjectStore {
 public:
  enum class Call { kPut, kGet, kList, kDelete };
  enum class Fault {
    kNone,
    kFail,
    kLoseResponse,  // The call takes effect, and fails.
    kDelayEffect,   // The call fails, and a write waits in Bucket::late_writes.
  };

  struct Bucket {
    // Lets the delayed writes take effect, in their order.
    void ApplyLateWrites();

    std::map<std::string, std::string> objects;
    std::function<Fault(Call, const std::string& key)> fault;  // Unset: no call fails.
    std::vector<std::function<void()>> late_writes;
    std::map<Call, int> calls;
    TransferRates rates;  // The last ones that any broker has set.
  };

  explicit FakeObjectStore(Bucket& bucket) : bucket_(bucket) {}

  std::string name() const override { return "fake://bucket"; }
  void SetRates(const TransferRates& rates) override { bucket_.rates = rates; }
  absl::Status Put(const std::string& key, ObjectBody& body) override;
  absl::StatusOr<Bytes> Get(const std::string& key, int64_t position, size_t size) override;
  absl::StatusOr<ObjectPage> List(const std::string& prefix, const std::string& after,
                                  size_t keys_max) override;
  absl::Status Delete(const std::string& key) override;
  void Cancel() override { is_cancelled_ = true; }

 private:
  absl::Status Apply(Call call, const std::string& key, std::function<void()> write);

  Bucket& bucket_;
  bool is_cancelled_ = false;
};

}  // namespace garam::storage
