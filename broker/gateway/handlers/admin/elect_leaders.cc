// ElectLeaders. Preferred: the controller writes down the wish, and each leader follows it.
// Unclean: the live replicas of a partition without a leader may elect one that lacks committed
// records. If they are not a majority, the controller recovers the partition from one of them. The
// response waits until this broker has heard of the new leaders.
#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/leader_wait.h"
#include "common/types/unclean_election.h"
#include "proto/kafka/elect_leaders.h"

namespace garam {
namespace {

using kafka::ElectLeadersRequest;
using kafka::ElectLeadersResponse;
using kafka::ErrorCode;

constexpr int16_t kFirstElectionWithError = 1;
constexpr int8_t kPreferred = 0;
constexpr int8_t kUnclean = 1;
// An election that has begun ends within this time, and this broker hears of it.
constexpr Duration kElectionMax = Millis(1000);

struct Wanted {
  std::string topic;
  int32_t partition;
  ErrorCode error = ErrorCode::kNone;
  std::string message{};
  bool pending = false;           // Neither refused nor done.
  bool needs_controller = false;  // An unclean election without a majority.
};

struct Election {
  RequestPtr request;
  MonoTime deadline;
  bool denied = false;
  bool unclean = false;
  bool all = false;  // Everything was asked for: what needs no election is not worth a line.
  std::vector<Wanted> wanted{};
};
using ElectionPtr = std::shared_ptr<Election>;

void Refuse(Wanted& wanted, ErrorCode error, std::string message) {
  wanted.error = error;
  wanted.message = std::move(message);
}

void JudgeUnclean(const Broker& broker, const MetadataImage& image, const PartitionImage& partition,
                  Wanted& wanted) {
  const auto is_live = [&image, live = broker.live_brokers()](const ReplicaImage& replica) {
    return live.contains(replica.node) && image.HasDirectoryOf(replica);
  };
  const auto replicas = static_cast<size_t>(std::ranges::count_if(partition.replicas, is_live));
  if (replicas == 0) {
    return Refuse(wanted, ErrorCode::kEligibleLeadersNotAvailable, "no replica is available");
  }
  const size_t votes = replicas + (partition.witness && is_live(*partition.witness) ? 1 : 0);
  // Until the replicas of a recovered partition have all joined, some of them have no vote.
  wanted.needs_controller = 2 * votes <= partition.replicas.size() ||
                            (partition.recovery && partition.recovery->leader != kNoNode);
  if (wanted.needs_controller && broker.controller() == kNoNode) {
    return Refuse(wanted, ErrorCode::kEligibleLeadersNotAvailable,
                  "an election needs a majority of the replicas or a controller: start the missing "
                  "brokers, or run `garam cluster recover` if their data is lost");
  }
  wanted.pending = true;
}

// What can be said before anybody is asked.
void Judge(const Broker& broker, const MetadataImage& image, int8_t type, Wanted& wanted) {
  if (type != kPreferred && type != kUnclean) {
    return Refuse(wanted, ErrorCode::kInvalidRequest, "unknown election type");
  }
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(wanted.topic);
  const PartitionImage* partition = topic == nullptr ? nullptr : topic->Find(wanted.partition);
  if (partition == nullptr) {
    return Refuse(wanted, ErrorCode::kUnknownTopicOrPartition,
                  topic == nullptr ? "No such topic as " + wanted.topic
                                   : "No such partition as " + wanted.topic + "-" +
                                         std::to_string(wanted.partition));
  }
  const PartitionState state = broker.StateOf(*topic, wanted.partition);
  if (type == kUnclean) {
    if (state.leader != kNoNode) return Refuse(wanted, ErrorCode::kElectionNotNeeded, "");
    return JudgeUnclean(broker, image, *partition, wanted);
  }
  const NodeId preferred = partition->replicas.front().node;
  if (state.leader == preferred) return Refuse(wanted, ErrorCode::kElectionNotNeeded, "");
  const bool in_sync = std::find(state.isr.begin(), state.isr.end(), preferred) != state.isr.end();
  if (!in_sync || !broker.live_brokers().contains(preferred)) {
    return Refuse(
        wanted, ErrorCode::kPreferredLeaderNotAvailable,
        "the preferred replica, broker " + std::to_string(preferred.value()) + ", is not in sync");
  }
  wanted.pending = true;
}

void Answer(const Election& election) {
  ElectLeadersResponse response;
  if (election.denied && election.request->version() >= kFirstElectionWithError) {
    response.error_code = ErrorCode::kClusterAuthorizationFailed;
  }
  std::vector<TopicPartition> elected;
  for (const Wanted& wanted : election.wanted) {
    if (wanted.error == ErrorCode::kNone) elected.emplace_back(wanted.topic, wanted.partition);
    if (election.all && wanted.error == ErrorCode::kElectionNotNeeded) continue;
    auto& topics = response.replica_election_results;
    if (topics.empty() || topics.back().topic != wanted.topic) {
      topics.emplace_back().topic = wanted.topic;
    }
    auto& answer = topics.back().partition_result.emplace_back();
    answer.partition_id = wanted.partition;
    answer.error_code = wanted.error;
    answer.error_message = std::nullopt;
    if (!wanted.message.empty()) answer.error_message = wanted.message;
  }
  AuditPartitionChanges(
      *election.request,
      election.unclean ? "held an unclean election for" : "elected the preferred leaders of",
      elected);
  election.request->Answer(response);
}

bool IsElected(const Election& election, const MetadataImage& image, const Wanted& wanted) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(wanted.topic);
  const PartitionImage* partition = topic == nullptr ? nullptr : topic->Find(wanted.partition);
  if (partition == nullptr) return true;  // Deleted meanwhile.
  const NodeId leader = election.request->broker().StateOf(*topic, wanted.partition).leader;
  return election.unclean ? leader != kNoNode : leader == partition->replicas.front().node;
}

bool NothingPending(Election& election) {
  const std::shared_ptr<const MetadataImage> image = election.request->broker().image();
  bool pending = false;
  for (Wanted& wanted : election.wanted) {
    wanted.pending = wanted.pending && !IsElected(election, *image, wanted);
    pending |= wanted.pending;
  }
  return !pending;
}

// Partitions that are not elected by the deadline get `error`.
void AnswerWhenDone(const ElectionPtr& election, ErrorCode error, const char* message) {
  WhenHolds(
      election->request, election->deadline, [election] { return NothingPending(*election); },
      [election, error, message] {
        for (Wanted& wanted : election->wanted) {
          if (wanted.pending) Refuse(wanted, error, message);
        }
        Answer(*election);
      });
}

// `results` are those of the partitions at the positions `asked`.
void RefuseFailed(Election& election, const std::vector<size_t>& asked,
                  const std::vector<absl::Status>& results) {
  for (size_t i = 0; i < asked.size(); ++i) {
    if (results[i].ok()) continue;
    Wanted& wanted = election.wanted[asked[i]];
    wanted.pending = false;
    Refuse(wanted,
           ErrcOf(results[i]) == Errc::kNotEnoughReplicas ? ErrorCode::kEligibleLeadersNotAvailable
                                                          : ToErrorCode(results[i]),
           std::string(results[i].message()));
  }
}

void AwaitUncleanLeaders(const ElectionPtr& election) {
  const MonoTime given_up =
      election->request->broker().clock().Mono() + kUncleanRequestDuration + kElectionMax;
  if (election->deadline < given_up) {
    return AnswerWhenDone(election, ErrorCode::kRequestTimedOut, "no replica was elected in time");
  }
  election->deadline = given_up;
  AnswerWhenDone(election, ErrorCode::kEligibleLeadersNotAvailable,
                 "the live replicas did not elect a leader: see their brokers' logs");
}

void AskReplicas(const ElectionPtr& election, const MetadataImage& image) {
  std::vector<RaftGroupId> with_majority;
  RecoverPartitions recover{.ignore_down = true};
  std::vector<size_t> asked;
  for (size_t i = 0; i < election->wanted.size(); ++i) {
    const Wanted& wanted = election->wanted[i];
    if (!wanted.pending) continue;
    const RaftGroupId group = image.FindTopic(wanted.topic)->Find(wanted.partition)->group;
    (wanted.needs_controller ? recover.groups : with_majority).push_back(group);
    if (wanted.needs_controller) asked.push_back(i);
  }
  Broker& broker = election->request->broker();
  if (!with_majority.empty()) broker.RequestUncleanElections(std::move(with_majority));
  if (asked.empty()) return AwaitUncleanLeaders(election);
  broker.AskController(std::move(recover), election->deadline, election->request->services().shard,
                       [election, asked](const std::vector<absl::Status>& results) {
                         RefuseFailed(*election, asked, results);
                         AwaitUncleanLeaders(election);
                       });
}

void Ask(const ElectionPtr& election) {
  std::vector<MoveSpec> moves;
  auto asked = std::make_shared<std::vector<size_t>>();
  for (size_t i = 0; i < election->wanted.size(); ++i) {
    const Wanted& wanted = election->wanted[i];
    if (!wanted.pending) continue;
    moves.push_back(
        {.topic = wanted.topic, .partition = wanted.partition, .leadership_only = true});
    asked->push_back(i);
  }
  if (moves.empty()) return Answer(*election);
  election->request->broker().AskController(
      MoveReplicas{std::move(moves)}, election->deadline, election->request->services().shard,
      [election, asked](const std::vector<absl::Status>& results) {
        RefuseFailed(*election, *asked, results);
        AnswerWhenDone(election, ErrorCode::kRequestTimedOut,
                       "the preferred replica did not become the leader in time");
      });
}

}  // namespace

