#include "tests/sim/shares/share_client.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/groups/group_coordinator.h"

namespace garam::sim {
namespace {

constexpr Duration kShareHeartbeatInterval = Millis(150);
constexpr Duration kShareFetchWaitMax = Millis(100);
constexpr Duration kShareRequestTimeout = Millis(150);
constexpr Duration kDrainRequestTimeout = Millis(1000);
constexpr Duration kShareResponseDelay = Micros(10);  // The oracle has seen the broker's turn.
constexpr int64_t kPoisonEvery = 23;                  // These offsets are always released.

ShareLedger::Moment MomentAt(SimNode& node, const Partition& partition) {
  return {dynamic_cast<const DataPartition&>(partition).confirmed_term(), node.clock().Mono(),
          SourceOf(partition).first_history};
}

// Consecutive offsets form one acknowledgement, with a single type if they all have the same.
std::vector<Acknowledgement> ToAcknowledgements(const ShareLedger::Decisions& decisions) {
  std::vector<Acknowledgement> all;
  for (const auto& [offset, type] : decisions) {
    if (all.empty() || all.back().last + 1 != offset) all.push_back({offset, offset});
    all.back().last = offset;
    all.back().types.push_back(type);
  }
  for (Acknowledgement& one : all) {
    const bool is_uniform =
        std::cmp_equal(std::ranges::count(one.types, one.types.front()), one.types.size());
    if (is_uniform) one.types.resize(1);
  }
  return all;
}

std::string DescribeAcquired(const absl::StatusOr<AcquiredRecords>& acquired) {
  if (!acquired.ok()) return " " + acquired.status().ToString();
  std::string text;
  for (const AcquiredRange& range : acquired->ranges) {
    absl::StrAppend(&text, " ", range.first.value(), "-", range.last.value(), " (delivery ",
                    range.delivery_count, ")");
  }
  return text;
}

std::string DescribeDecisions(const ShareLedger::Decisions& decisions) {
  static constexpr const char* kTypes[] = {"gap", "accept", "release", "reject", "renew"};
  std::string text;
  for (const auto& [offset, type] : decisions) {
    absl::StrAppend(&text, " ", kTypes[static_cast<size_t>(type)], " ", offset.value());
  }
  return text;
}

}  // namespace

bool ServesShares(const SimNode& node) {
  return node.running() && node.ready() &&
         !node.core().image()->ConfigsOf(ConfiguredKind::kGroup, ShareClient::kGroup).empty();
}

void ShareClient::Start() {
  if (lives_ == 0) BecomeNewMember();
  KeepHeartbeating(++run_);
  NextAfter(Duration(0));
}

void ShareClient::Stop() {
  ++run_;
  ++step_;
  held_.clear();
}

void ShareClient::Drain() {
  is_draining_ = true;
  // A new session makes the leader store a state again that the coordinator has lost.
  if (env_.options.has_recoveries()) session_at_ = nullptr;
  Start();
}

void ShareClient::BecomeNewMember() {
  member_ = {kGroup, absl::StrCat("sharer-", number_, "-", ++lives_)};
  epoch_ = kJoinEpoch;
  assigned_.clear();
  held_.clear();
  session_at_ = nullptr;
}

void ShareClient::KeepHeartbeating(uint64_t run) {
  if (run != run_) return;
  Heartbeat();
  const Duration wait = assigned_.empty() ? kShareHeartbeatInterval / 3 : kShareHeartbeatInterval;
  env_.world.After(wait, [this, run] { KeepHeartbeating(run); });
}

void ShareClient::Heartbeat() {
  ShareHeartbeat request;
  request.member_id = member_.id;
  request.epoch = epoch_;
  request.topics = std::vector<std::string>{kTopic};
  const auto take = [this, id = member_.id, sent = epoch_](const auto& answer) {
    if (id != member_.id || sent != epoch_) return;
    if (!answer.ok()) {
      const Errc error = ErrcOf(answer.status());
      // A recovery of __consumer_offsets can lose the whole group.
      if (error == Errc::kUnknownMemberId || error == Errc::kFencedMemberEpoch ||
          error == Errc::kGroupNotFound) {
        epoch_ = kJoinEpoch;
      }
      return;
    }
    epoch_ = answer->epoch;
    if (!answer->assignment) return;
    assigned_.clear();
    for (const auto& [topic, partitions] : *answer->assignment) assigned_ = partitions;
  };
  env_.reach([request, take](GroupCoordinator& groups, Term) {
    groups.shares().Heartbeat(kGroup, request, take);
  });
}

void ShareClient::Send(SimNode& node, std::function<void()> task) {
  const Duration delay = kShareResponseDelay + env_.world.Around(env_.options.link_delay);
  env_.world.After(delay, [this, &node, life = node.life(), task = std::move(task)] {
    if (node.running() && node.life() == life) node.Deliver(home(), task);
  });
}

void ShareClient::NextAfter(Duration wait) {
  env_.world.After(wait, [this, step = ++step_] {
    if (step == step_) Next();
  });
}

void ShareClient::OnResponse(uint64_t step) {
  if (step != step_) return;
  NextAfter(is_draining_ ? Millis(2) : env_.world.Around(env_.options.share_step_every));
}

void ShareClient::Next() {
  NextAfter(is_draining_ ? kDrainRequestTimeout : kShareRequestTimeout);
  if (held_.empty()) return Fetch();
  if (is_draining_ || env_.world.Chance(0.85)) return Acknowledge();
  // It closes its session, crashes, forgets the records, or answers after their locks have expired.
  const uint64_t how = env_.world.Below(8);
  if (how == 0) return NextAfter(env_.options.shares.lock_duration);
  if (how <= 3) CloseSession();
  if (how == 3 || how == 4) BecomeNewMember();
  held_.clear();
  OnResponse(step_);
}

AcquireLimits ShareClient::DrawLimits() {
  World& world = env_.world;
  AcquireLimits limits;
  limits.mode = world.Chance(0.5) ? AcquireMode::kRecordLimit : AcquireMode::kBatchOptimized;
  limits.records_max = is_draining_ ? 500 : 1 + static_cast<int64_t>(world.Below(12));
  limits.range_records = 1 + static_cast<int64_t>(world.Below(8));
  limits.bytes_min = !is_draining_ && world.Chance(0.1) ? 300 : 1;
  limits.bytes_max = !is_draining_ && world.Chance(0.2) ? 200 : 1 << 20;
  return limits;
}

void ShareClient::Fetch() {
  World& world = env_.world;
  // All consumers pause together, so that a recovered log can grow before the state is loaded.
  const bool pauses =
      env_.options.has_recoveries() && !is_draining_ && world.now_us() / 1'000'000 % 4 == 3;
  if (assigned_.empty() || pauses) return NextAfter(kShareHeartbeatInterval / 6);
  std::ranges::rotate(assigned_, assigned_.begin() + 1);
  const bool asks_anyone = !is_draining_ && world.Chance(0.1);
  SimNode* node = asks_anyone ? env_.nodes[world.Below(env_.nodes.size())].get()
                              : env_.workload.BelievedLeader({kTopic, assigned_.front()});
  if (node == nullptr || !ServesShares(*node)) return NextAfter(kShareHeartbeatInterval / 6);
  const bool is_new_session = std::exchange(session_at_, node) != node;
  Send(*node, [this, node, is_new_session, member = member_, assigned = assigned_, step = step_] {
    const ShareFetchPlan plan = PlanFetch(*node, member, assigned);
    if (is_new_session) node->core().shares().Attach(kGroup, plan.partitions);
    ServeFetch(*node, plan, step);
  });
}

ShareFetchPlan ShareClient::PlanFetch(SimNode& node, const ShareMember& member,
                                      const std::vector<int32_t>& assigned) {
  ShareFetchPlan plan{member, {}, DrawLimits()};
  plan.deadline = node.clock().Mono() + env_.world.Between(Millis(0), kShareFetchWaitMax);
  for (const int32_t index : assigned) {
    auto partition = node.core().Find(kTopic, index);
    if (!partition.ok()) continue;
    const bool leads = MomentAt(node, **partition).epoch != Term(0);
    if (leads || index == assigned.front()) plan.partitions.push_back(*std::move(partition));
  }
  return plan;
}

void ShareClient::ServeFetch(SimNode& node, const ShareFetchPlan& plan, uint64_t step) {
  if (plan.partitions.empty()) return OnResponse(step);
  DescribeWindows(node);
  World& world = env_.world;
  std::vector<Part> parts;
  for (const std::shared_ptr<Partition>& partition : plan.partitions) {
    ShareLedger& ledger = env_.ledger(partition->group());
    parts.push_back({partition, ledger.OnFetch(plan.member.id, MomentAt(node, *partition))});
  }
  const auto is_done = std::make_shared<bool>(false);
  std::shared_ptr<PendingShareFetch> pending = node.core().shares().Fetch(
      plan, home(), [this, &node, plan, parts, step, is_done](ShareService::FetchResults results) {
        if (std::exchange(*is_done, true)) env_.world.Fail("a cancelled share fetch completes");
        OnFetched(node, plan, parts, step, std::move(results));
      });
  if (is_draining_ || !world.Chance(0.15)) return;
  const bool cancels = world.Chance(0.6);
  // The process's own timer holds the fetch, because its partitions must end with the process.
  node.core().executor(home()).PostAt(
      node.clock().Mono() + world.Around(2 * env_.options.link_delay),
      [this, pending = std::move(pending), parts, step, is_done, cancels] {
        if (*is_done) return;
        if (!cancels) return pending->StopWaiting();
        *is_done = true;
        pending->Cancel();
        for (const auto& [partition, request] : parts) {
          env_.ledger(partition->group()).OnFetchAborted();
        }
        OnResponse(step);
      });
}

void ShareClient::OnFetched(SimNode& node, const ShareFetchPlan& plan,
                            const std::vector<Part>& parts, uint64_t step,
                            ShareService::FetchResults results) {
  World& world = env_.world;
  int64_t records = 0;
  for (size_t i = 0; i < parts.size(); ++i) {
    const Partition& partition = *parts[i].partition;
    const int64_t count = results[i].ok() ? results[i]->count() : 0;
    records += count;
    if (world.tracing() && (count > 0 || !results[i].ok())) {
      world.Trace(absl::StrCat(plan.member.id, " fetches from group ", partition.group().value(),
                               " on node ", node.id().value(), ":", DescribeAcquired(results[i])));
    }
    world.After(kShareResponseDelay,
                [this, step, &ledger = env_.ledger(partition.group()), index = partition.index(),
                 request = parts[i].request, at = MomentAt(node, partition),
                 result = std::move(results[i])] {
                  if (!result.ok()) return ledger.OnFetchAborted();
                  ledger.OnAcquired(request, at, *result);
                  if (step == step_) Hold(index, *result);
                });
  }
  if (plan.limits.mode == AcquireMode::kRecordLimit && records > plan.limits.records_max) {
    world.Fail(absl::StrCat("a share fetch acquires ", records, " records with a limit of ",
                            plan.limits.records_max));
  }
  world.After(kShareResponseDelay, [this, step] { OnResponse(step); });
}

void ShareClient::Hold(int32_t partition, const AcquiredRecords& acquired) {
  std::set<Offset> present;
  for (const Bytes& batch : acquired.batches) {
    for (const auto& [offset, record] : RecordsIn(batch.view())) present.insert(offset);
  }
  for (const AcquiredRange& range : acquired.ranges) {
    for (Offset offset = range.first; offset <= range.last; offset = offset + 1) {
      held_[partition][offset] = present.contains(offset) ? Decide(offset) : AcknowledgeType::kGap;
    }
  }
}

AcknowledgeType ShareClient::Decide(Offset offset) {
  if (is_draining_) return AcknowledgeType::kAccept;
  const uint64_t percent = env_.world.Below(100);
  if (percent < 8 || offset.value() % kPoisonEvery == 3) return AcknowledgeType::kRelease;
  if (percent < 12) return AcknowledgeType::kReject;
  return percent < 16 ? AcknowledgeType::kRenew : AcknowledgeType::kAccept;
}

void ShareClient::Acknowledge() {
  const Decisions decisions = std::exchange(held_, {});
  SimNode& node = *session_at_;
  if (!ServesShares(node)) return OnResponse(step_);
  for (const auto& [partition, answers] : decisions) {
    for (const auto& [offset, type] : answers) {
      if (type == AcknowledgeType::kRenew) held_[partition][offset] = Decide(offset);
    }
  }
  const bool fetches = held_.empty() && env_.world.Chance(0.5);
  Send(node,
       [this, &node, fetches, member = member_, assigned = assigned_, decisions, step = step_] {
         if (!fetches) return ServeAcknowledge(node, member, decisions, step);
         ShareFetchPlan plan = PlanFetch(node, member, assigned);
         plan.acknowledged_at = node.clock().Mono();
         ServeAcknowledge(node, member, decisions, /*step=*/0);  // The fetch ends the step.
         ServeFetch(node, plan, step);
       });
}

void ShareClient::ServeAcknowledge(SimNode& node, const ShareMember& member,
                                   const Decisions& decisions, uint64_t step) {
  std::vector<Part> parts;
  std::vector<ShareService::PartitionAcknowledgements> requests;
  for (const auto& [index, answers] : decisions) {
    const auto partition = node.core().Find(kTopic, index);
    if (!partition.ok()) continue;
    ShareLedger& ledger = env_.ledger((*partition)->group());
    parts.push_back(
        {*partition, ledger.OnAcknowledge(member.id, MomentAt(node, **partition), answers)});
    requests.push_back({*partition, ToAcknowledgements(answers)});
  }
  if (parts.empty()) return OnResponse(step);
  const auto done = [this, &node, parts, decisions, step](const std::vector<absl::Status>& all) {
    for (size_t i = 0; i < parts.size(); ++i) {
      const auto& [partition, request] = parts[i];
      const ShareLedger::Decisions& answers = decisions.at(partition->index());
      if (env_.world.tracing()) {
        env_.world.Trace(absl::StrCat(request.member, " acknowledges in group ",
                                      partition->group().value(), " on node ", node.id().value(),
                                      ":", DescribeDecisions(answers), ": ", all[i].ToString()));
      }
      env_.ledger(partition->group())
          .OnAcknowledged(request, MomentAt(node, *partition), answers, all[i]);
    }
    OnResponse(step);
  };
  node.core().shares().Acknowledge(member, std::move(requests), home(), done);
  DescribeWindows(node);
}

void ShareClient::CloseSession() {
  SimNode& node = *std::exchange(session_at_, nullptr);
  if (!ServesShares(node)) return;
  Send(node, [this, &node, member = member_] {
    SharedPartitions partitions;
    for (int32_t index = 0; index < env_.options.partitions; ++index) {
      auto partition = node.core().Find(kTopic, index);
      if (!partition.ok()) continue;
      env_.ledger((*partition)->group()).OnSessionClosed(member.id);
      partitions.push_back(*std::move(partition));
    }
    env_.world.Trace(absl::StrCat(member.id, " closes its session on node ", node.id().value()));
    node.core().shares().Release(member, partitions);
    DescribeWindows(node);
  });
}

// A delay that the console could show must survive a failover.
void ShareClient::DescribeWindows(SimNode& node) {
  if (!env_.options.shares.backoff.enabled()) return;
  for (int32_t index = 0; index < env_.options.partitions; ++index) {
    const auto partition = node.core().Find(kTopic, index);
    if (!partition.ok()) continue;
    node.core().shares().Describe(
        kGroup, {*partition}, kShareRangesMax, home(),
        [&ledger = env_.ledger((*partition)->group())](const std::vector<WindowDescription>& all) {
          ledger.OnDescribed(all.front());
        });
  }
}

}  // namespace garam::sim
