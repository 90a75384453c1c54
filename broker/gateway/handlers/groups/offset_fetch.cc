// OffsetFetch: what groups have committed; of one group before version 8, of several since.
#include "proto/kafka/offset_fetch.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/metadata_catch_up.h"
#include "common/types/partial_responses.h"

namespace garam {
namespace {

using kafka::OffsetFetchRequest;
using kafka::OffsetFetchResponse;
// Nothing in place of an offset: a transaction that is open has committed another one (KIP-447).
using Offsets = std::map<TopicPartition, std::optional<CommittedOffset>>;
using OptionalTopics = std::optional<std::vector<TopicPartition>>;  // Nothing: all there are.

constexpr int16_t kFirstVersionWithError = 2;
constexpr int16_t kFirstVersionWithGroups = 8;
constexpr int16_t kFirstOffsetFetchWithTopicIds = 10;

// How long a coordinator waits for others to say that it still is one.
constexpr Duration kLeaderWait = Millis(1000);

using AskedBy = std::optional<GroupCoordinator::EpochOfMember>;

// What is asked of one group.
struct OffsetQuestion {
  std::string group{};
  AskedBy by{};
  OptionalTopics wanted{};
  bool require_stable = false;
};

struct CollectedOffsets {
  Offsets offsets{};
  // Topics whose offsets are left out because the image lacks them.
  std::set<TopicId> missing{};
};

// Of the wanted partitions those that have an offset. Leaves out the offsets of a topic whose name
// another topic has and, if the response names topics `by_id`, those of an unknown topic.
absl::StatusOr<CollectedOffsets> Collect(const GroupCoordinator& groups,
                                         const OffsetQuestion& question, const MetadataImage& image,
                                         bool by_id) {
  ASSIGN_OR_RETURN(const GroupStore::Offsets* const kept,
                   groups.OffsetsOf(question.group, question.by));
  if (question.require_stable) RETURN_IF_ERROR(groups.CheckStableOffsetsKnown(question.group));
  CollectedOffsets found;
  const auto add = [&](const TopicPartition& partition, const CommittedOffset* offset) {
    if (question.require_stable && groups.HasPending(question.group, partition)) {
      found.offsets[partition] = std::nullopt;
      return;
    }
    if (offset == nullptr) return;
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(partition.first);
    if (topic == nullptr ? !by_id : offset->IsOf(topic->id)) {
      found.offsets[partition] = *offset;
    } else {
      found.missing.insert(offset->topic_id);
    }
  };
  if (kept == nullptr) return found;
  if (!question.wanted) {
    for (const auto& [partition, offset] : *kept) add(partition, &offset);
    return found;
  }
  for (const TopicPartition& partition : *question.wanted) {
    const auto entry = kept->find(partition);
    add(partition, entry == kept->end() ? nullptr : &entry->second);
  }
  return found;
}

// Leaves out what a request names again: groups, topics and partitions are answered once.
class Repetitions {
 public:
  void Drop(OffsetFetchRequest& message) {
    if (message.topics) DropIn("", *message.topics);
    std::erase_if(message.groups, [this](auto& group) {
      if (!group.topics) return !seen_.insert({group.group_id, "", {}, kAllPartitions}).second;
      const bool named = !group.topics->empty();
      DropIn(group.group_id, *group.topics);
      return named && group.topics->empty();
    });
  }

 private:
  static constexpr int32_t kAllPartitions = -1;

  template <class Topic>
  void DropIn(std::string_view group, std::vector<Topic>& topics) {
    std::erase_if(topics, [&](Topic& topic) {
      TopicId id;
      if constexpr (requires { topic.topic_id; }) id = topic.topic_id;
      const bool named = !topic.partition_indexes.empty();
      std::erase_if(topic.partition_indexes, [&](int32_t partition) {
        return !seen_.insert({group, topic.name, id, partition}).second;
      });
      return named && topic.partition_indexes.empty();
    });
  }

  // Group, topic by name or id, partition; the names live in the request.
  absl::flat_hash_set<std::tuple<std::string_view, std::string_view, TopicId, int32_t>> seen_;
};

class OffsetFetchOperation : public std::enable_shared_from_this<OffsetFetchOperation> {
 public:
  OffsetFetchOperation(RequestPtr request, OffsetFetchRequest message)
      : request_(std::move(request)),
        message_(std::move(message)),
        image_(request_->broker().image()) {
    Repetitions().Drop(message_);
  }

  void Start() {
    request_->version() < kFirstVersionWithGroups ? FetchOne() : FetchGroups();
    parts_.AllRequested();
  }

 private:
  absl::Status CheckGroup(std::string_view group) const {
    return CheckAccess(*request_, AclOperation::kDescribe, AclResource::Group(group));
  }

  bool IsVisible(const std::string& topic) const {
    return AllowedQuietly(*request_, AclOperation::kDescribe, AclResource::Topic(topic));
  }

