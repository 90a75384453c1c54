#include "tests/sim/world/sim_store.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/crc32c.h"
#include "storage/remote/object_keys.h"

namespace garam::sim {
namespace {

constexpr Duration kStoreTroubleInterval = Millis(1500);
constexpr double kLossyFailureChance = 0.5;
constexpr double kLostObjectChance = 0.1;

absl::Status StoreFailure() { return storage::StoreError("the simulated store has failed"); }

}  // namespace

void SimBucket::Start() {
  if (options_.has(Fault::kStore)) KeepTroubling();
}

void SimBucket::KeepTroubling() {
  world_.After(world_.Around(kStoreTroubleInterval) + Millis(1), [this] {
    static constexpr std::array kTroubles = {"is down", "is unreachable for one broker",
                                             "fails all writes", "fails many requests", "is slow"};
    if (is_healed_) return;
    const uint64_t trouble = world_.Below(static_cast<uint64_t>(Trouble::kCount));
    const Duration time = world_.Between(Millis(100), Millis(2500));
    until_[static_cast<Trouble>(trouble)] = world_.now() + time;
    cut_off_ = NodeId(1 + static_cast<int>(world_.Below(static_cast<uint64_t>(options_.nodes))));
    world_.Trace(absl::StrCat("the store ", kTroubles[trouble], " for ", time / Millis(1), " ms"));
    KeepTroubling();
  });
}

bool SimBucket::Has(Trouble trouble) const {
  const auto until = until_.find(trouble);
  return !is_healed_ && until != until_.end() && world_.now() < until->second;
}

Duration SimBucket::NextDelay() {
  if (Has(Trouble::kSlow) && world_.Chance(0.5)) return world_.Between(Duration(0), delay_max());
  return Micros(50) + world_.Around(options_.store_latency);
}

SimBucket::CallFault SimBucket::NextFault(NodeId node, bool is_write) {
  if (is_healed_ || !options_.has(Fault::kStore)) return CallFault::kNone;
  if (Has(Trouble::kOutage) || (Has(Trouble::kOneBroker) && node == cut_off_)) {
    return CallFault::kFail;
  }
  const double chance = Has(Trouble::kLossy) ? kLossyFailureChance : options_.store_failure_chance;
  if (!(is_write && Has(Trouble::kNoWrites)) && !world_.Chance(chance)) return CallFault::kNone;
  constexpr std::array kWays = {CallFault::kFail, CallFault::kLoseResponse,
                                CallFault::kDelayEffect};
  return kWays[world_.Below(kWays.size())];
}

void SimBucket::Write(const std::string& key, std::optional<std::string> bytes) {
  if (world_.tracing()) world_.Trace(absl::StrCat(bytes ? "PUT " : "DELETE ", key));
  if (!bytes) {
    if (contents_.objects.erase(key) > 0) on_deleted(key);
    return;
  }
  const uint32_t checksum = Crc32c(*bytes);
  const auto [first, is_new] = checksums_.try_emplace(key, checksum);
  if (first->second != checksum) return world_.Fail("the key " + key + " gets different bytes");
  const std::string& stored = contents_.objects[key] = *std::move(bytes);
  if (is_new) on_stored(key, stored);
}

void SimStore::Pool::Submit(Task job) {
  store.jobs_.emplace(++store.last_job_, std::move(job));
  store.RunAfter(store.is_cancelled_ ? Micros(50) : store.bucket_.NextDelay(), store.last_job_);
}

void SimStore::RunAfter(Duration delay, uint64_t number) {
  bucket_.world_.After(delay, lifetime_.Guard([this, number] { RunJob(number); }));
}

void SimStore::RunJob(uint64_t number) {
  auto job = jobs_.extract(number);
  if (job.empty()) return;
  const Duration delay = is_cancelled_ ? Duration(0) : bucket_.NextDelay();
  for (const auto& executor : executors_) executor->SetPostDelay(delay);
  std::move(job.mapped())();
  if (!last_download_.memory.expired()) CountOnArrival(std::exchange(last_download_, {}));
  for (const auto& executor : executors_) executor->SetPostDelay(Duration(0));
  if (!to_lose_) return;
  bucket_.world_.Trace("the store loses " + *to_lose_);
  bucket_.contents_.objects.erase(*std::exchange(to_lose_, std::nullopt));
}

// A download whose partition has closed is in memory, but not in the budget, until it arrives.
void SimStore::CountOnArrival(const Download& download) {
  const auto left = std::make_shared<size_t>(executors_.size());
  for (const auto& executor : executors_) {
    executor->Post([this, left, download] {
      if (--*left > 0) return;
      held_.push_back(download);
      CheckMemory();
    });
  }
}

// A single block may exceed the budget.
void SimStore::CheckMemory() {
  std::erase_if(held_, [](const Download& download) { return download.memory.expired(); });
  size_t bytes = 0;
  for (const Download& download : held_) bytes += download.bytes;
  if (held_.size() <= 1 || bytes <= bucket_.options_.tiering.cache_bytes) return;
  bucket_.world_.Fail(absl::StrCat("node ", node_.value(), " holds ", bytes,
                                   " downloaded bytes, which exceeds its budget"));
}

void SimStore::Crash() {
  is_dying_ = true;
  const bool was_cancelled = is_cancelled_;
  for (auto& [number, job] : std::exchange(jobs_, {})) {
    is_cancelled_ = was_cancelled;
    if (bucket_.world_.Chance(0.5)) std::move(job)();
  }
}

void SimStore::Cancel() {
  is_cancelled_ = true;
  for (const auto& [number, job] : jobs_) RunAfter(Micros(50), number);
}

absl::Status SimStore::CheckRead() {
  const bool fails =
      is_cancelled_ || bucket_.NextFault(node_, /*is_write=*/false) != SimBucket::CallFault::kNone;
  return fails ? StoreFailure() : absl::OkStatus();
}

absl::Status SimStore::Write(const std::string& key, std::optional<std::string> bytes) {
  using enum SimBucket::CallFault;
  if (is_cancelled_) return StoreFailure();
  const auto fault = is_dying_ ? kDelayEffect : bucket_.NextFault(node_, /*is_write=*/true);
  is_cancelled_ = is_dying_;
  if (fault == kDelayEffect) {
    World& world = bucket_.world_;
    const MonoTime at = world.now() + world.Between(Duration(0), bucket_.delay_max());
    bucket_.last_write_at_ = std::max(bucket_.last_write_at_, at);
    world.At(at, [&bucket = bucket_, key, bytes = std::move(bytes)] { bucket.Write(key, bytes); });
  } else if (fault != kFail) {
    bucket_.Write(key, std::move(bytes));
  }
  return fault == kNone ? absl::OkStatus() : StoreFailure();
}

// The store loses only objects that no listing has shown, so their segments are still local.
absl::Status SimStore::Put(const std::string& key, storage::ObjectBody& body) {
  std::string bytes;
  for (size_t i = 0; i < body.piece_count(); ++i) {
    ASSIGN_OR_RETURN(const Bytes piece, body.Piece(i));
    bytes += piece.view();
  }
  const Options& options = bucket_.options_;
  // After the loss of a majority, a start marker can be the only record of a deletion.
  const bool is_needed =
      absl::StrContains(key, storage::kStartMarkerPrefix) && options.has_recoveries();
  const bool may_lose = options.has(Fault::kLostObjects) && !bucket_.is_healed_ && !is_needed &&
                        !bytes.empty() && !bucket_.checksums_.contains(key);
  RETURN_IF_ERROR(Write(key, std::move(bytes)));
  if (may_lose && bucket_.world_.Chance(kLostObjectChance)) to_lose_ = key;
  return absl::OkStatus();
}

absl::StatusOr<Bytes> SimStore::Get(const std::string& key, int64_t position, size_t size) {
  RETURN_IF_ERROR(CheckRead());
  ASSIGN_OR_RETURN(Bytes bytes, reader_.Get(key, position, size));
  last_download_ = {bytes.owner(), size};
  return bytes;
}

absl::StatusOr<storage::ObjectPage> SimStore::List(const std::string& prefix,
                                                   const std::string& after, size_t keys_max) {
  RETURN_IF_ERROR(CheckRead());
  return reader_.List(prefix, after, keys_max);
}

}  // namespace garam::sim
