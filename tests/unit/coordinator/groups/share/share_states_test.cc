// The states of share partitions: their creation, fencing, resets and deletion.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/groups/share/share_records.h"
#include "tests/unit/coordinator/groups/share/share_fixture.h"

namespace garam {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr ShareOwner kOldOwner{Term(1), 9};
constexpr ShareOwner kNewOwner{Term(2), 1};

ShareState StateFrom(int64_t start, size_t ranges = 1) {
  ShareState state{Offset(start), {}, {EpochStart{Term(1), Offset(0)}}};
  for (Offset at(start); state.ranges.size() < ranges; at = at + 2) {
    state.ranges.push_back({at, at + 1, DeliveryState::kArchiving, 2, /*rejected=*/true});
  }
  return state;
}

class ShareStatesTest : public ShareGroupFixture {
 protected:
  Pending<absl::StatusOr<ShareState>> BeginLoad(ShareOwner owner, int32_t partition = 0) {
    return Begin<absl::StatusOr<ShareState>>([&](auto done) {
      coordinator_->shares().LoadState({"g", topic_, partition}, owner, std::move(done));
    });
  }
  absl::StatusOr<ShareState> Load(ShareOwner owner, int32_t partition = 0) {
    return Await(BeginLoad(owner, partition));
  }
  Pending<absl::Status> BeginStore(ShareOwner owner, int64_t sequence, ShareState state) {
    return Begin<absl::Status>([&](auto done) {
      coordinator_->shares().StoreState({"g", topic_, 0}, owner, sequence, std::move(state),
                                        std::move(done));
    });
  }
  absl::Status Store(ShareOwner owner, int64_t sequence, int64_t start) {
    return Await(BeginStore(owner, sequence, StateFrom(start)));
  }
  // The group is empty, and kOldOwner has stored the start offset 10 with sequence 1.
  void Prepare() {
    CreateEmptyGroup();
    ASSERT_EQ(Load(kOldOwner).value(), ShareState());
    ASSERT_THAT(Store(kOldOwner, 1, 10), IsOk());
  }