  void FetchOne() {
    if (const absl::Status access = CheckGroup(message_.group_id); !access.ok()) {
      return AnswerOne(access);
    }
    OptionalTopics wanted;
    if (message_.topics) {
      wanted.emplace();
      for (const auto& topic : *message_.topics) Want(std::string(topic.name), topic, *wanted);
    }
    Fetch(
        {std::string(message_.group_id), std::nullopt, std::move(wanted), message_.require_stable},
        [this](const auto& offsets) { AnswerOne(offsets); });
  }

  void FetchGroups() {
    response_.groups.resize(message_.groups.size());
    for (size_t i = 0; i < message_.groups.size(); ++i) {
      const auto& group = message_.groups[i];
      if (const absl::Status access = CheckGroup(group.group_id); !access.ok()) {
        AnswerGroup(i, access);
        continue;
      }
      OptionalTopics wanted;
      if (group.topics) {
        wanted.emplace();
        for (const auto& topic : *group.topics) Want(NameOf(topic), topic, *wanted);
      }
      Fetch({std::string(group.group_id), AskedByOf(group), std::move(wanted),
             message_.require_stable},
            [this, i](const auto& offsets) { AnswerGroup(i, offsets); });
    }
  }

  template <class Topic>
  void Want(const std::string& name, const Topic& topic, std::vector<TopicPartition>& wanted) {
    const bool is_unknown_id = by_id() && name.empty();
    if (!is_unknown_id && !Allowed(*request_, AclOperation::kDescribe, AclResource::Topic(name))) {
      denied_topics_.insert(name);
      return;
    }
    for (const int32_t partition : topic.partition_indexes) wanted.emplace_back(name, partition);
  }

  // Administrators are no members.
  static AskedBy AskedByOf(const OffsetFetchRequest::OffsetFetchRequestGroup& group) {
    if (!group.member_id && group.member_epoch < 0) return std::nullopt;
    return GroupCoordinator::EpochOfMember{std::string(group.member_id.value_or("")),
                                           group.member_epoch};
  }

  bool by_id() const { return request_->version() >= kFirstOffsetFetchWithTopicIds; }

  // Empty for an id that nobody knows.
  template <class Topic>
  std::string NameOf(const Topic& topic) const {
    if (!by_id()) return std::string(topic.name);
    const std::shared_ptr<const TopicImage> known = image_->FindTopic(topic.topic_id);
    return known == nullptr ? std::string() : known->name;
  }

  // Who asks for stable offsets reads records again if it is told old ones, and a transaction
  // cannot take that back. So a coordinator that may have been replaced unheard asks first.
  template <class Then>
  void Fetch(const OffsetQuestion& question, Then then) {
    DoneWith<Offsets> done =
        parts_.Expect([self = shared_from_this(), then](const absl::StatusOr<Offsets>& offsets) {
          then(offsets);
        });
    absl::StatusOr<std::shared_ptr<Partition>> found =
        FindCoordinatorHere(request_->broker(), kOffsetsTopic, question.group);
    if (!found.ok()) return std::move(done)(found.status());
    if (!question.require_stable) return FetchFrom(*std::move(found), question, std::move(done));
    const MonoTime deadline = request_->broker().clock().Mono() + kLeaderWait;
    CallPartition<absl::Status>(
        request_->services(), *found,
        [deadline](Partition& at, absl::AnyInvocable<void(absl::Status) &&> answer) {
          at.AwaitCoordinator(
              [&at, deadline, answer = std::move(answer)](const absl::Status& ready) mutable {
                if (!ready.ok()) return std::move(answer)(ready);
                at.ConfirmLeader(deadline, std::move(answer));
              });
        },
        [self = shared_from_this(), partition = *found, question,
         done = std::move(done)](const absl::Status& leads) mutable {
          if (leads.ok()) return self->FetchFrom(std::move(partition), question, std::move(done));
          if (ErrcOf(leads) == Errc::kCoordinatorLoading) return std::move(done)(leads);
          std::move(done)(
              MakeError(Errc::kNotCoordinator, "the group's coordinator may have changed"));
        });
  }

  void FetchFrom(std::shared_ptr<Partition> partition, const OffsetQuestion& question,
                 DoneWith<Offsets> done) {
    CallCoordinatorOf<CollectedOffsets>(
        *request_, std::move(partition),
        [question, image = image_, ids = by_id()](GroupCoordinator& groups,
                                                  DoneWith<CollectedOffsets> answer) {
          std::move(answer)(Collect(groups, question, *image, ids));
        },
        [request = request_,
         done = std::move(done)](absl::StatusOr<CollectedOffsets> found) mutable {
          if (!found.ok()) return std::move(done)(found.status());
          ConfirmDeleted(*request, *std::move(found), std::move(done));
        });
  }