void HandleElectLeaders(RequestPtr request) {
  const auto message = request->Decode<ElectLeadersRequest>();
  if (!message.has_value()) return;
  const Broker& broker = request->broker();
  auto election = std::make_shared<Election>();
  election->request = request;
  election->deadline = broker.clock().Mono() + Millis(std::max(message->timeout_ms, 0));
  election->unclean = message->election_type == kUnclean;
  election->all = !message->topic_partitions.has_value();
  election->denied = !Allowed(*request, AclOperation::kAlter, AclResource::Cluster());
  if (election->denied && election->all) return Answer(*election);
  const std::shared_ptr<const MetadataImage> image = broker.image();
  if (election->all) {
    image->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        election->wanted.push_back({topic->name, static_cast<int32_t>(i)});
      }
    });
  } else {
    std::set<std::pair<std::string_view, int32_t>> seen;
    for (const auto& topic : *message->topic_partitions) {
      for (int32_t partition : topic.partitions) {
        if (seen.emplace(topic.topic, partition).second)
          election->wanted.push_back({std::string(topic.topic), partition});
      }
    }
  }
  if (election->denied) {
    for (Wanted& wanted : election->wanted)
      Refuse(wanted, ErrorCode::kClusterAuthorizationFailed, "");
    return Answer(*election);
  }
  for (Wanted& wanted : election->wanted) Judge(broker, *image, message->election_type, wanted);
  if (election->unclean) return AskReplicas(election, *image);
  Ask(election);
}

}  // namespace garam