  const TopicId topic_ = topics_.IdOf("t");
  MemoryBudget budget_{20'000};
};

TEST_F(ShareStatesTest, ALoadContainsTheStoresInFlightAndFencesLaterOnes) {
  Prepare();
  const auto stored = BeginStore(kOldOwner, 2, StateFrom(20));
  const auto loaded = BeginLoad(kNewOwner);
  EXPECT_THAT(BeginStore(kOldOwner, 3, StateFrom(30))->value(), FailsWith(Errc::kFencedStateEpoch));
  EXPECT_FALSE(stored->has_value() || loaded->has_value());
  EXPECT_EQ(Await(loaded).value(), StateFrom(20));
  EXPECT_THAT(stored->value(), IsOk());
  EXPECT_THAT(Load(kOldOwner), FailsWith(Errc::kFencedStateEpoch));
  EXPECT_THAT(Store(kNewOwner, 1, 40), IsOk());
  EXPECT_THAT(Starts(), ElementsAre(40, -1, -1));
}

TEST_F(ShareStatesTest, AnOwnerMustLoadBeforeItStores) {
  Prepare();
  EXPECT_THAT(Store(kNewOwner, 5, 20), FailsWith(Errc::kFencedStateEpoch));
}

TEST_F(ShareStatesTest, ADelayedStoreChangesNothingAndWaitsForTheLaterOne) {
  Prepare();
  BeginStore(kOldOwner, 3, StateFrom(30));
  const auto delayed = BeginStore(kOldOwner, 2, StateFrom(20));
  EXPECT_FALSE(delayed->has_value());
  EXPECT_THAT(Await(delayed), IsOk());
  // A repeated load does not make an old sequence valid again.
  EXPECT_EQ(Load(kOldOwner).value(), StateFrom(30));
  EXPECT_THAT(Store(kOldOwner, 3, 20), IsOk());
  EXPECT_THAT(Starts(), ElementsAre(30, -1, -1));
}

TEST_F(ShareStatesTest, ALostAppendFailsTheRequestsThatDependOnIt) {
  Prepare();
  BeginStore(kOldOwner, 3, StateFrom(30));
  const auto delayed = BeginStore(kOldOwner, 2, StateFrom(20));
  const auto loaded = BeginLoad(kNewOwner);
  FailAppends(Errc::kCoordinatorNotAvailable);
  EXPECT_THAT(delayed->value(), FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(loaded->value(), FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(Store(kOldOwner, 4, 40), FailsWith(Errc::kCoordinatorLoading));
  EXPECT_EQ(Load(kNewOwner).value(), StateFrom(10));
}

TEST_F(ShareStatesTest, ALoadContainsAStoreThatTimedOutAndWasCommitted) {
  Prepare();
  BeginStore(kOldOwner, 2, StateFrom(20));
  TimeOutFirstAppend();
  EXPECT_THAT(Load(kNewOwner), FailsWith(Errc::kCoordinatorLoading));
  EXPECT_EQ(Load(kNewOwner).value(), StateFrom(20));
}

TEST_F(ShareStatesTest, TheOwnerAndItsSequenceSurviveAFailover) {
  Prepare();
  const auto lost = BeginStore(kOldOwner, 2, StateFrom(20));
  FailOver();
  EXPECT_THAT(lost->value(), FailsWith(Errc::kNotCoordinator));
  EXPECT_THAT(Store(kOldOwner, 1, 5), IsOk());
  EXPECT_THAT(Starts(), ElementsAre(10, -1, -1));
  EXPECT_THAT(Load({Term(1), 8}), FailsWith(Errc::kFencedStateEpoch));
  EXPECT_THAT(Store(kOldOwner, 3, 30), IsOk());
  EXPECT_THAT(Starts(), ElementsAre(30, -1, -1));
}

TEST_F(ShareStatesTest, AResetRevokesTheOwner) {
  Prepare();
  BeginReset(0, 3);
  EXPECT_THAT(Store(kOldOwner, 2, 20), FailsWith(Errc::kFencedStateEpoch));
  FailOver();
  EXPECT_THAT(Load(kOldOwner), FailsWith(Errc::kFencedStateEpoch));
  EXPECT_EQ(Load({Term(1), 10}).value(),
            (ShareState{Offset(3), {}, {EpochStart{Term(0)}, EpochStart{Term(1)}}}));
}

TEST_F(ShareStatesTest, OffsetsChangeOnlyWhileTheGroupIsEmpty) {
  ASSERT_THAT(JoinShare("a"), IsOk());
  EXPECT_THAT(Await(BeginReset(0, 3)), FailsWith(Errc::kGroupNotEmpty));
  EXPECT_THAT(DeleteStates(), FailsWith(Errc::kGroupNotEmpty));
}

TEST_F(ShareStatesTest, ADeletedStateFencesItsOwnerAndStartsAgain) {
  Prepare();
  EXPECT_THAT(DeleteStates().value().at(0), IsOk());
  EXPECT_THAT(DeleteStates().value().at(0), FailsWith(Errc::kUnknownTopic));
  EXPECT_THAT(Store(kOldOwner, 2, 20), FailsWith(Errc::kFencedStateEpoch));
  EXPECT_EQ(Load(kNewOwner, 0).value(), ShareState());
  EXPECT_EQ(Load(kNewOwner, 1).value(), ShareState());
  EXPECT_THAT(Store(kOldOwner, 3, 20), FailsWith(Errc::kFencedStateEpoch));
}

TEST_F(ShareStatesTest, ADeletedGroupLeavesNoState) {
  Prepare();
  BeginStore(kOldOwner, 2, StateFrom(20));
  EXPECT_THAT(DeleteShareGroup(), IsOk());
  EXPECT_THAT(coordinator_->store().groups(), IsEmpty());
  EXPECT_THAT(Store(kOldOwner, 3, 30), FailsWith(Errc::kFencedStateEpoch));
  EXPECT_THAT(Load(kNewOwner), FailsWith(Errc::kGroupNotFound));
}

TEST_F(ShareStatesTest, AnAddedPartitionStartsAtZero) {
  CreateEmptyGroup();
  EXPECT_THAT(Load(kOldOwner, 3), FailsWith(Errc::kUnknownTopicId));
  topics_.Set("t", 5);
  EXPECT_EQ(Load(kOldOwner, 4).value(), ShareState{Offset(0)});
  ASSERT_THAT(JoinShare("a"), IsOk());
  EXPECT_THAT(Starts(), ElementsAre(-1, -1, -1, 0, 0));
}

TEST_F(ShareStatesTest, AFailoverBetweenTheBatchesOfAWideTopicChangesNoStart) {
  constexpr int32_t kPartitions = 30'000;
  topics_.Set("t", kPartitions);
  const auto joined = BeginHeartbeat(Joining("a"));
  ASSERT_EQ(waiting_.size(), 2U);
  Appending second = std::move(waiting_.back());
  waiting_.pop_back();
  Commit();
  EXPECT_FALSE(joined->has_value());
  FailOver();
  EXPECT_LT(std::ssize(Starts()), kPartitions);
  ASSERT_THAT(JoinShare("a"), IsOk());
  EXPECT_EQ(std::ssize(Starts()), kPartitions);
  EXPECT_THAT(Starts(), Each(-1));
}

TEST_F(ShareStatesTest, TheStatesOfADeletedTopicAreDropped) {
  Prepare();
  topics_.Set("other", 1);
  ASSERT_THAT(JoinShare("a", {"other"}), IsOk());
  topics_.Delete("t");
  coordinator_->DropTopic("t", topic_);
  EXPECT_THAT(Store(kOldOwner, 2, 20), FailsWith(Errc::kFencedStateEpoch));
  EXPECT_THAT(Load(kNewOwner), FailsWith(Errc::kUnknownTopicId));
  EXPECT_THAT(Starts(), ElementsAre(-1));
  topics_.Delete("other");  // The coordinator is not told.
  coordinator_->Expire();
  Commit();
  EXPECT_THAT(Starts(), IsEmpty());
}

TEST_F(ShareStatesTest, AReadOnlyCoordinatorChangesNoState) {
  Prepare();
  coordinator_->Resign();
  coordinator_->LeadInMemory();
  EXPECT_THAT(Load(kNewOwner), FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(Store(kOldOwner, 2, 20), FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(Await(BeginReset(0, 3)), FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(DeleteStates(), FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(JoinShare("a"), IsOk());
}

TEST_F(ShareStatesTest, AMalformedStateIsNeitherStoredNorApplied) {
  Prepare();
  std::vector<ShareState> malformed(7, StateFrom(5, 2));
  malformed[0].start = Offset(6);
  malformed[1].start = Offset(-1);
  malformed[2].ranges[1].first = malformed[2].ranges[0].last;
  malformed[3].ranges[1].last = Offset(0);
  malformed[4].ranges[0].state = DeliveryState::kAcquired;
  malformed[5].ranges[0].delivery_count = -1;
  malformed[6] = StateFrom(5, kShareRangesMax + 1);
  for (const ShareState& state : malformed) {
    EXPECT_THAT(Await(BeginStore(kOldOwner, 2, state)), FailsWith(Errc::kInvalidRequest));
    EXPECT_THAT(coordinator_->Apply(ShareStateRecord("g", {topic_, 0}, {.state = state})),
                FailsWith(Errc::kCorruptRecord));
  }
  EXPECT_THAT(Starts(), ElementsAre(10, -1, -1));
  EXPECT_THAT(Await(BeginStore(kOldOwner, 2, StateFrom(5, kShareRangesMax))), IsOk());
}

TEST_F(ShareStatesTest, WithoutMemoryAStateMayChangeButNotGrow) {
  UseMemory(budget_);
  Prepare();
  const MemoryBudget::Charge rest = budget_.ChargeAnyway(budget_.free_bytes());
  EXPECT_THAT(Await(BeginStore(kOldOwner, 2, StateFrom(20, 2))), FailsWith(Errc::kGroupFull));
  EXPECT_THAT(Store(kOldOwner, 2, 20), IsOk());
  EXPECT_THAT(Starts(), ElementsAre(20, -1, -1));
}

TEST_F(ShareStatesTest, AStateWithoutEpochsRefersToTheLogOfItsWriter) {
  Prepare();
  ASSERT_THAT(Await(BeginStore(kOldOwner, 2, {Offset(20)})), IsOk());
  EXPECT_THAT(Load(kNewOwner).value().epochs, ElementsAre(EpochStart{Term(1)}));
  FailOver();
  EXPECT_THAT(Load({Term(3), 1}).value().epochs, ElementsAre(EpochStart{Term(1)}));
}

TEST_F(ShareStatesTest, AResetRefersToTheCurrentLog) {
  Prepare();
  BeginReset(0, 50, Term(2));
  EXPECT_THAT(Load({Term(3), 1}).value().epochs, ElementsAre(EpochStart{Term(2)}));
}

TEST_F(ShareStatesTest, AResetWithoutAnEpochIsNotOlderThanTheLastRecovery) {
  Prepare();
  coordinator_->shares().AlterOffsets(
      "g", {{{topic_, 0}, ShareStart{Offset(50), Term(0), Term(100'001)}}},
      [](const absl::Status&) {});
  EXPECT_THAT(Load({Term(100'002), 1}).value().epochs,
              ElementsAre(EpochStart{Term(0)}, EpochStart{Term(100'001)}));
}

class ShareUpdatesTest : public ShareStatesTest {
 protected:
  ShareUpdatesTest() { Prepare(); }

  Pending<absl::Status> Send(const ShareState& state) {
    return BeginStore(kOldOwner, ++sequence_, state);
  }
  const StoredShareState& Committed() const {
    return coordinator_->store().Find("g")->share_states.at({topic_, 0});
  }
  // Removes replaced records and tombstones.
  void Compact() {
    std::map<std::string, size_t> last;
    for (size_t i = 0; i < log_.size(); ++i) last[std::string(log_[i].record->key.view())] = i;
    const auto all = std::exchange(log_, {});
    for (size_t i = 0; i < all.size(); ++i) {
      const GroupRecord& record = *all[i].record;
      if (record.value && last[std::string(record.key.view())] == i) log_.push_back(all[i]);
    }
  }

  int64_t sequence_ = 1;
};

TEST_F(ShareUpdatesTest, TheStoredBytesDoNotDependOnTheSizeOfTheState) {
  for (size_t ranges = 1; ranges <= 500; ++ranges)
    ASSERT_THAT(Await(Send(StateFrom(10, ranges))), IsOk());
  size_t bytes = 0;
  for (const Entry& entry : log_)
    bytes += entry.record->key.size() + entry.record->value.value_or(Bytes()).size();
  EXPECT_LT(bytes, 500U * 250);
}

TEST_F(ShareUpdatesTest, OnlyWholeStatesAreStoredBelowTheClusterLevel) {
  may_store_share_updates_ = false;
  ASSERT_THAT(Await(Send(StateFrom(10, 50))), IsOk());
  ASSERT_THAT(Await(Send(StateFrom(10, 51))), IsOk());
  EXPECT_EQ(ParseShareState(*log_.back().record->value).value().state, StateFrom(10, 51));
}

TEST_F(ShareUpdatesTest, NoUpdateDependsOnAnAppendThatMayFail) {
  ASSERT_THAT(Await(Send(StateFrom(10, 50))), IsOk());
  Send(StateFrom(10, 51));
  const auto later = Send(StateFrom(10, 52));
  waiting_.front().records.clear();
  TimeOutFirstAppend();
  ASSERT_THAT(Await(later), IsOk());
  EXPECT_EQ(Committed().state, StateFrom(10, 52));
}

TEST_F(ShareUpdatesTest, RandomChangesSurviveCompactionAndFailovers) {
  ShareState state = StateFrom(10, 60);
  for (int step = 0; step < 300 || Committed().updates == 0; ++step) {
    const Offset next = state.ranges.back().last + 1;
    state.ranges.push_back({next, next + 1, DeliveryState::kAcknowledged, 1});
    ++state.ranges[random_.Below(60)].delivery_count;
    DeliveryRange& shortened = state.ranges[random_.Below(60)];
    shortened.first = shortened.last;
    state.ranges.erase(state.ranges.begin() + static_cast<std::ptrdiff_t>(random_.Below(4)));
    state.start = state.ranges.front().first;
    ASSERT_THAT(Await(Send(state)), IsOk());
    if (random_.Below(5) == 0) Compact();
    if (random_.Below(5) == 0) FailOver();
    ASSERT_EQ(Committed().state, state);
    ASSERT_LT(step, 310) << "no update is stored";
  }
  ASSERT_THAT(DeleteShareGroup(), IsOk());
  Compact();
  EXPECT_TRUE(log_.empty());
}

}  // namespace
}  // namespace garam
