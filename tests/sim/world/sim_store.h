// The simulated object store: one bucket with its faults, and a client for each broker process.
//
// A job makes all its requests at one instant. It waits before that instant, and its result waits
// after it, so a listing can be outdated when the broker gets it.
//
// Threads:   the world's.
// Ownership: the constructors' arguments must outlive the objects.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/lifetime.h"
#include "storage/testing/fake_object_store.h"
#include "tests/sim/options.h"
#include "tests/sim/world/sim_executor.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class SimBucket {
 public:
  using CallFault = storage::FakeObjectStore::Fault;

  SimBucket(World& world, const Options& options) : world_(world), options_(options) {}

  // Begins the faults of Fault::kStore.
  void Start();
  // No request fails any more. Late writes still arrive.
  void Heal() { is_healed_ = true; }

  const std::map<std::string, std::string>& objects() const { return contents_.objects; }
  bool has_late_writes() const { return world_.now() <= last_write_at_; }

  // They run after a new key is stored, and after a request has deleted an object.
  std::function<void(const std::string& key, const std::string& bytes)> on_stored;
  std::function<void(const std::string& key)> on_deleted;

 private:
  friend class SimStore;

  enum class Trouble { kOutage, kOneBroker, kNoWrites, kLossy, kSlow, kCount };

  void KeepTroubling();
  bool Has(Trouble trouble) const;
  Duration NextDelay();
  CallFault NextFault(NodeId node, bool is_write);
  // Without `bytes`, it deletes the object.
  void Write(const std::string& key, std::optional<std::string> bytes);
  // The longest delay of a job, and of a write. The brokers allow for the sum of several.
  Duration delay_max() const { return options_.tiering.late_write_max / 4; }

  World& world_;
  const Options& options_;
  storage::FakeObjectStore::Bucket contents_;
  std::map<std::string, uint32_t> checksums_;  // It has every key that was ever stored.
  std::map<Trouble, MonoTime> until_;
  MonoTime last_write_at_{};
  NodeId cut_off_ = kNoNode;
  bool is_healed_ = false;
};

class SimStore final : public storage::ObjectStore {
 public:
  SimStore(SimBucket& bucket, NodeId node, std::vector<std::shared_ptr<SimExecutor>> executors)
      : bucket_(bucket), node_(node), executors_(std::move(executors)) {}

  BlockingPool& read_pool() { return read_pool_; }
  BlockingPool& write_pool() { return write_pool_; }
  bool is_idle() const { return jobs_.empty(); }
  // The process dies. Some of its jobs have sent a write, which arrives later.
  void Crash();
  void DropJobs() { jobs_.clear(); }

  // ObjectStore
  std::string name() const override { return reader_.name(); }
  absl::Status Put(const std::string& key, storage::ObjectBody& body) override;
  absl::StatusOr<Bytes> Get(const std::string& key, int64_t position, size_t size) override;
  absl::StatusOr<storage::ObjectPage> List(const std::string& prefix, const std::string& after,
                                           size_t keys_max) override;
  absl::Status Delete(const std::string& key) override { return Write(key, std::nullopt); }
  void Cancel() override;

 private:
  struct Pool final : BlockingPool {
    explicit Pool(SimStore& owner) : store(owner) {}
    void Submit(Task job) override;
    SimStore& store;
  };
  struct Download {
    std::weak_ptr<const void> memory;
    size_t bytes = 0;
  };

  void RunAfter(Duration delay, uint64_t number);
  void RunJob(uint64_t number);
  void CountOnArrival(const Download& download);
  void CheckMemory();
  absl::Status CheckRead();
  absl::Status Write(const std::string& key, std::optional<std::string> bytes);

  SimBucket& bucket_;
  const NodeId node_;
  const std::vector<std::shared_ptr<SimExecutor>> executors_;
  storage::FakeObjectStore reader_{bucket_.contents_};
  Pool read_pool_{*this};
  Pool write_pool_{*this};
  uint64_t last_job_ = 0;
  std::map<uint64_t, Task> jobs_;
  std::optional<std::string> to_lose_;  // The object that disappears when the running job ends.
  Download last_download_;              // It belongs to the running job.
  std::vector<Download> held_;          // The downloads that the broker has received.
  bool is_cancelled_ = false;
  bool is_dying_ = false;
  Lifetime lifetime_;
};

}  // namespace garam::sim