  // A consumer that gets no offset resets its position. So offsets are left out only if their topic
  // is deleted, and not merely newer than this broker's metadata. `done` keeps the request alive.
  static void ConfirmDeleted(Request& request, CollectedOffsets found, DoneWith<Offsets> done) {
    if (found.missing.empty()) return std::move(done)(std::move(found.offsets));
    Broker& broker = request.broker();
    CatchUpMetadata(
        broker, request.services().shard,
        [&broker, found = std::move(found),
         done = std::move(done)](const absl::Status& status) mutable {
          const auto exists = [image = broker.image()](const TopicId& id) {
            return image->FindTopic(id) != nullptr;
          };
          if (status.ok() && std::none_of(found.missing.begin(), found.missing.end(), exists)) {
            return std::move(done)(std::move(found.offsets));
          }
          std::move(done)(MakeError(Errc::kCoordinatorLoading,
                                    "this broker's metadata may be out of date: try again"));
        });
  }

  template <class Partition>
  static void Fill(Partition& answer, int32_t index, const Offsets& offsets,
                   const std::string& topic) {
    answer.partition_index = index;
    const auto found = offsets.find({topic, index});
    const bool unstable = found != offsets.end() && !found->second;
    const CommittedOffset none;
    const CommittedOffset& offset =
        found == offsets.end() || unstable ? none : found->second.value();
    answer.committed_offset = offset.offset.value();
    answer.committed_leader_epoch = offset.leader_epoch;
    answer.metadata = offset.metadata;
    if (unstable) answer.error_code = kafka::ErrorCode::kUnstableOffsetCommit;
  }

  // By topic, as the answer has them.
  template <class Topic, class SetName>
  static void FillAll(std::vector<Topic>& topics, const Offsets& offsets, SetName set_name) {
    const std::string* last = nullptr;
    for (const auto& [partition, offset] : offsets) {
      if (last == nullptr || *last != partition.first) {
        if (!set_name(topics.emplace_back(), partition.first)) {
          topics.pop_back();
          continue;
        }
        last = &partition.first;
      }
      Fill(topics.back().partitions.emplace_back(), partition.second, offsets, partition.first);
    }
  }

  void AnswerOne(const absl::StatusOr<Offsets>& offsets) {
    const kafka::ErrorCode error = ToErrorCode(offsets.status());
    response_.error_code = error;
    if (offsets.ok() && !message_.topics) {
      FillAll(response_.topics, *offsets, [this](auto& answer, const std::string& name) {
        answer.name = name;
        return IsVisible(name);
      });
    }
    if (!message_.topics) return;
    for (const auto& topic : *message_.topics) {
      if (!offsets.ok() && request_->version() >= kFirstVersionWithError) return;
      auto& answer = response_.topics.emplace_back();
      answer.name = topic.name;
      const bool denied = denied_topics_.contains(answer.name);
      for (const int32_t index : topic.partition_indexes) {
        auto& place = answer.partitions.emplace_back();
        Fill(place, index, offsets.ok() ? *offsets : Offsets(), answer.name);
        if (denied) place.error_code = kafka::ErrorCode::kTopicAuthorizationFailed;
        if (!offsets.ok()) place.error_code = error;
      }
    }
  }

  void AnswerGroup(size_t at, const absl::StatusOr<Offsets>& offsets) {
    const auto& group = message_.groups[at];
    auto& answer = response_.groups[at];
    answer.group_id = group.group_id;
    answer.error_code = ToErrorCode(offsets.status());
    if (!offsets.ok()) return;
    if (!group.topics) {
      return FillAll(answer.topics, *offsets, [this](auto& topic, const std::string& name) {
        topic.name = name;
        const std::shared_ptr<const TopicImage> known = image_->FindTopic(name);
        if (known != nullptr) topic.topic_id = known->id;
        return (known != nullptr || !by_id()) && IsVisible(name);
      });
    }
    for (const auto& topic : *group.topics) {
      auto& answered = answer.topics.emplace_back();
      answered.name = topic.name;
      answered.topic_id = topic.topic_id;
      const std::string name = NameOf(topic);
      const bool denied = denied_topics_.contains(name);
      for (const int32_t index : topic.partition_indexes) {
        auto& place = answered.partitions.emplace_back();
        Fill(place, index, *offsets, name);
        if (denied) place.error_code = kafka::ErrorCode::kTopicAuthorizationFailed;
        if (name.empty() && by_id()) place.error_code = kafka::ErrorCode::kUnknownTopicId;
      }
    }
  }

  const RequestPtr request_;
  OffsetFetchRequest message_;
  const std::shared_ptr<const MetadataImage> image_;
  // The decision is kept: a topic that is allowed later would seem to have no committed offsets.
  std::set<std::string> denied_topics_;
  OffsetFetchResponse response_;
  PartialResponses parts_{[this] { request_->Answer(response_); }};
};

}  // namespace

void HandleOffsetFetch(RequestPtr request) {
  auto message = request->Decode<OffsetFetchRequest>();
  if (!message.has_value()) return;
  auto operation = std::make_shared<OffsetFetchOperation>(std::move(request), *std::move(message));
  operation->Start();
}

}  // namespace garam
