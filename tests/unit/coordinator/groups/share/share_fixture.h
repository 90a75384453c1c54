// A coordinator with the topic "t" of three partitions, and requests for the share group "g".
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/coordinator/groups/group_fixture.h"

namespace garam {

class ShareGroupFixture : public GroupTest {
 protected:
  // It has no value until the response arrives.
  template <class Result>
  using Pending = std::shared_ptr<std::optional<Result>>;

  ShareGroupFixture() { topics_.Set("t", 3); }

  // Calls `call` with a completion.
  template <class Result, class Call>
  static Pending<Result> Begin(Call call) {
    auto pending = std::make_shared<std::optional<Result>>();
    call([pending](Result result) { *pending = std::move(result); });
    return pending;
  }
  template <class Result>
  Result Await(const Pending<Result>& pending) {
    Commit();
    return pending->value();
  }

  Pending<absl::StatusOr<ShareHeartbeatResult>> BeginHeartbeat(const ShareHeartbeat& request,
                                                               const std::string& group = "g") {
    return Begin<absl::StatusOr<ShareHeartbeatResult>>(
        [&](auto done) { coordinator_->shares().Heartbeat(group, request, std::move(done)); });
  }
  static ShareHeartbeat Joining(const std::string& member,
                                std::vector<std::string> topics = {"t"}) {
    return {.member_id = member, .topics = std::move(topics)};
  }
  absl::StatusOr<ShareHeartbeatResult> JoinShare(const std::string& member,
                                                 std::vector<std::string> topics = {"t"}) {
    return Await(BeginHeartbeat(Joining(member, std::move(topics))));
  }
  absl::StatusOr<ShareHeartbeatResult> ShareBeat(const std::string& member, int32_t epoch) {
    return Await(BeginHeartbeat({.member_id = member, .epoch = epoch}));
  }
  void CreateEmptyGroup() {
    ASSERT_THAT(JoinShare("a"), IsOk());
    ASSERT_THAT(ShareBeat("a", kLeaveEpoch), IsOk());
  }
  Pending<absl::Status> BeginReset(int32_t partition, int64_t start, Term epoch = Term(0)) {
    return Begin<absl::Status>([&](auto done) {
      coordinator_->shares().AlterOffsets(
          "g", {{{topics_.IdOf("t"), partition}, ShareStart{Offset(start), epoch}}},
          std::move(done));
    });
  }
  absl::StatusOr<std::vector<absl::Status>> DeleteStates() {
    return Await(Begin<absl::StatusOr<std::vector<absl::Status>>>([&](auto done) {
      coordinator_->shares().DeleteOffsets("g", {topics_.IdOf("t")}, std::move(done));
    }));
  }
  absl::Status DeleteShareGroup() {
    return Await(
        Begin<absl::Status>([&](auto done) { coordinator_->DeleteGroup("g", std::move(done)); }));
  }
  // The committed start offsets, in the order of the partitions.
  std::vector<int64_t> Starts() const {
    std::vector<int64_t> starts;
    coordinator_->store().ForEachShareState([&](const SharePartitionKey&, const ShareState& state) {
      starts.push_back(state.start.value());
    });
    return starts;
  }
  // A new coordinator has only the committed records.
  void FailOver() {
    coordinator_->Resign();
    FailAppends(Errc::kNotCoordinator);
    Open();
  }
  void UseMemory(MemoryBudget& memory) {
    memory_ = &memory;
    Open();
  }
  void TearDown() override { coordinator_.reset(); }  // Before the memory of a derived fixture.
};

}  // namespace garam
