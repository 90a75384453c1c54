#include "tests/sim/transactions/transaction_workload.h"

#include <algorithm>
#include <array>
#include <map>

#include "absl/strings/str_cat.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam::sim {
namespace {

constexpr std::array kTimeoutsMs = {1000, 3000};
constexpr size_t kTransactionalIds = 3;
constexpr Duration kReplaceCheckInterval = Millis(100);
constexpr double kTakeoverChance = 0.01;  // Per check, while the old client runs.
constexpr double kRestartChance = 0.1;

}  // namespace

void TransactionWorkload::Start() {
  for (const std::string_view topic : {kOffsetsTopic, kTransactionsTopic}) {
    workload_.EnsureTopic(std::string(topic), TransactionGateway::kPartitions);
    for (int32_t partition = 0; partition < TransactionGateway::kPartitions; ++partition) {
      targets_.push_back({std::string(topic), partition});
      workload_.AlsoMoves(targets_.back());
    }
  }
  for (size_t i = 0; i < kTransactionalIds; ++i) {
    TransactionalClient::Options client;
    client.id = absl::StrCat("copier", i);
    client.is_legacy = world_.Chance(0.4);
    client.timeout_ms = kTimeoutsMs[world_.Below(kTimeoutsMs.size())];
    client.every = options_.produce_every / 2;
    client.min_isr = options_.min_isr;
    client.lasting_aborts = options_.lasting_aborts;
    slots_.push_back({std::move(client)});
    Replace(i);
    KeepReplacing(i);
  }
  for (const Workload::Target& target : workload_.targets()) {
    CommittedReader::Options reader{target, options_.produce_every * 4,
                                    options_.has(Fault::kCompact)};
    readers_.push_back(
        std::make_unique<CommittedReader>(world_, oracle_, workload_, std::move(reader)));
    readers_.back()->Start();
  }
}

void TransactionWorkload::Replace(size_t slot) {
  Slot& current = slots_[slot];
  current.clients.push_back(std::make_unique<TransactionalClient>(
      TransactionalClient::Env{world_, oracle_, workload_, gateway_, ledger_}, current.options));
  current.clients.back()->Start();
}

void TransactionWorkload::KeepReplacing(size_t slot) {
  world_.After(kReplaceCheckInterval, [this, slot] {
    if (stopped_) return;
    const bool gone = slots_[slot].clients.back()->over();
    if (world_.Chance(gone ? kRestartChance : kTakeoverChance)) Replace(slot);
    KeepReplacing(slot);
  });
}

void TransactionWorkload::Stop() {
  stopped_ = true;
  for (const Slot& slot : slots_) {
    for (const auto& client : slot.clients) client->Stop();
  }
  for (const auto& reader : readers_) reader->Stop();
}

// Describes the transaction that the coordinator of `id` has open, or returns "".
std::string TransactionWorkload::OpenTransactionOf(const std::string& id) const {
  const auto leader = workload_.LeaderOf(TransactionGateway::CoordinatorOf(id));
  if (leader == nullptr) return id + " has no coordinator";
  std::string open;
  leader->WithTransactions([&](TransactionCoordinator& coordinator) {
    const auto state = coordinator.Describe(id);
    if (!state.ok()) {
      if (ErrcOf(state.status()) != Errc::kTransactionalIdNotFound)
        open = state.status().ToString();
    } else if ((*state)->ending() || (*state)->status == TransactionStatus::kOngoing) {
      open = absl::StrCat("a transaction of ", id, " is ", std::string(NameOf((*state)->status)));
    }
  });
  return open;
}

// A group coordinator applies a committed marker later, if it must read it from the disk first.
bool TransactionWorkload::HasPendingOffsets(const std::string& id) const {
  const auto leader = workload_.LeaderOf(TransactionGateway::GroupCoordinatorOf(id));
  if (leader == nullptr || oracle_.may_lose(leader->group())) return false;
  bool pending = false;
  leader->WithGroups([&](GroupCoordinator& groups) {
    const GroupStore::Group* const stored = groups.store().Find(id);
    pending = stored != nullptr && !stored->pending.empty();
  });
  return pending;
}

std::string TransactionWorkload::Waiting() const {
  for (const Slot& slot : slots_) {
    for (const auto& client : slot.clients) {
      if (!client->settled()) return client->ToString();
    }
    std::string open = OpenTransactionOf(slot.options.id);
    if (!open.empty()) return open;
    if (HasPendingOffsets(slot.options.id)) return slot.options.id + " has pending offsets";
  }
  for (const auto& reader : readers_) {
    if (!reader->settled()) return reader->ToString();
  }
  return "";
}

std::string TransactionWorkload::Violation() const {
  TransactionLedger::Found found;
  std::vector<Workload::Target> targets = workload_.targets();
  targets.insert(targets.end(), targets_.begin(), targets_.end());
  for (const Workload::Target& target : targets) {
    const auto leader = workload_.LeaderOf(target);
    if (leader == nullptr) return "a partition has lost its leader";
    if (oracle_.may_lose(leader->group())) return "";
    for (const auto& [offset, batch] : oracle_.transactions(leader->group()).batches()) {
      if (batch.value > 0) found[batch.value].push_back(batch.status);
    }
  }
  std::map<std::string, Offset> next;
  for (const Slot& slot : slots_) {
    const std::string& id = slot.options.id;
    const auto leader = workload_.LeaderOf(TransactionGateway::GroupCoordinatorOf(id));
    leader->WithGroups([&](GroupCoordinator& groups) {
      const GroupStore::Group* const stored = groups.store().Find(id);
      if (stored == nullptr || stored->offsets.empty()) return;
      next[id] = stored->offsets.begin()->second.offset;
    });
    next.try_emplace(id, Offset(0));
  }
  return ledger_.ViolationIn(found, next);
}

}  // namespace garam::sim
