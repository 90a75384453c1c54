// Produce. Every batch is judged, then handed to its partition in the order of the request: when
// the handler returns, all have their place in the logs of this shard or are on their way to
// others' in order, so the next request of the connection may start. The answer leaves when the
// last of them is as safe as `acks` asks.
//
// What would take an event loop too long, to unpack much or to compress anew, is done by the pool,
// one batch of a request at a time: so nobody has more than one of its threads a connection. The
// batches behind it, and the connection's next requests, wait for their place.
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/leader_hints.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "broker/gateway/handlers/transactions/join_transaction.h"
#include "broker/records/batch_validation.h"
#include "common/crc32c.h"
#include "common/types/partial_responses.h"
#include "proto/kafka/produce.h"

namespace garam {
namespace {

using kafka::ProduceRequest;
using kafka::ProduceResponse;

constexpr int16_t kFirstProduceWithHints = 10;
constexpr int16_t kFirstProduceThatKnowsAbortable = 11;
constexpr int16_t kFirstProduceThatAdds = 12;
constexpr int16_t kFirstProduceWithTopicIds = 13;
// What may be unpacked on the event loop for one request: some 0.1 to 0.8 ms, by the codec.
constexpr size_t kUnpackHereBytesMax = 256 * 1024;

std::optional<Acks> ToAcks(int16_t acks) {
  switch (acks) {
    case -1:
      return Acks::kAll;
    case 0:
      return Acks::kNone;
    case 1:
      return Acks::kLeader;
    default:
      return std::nullopt;
  }
}

// Of a partition that is named again the last batch counts, and there is one answer, as in Kafka.
void MergeRepeated(std::vector<ProduceRequest::TopicProduceData>& topics) {
  absl::flat_hash_map<std::pair<std::string, TopicId>, size_t> places;
  absl::flat_hash_map<std::pair<size_t, int32_t>, size_t> partitions;
  std::vector<ProduceRequest::TopicProduceData> merged;
  for (auto& topic : topics) {
    const auto [place, first] =
        places.try_emplace({std::string(topic.name), topic.topic_id}, merged.size());
    const size_t at = place->second;
    if (first) {
      merged.push_back({topic.name, topic.topic_id, {}});
      merged[at].partition_data.reserve(topic.partition_data.size());
    }
    for (auto& data : topic.partition_data) {
      auto& known = merged[at].partition_data;
      const auto [index, is_new] = partitions.try_emplace({at, data.index}, known.size());
      if (is_new) {
        known.push_back(std::move(data));
      } else {
        known[index->second] = std::move(data);
      }
    }
  }
  topics = std::move(merged);
}

// What Kafka finds out once it looks at the log, and then says where that starts.
bool TellsLogStart(const absl::Status& status) {
  switch (ErrcOf(status)) {
    case Errc::kUnknown:
    case Errc::kInvalidRecord:
    case Errc::kInvalidTimestamp:
    case Errc::kNotEnoughReplicas:
    case Errc::kOutOfOrderSequence:
    case Errc::kInvalidProducerEpoch:
      return true;
    default:
      return false;
  }
}

// Kafka checks this before it looks at the log, so its refusal has the log start offset -1.
bool IsSingleBatch(const Bytes& records) {
  if (records.size() < RecordBatchView::kHeaderBytes) return false;
  const RecordBatchView batch(records.data());
  return batch.magic() == RecordBatchView::kMagic && batch.size_bytes() == records.size();
}

// One request on its way; kept by the completions it waits for.
class ProduceOperation : public std::enable_shared_from_this<ProduceOperation> {
 public:
  explicit ProduceOperation(RequestPtr request)
      : request_(std::move(request)), hints_(request_->broker(), request_->listener()) {}

  void Start(ProduceRequest message) {
    acks_ = ToAcks(message.acks);
    const Clock& clock = request_->broker().clock();
    deadline_ = clock.Mono() + Millis(std::max(message.timeout_ms, 0));
    now_wall_ms_ = clock.WallMs();
    topics_ = std::move(message.topic_data);
    if (topics_.size() > 1 || (topics_.size() == 1 && topics_[0].partition_data.size() > 1))
      MergeRepeated(topics_);
    response_.responses.reserve(topics_.size());
    // All places first: completions refer to them by position, and some run at once.
    for (const auto& topic : topics_) {
      auto& answer = response_.responses.emplace_back();
      answer.name = topic.name;
      answer.topic_id = topic.topic_id;
      for (const auto& data : topic.partition_data) {
        answer.partition_responses.emplace_back().index = data.index;
      }
    }
    if (!message.transactional_id && AnyBatch(IsTransactional)) {
      return RefuseAll(MakeError(Errc::kTransactionalIdAuthorizationFailed,
                                 "transactional records require a transactional id"));
    }
    if (HasAuthorizer(*request_)) {
      const absl::Status access = CheckTransactionalId(message.transactional_id);
      if (!access.ok()) return RefuseAll(access);
      FailDeniedTopics();
    }
    if (message.transactional_id) return JoinTransaction(std::string(*message.transactional_id));
    PlaceBatches();
  }

 private:
  struct Position {
    size_t topic;
    size_t partition;
  };
  // The position of a batch in the request, with its sequence numbers for FailedBatches.
  struct Place : Position {
    BatchSequences sequences;
  };
  // A batch and where it goes to.
  struct Sent {
    Place place;
    std::shared_ptr<Partition> partition;
    std::shared_ptr<const TopicConfig> config;
    Bytes batch;
  };

  ProduceResponse::PartitionProduceResponse& At(Position place) {
    return response_.responses[place.topic].partition_responses[place.partition];
  }
  // Call it before the batch is handed to its partition.
  Place PlaceOf(Position at) const {
    const std::optional<Bytes>& records = topics_[at.topic].partition_data[at.partition].records;
    if (!records || !IsSingleBatch(*records)) return {at, {}};
    return {at, BatchSequences::Of(RecordBatchView(records->data()))};
  }

  static bool HasTransactionalFlag(const std::optional<Bytes>& records) {
    return records && records->size() >= RecordBatchView::kHeaderBytes &&
           RecordBatchView(records->data()).transactional();
  }
  // The header of a corrupt batch means nothing; validation refuses the batch.
  static bool IsTransactional(const std::optional<Bytes>& records) {
    if (!HasTransactionalFlag(records)) return false;
    const RecordBatchView batch(records->data());
    return IsSingleBatch(*records) && Crc32c(batch.checked_bytes()) == batch.crc();
  }
  bool AnyBatch(bool (*matches)(const std::optional<Bytes>&)) const {
    for (const auto& topic : topics_) {
      for (const auto& data : topic.partition_data) {
        if (matches(data.records)) return true;
      }
    }
    return false;
  }

  // One transactional batch anywhere in the request needs the right (CVE-2018-17196). Without an
  // id, such a batch has been refused already, or is corrupt.
  absl::Status CheckTransactionalId(std::optional<std::string_view> id) const {
    if (!id || !AnyBatch(HasTransactionalFlag)) return absl::OkStatus();
    return CheckAccess(*request_, AclOperation::kWrite, AclResource::TransactionalId(*id));
  }

  void FailDeniedTopics() {
    TopicChecks checks(*request_, AclOperation::kWrite);
    const bool by_id = request_->version() >= kFirstProduceWithTopicIds;
    for (size_t topic = 0; topic < topics_.size(); ++topic) {
      const absl::Status access =
          by_id ? checks.Check(topics_[topic].topic_id) : checks.Check(topics_[topic].name);
      if (access.ok()) continue;
      for (size_t i = 0; i < topics_[topic].partition_data.size(); ++i)
        Fail(PlaceOf({topic, i}), access);
    }
  }

  // All of the request, as Kafka does.
  void RefuseAll(const absl::Status& status) {
    first_error_ = std::string(status.message());
    for (auto& topic : response_.responses) {
      for (auto& answer : topic.partition_responses) {
        answer.error_code = ToErrorCode(status);
        answer.error_message = first_error_;
        answer.base_offset = -1;
      }
    }
    Answer();
  }

  // Places the batches once those of a transaction may be: the others have failed then.
  void JoinTransaction(std::string id) {
    TransactionJoin join{std::move(id)};
    std::vector<JoiningPartition> partitions;
    std::vector<Place> places;
    for (size_t topic = 0; topic < topics_.size(); ++topic) {
      for (size_t i = 0; i < topics_[topic].partition_data.size(); ++i) {
        const std::optional<Bytes>& records = topics_[topic].partition_data[i].records;
        if (At({topic, i}).error_code != kafka::ErrorCode::kNone || !IsTransactional(records))
          continue;
        const RecordBatchView batch(records->data());
        absl::StatusOr<std::shared_ptr<Partition>> partition = Find({topic, i});
        if (!partition.ok()) continue;
        const ProducerIdentity producer{batch.producer_id(), batch.producer_epoch()};
        if (places.empty()) join.producer = producer;
        if (producer != join.producer) {
          Fail(PlaceOf({topic, i}),
               MakeError(Errc::kInvalidProducerIdMapping,
                         "the transactional batches belong to different producers"));
          continue;
        }
        partitions.push_back({*std::move(partition), batch.base_sequence()});
        places.push_back(PlaceOf({topic, i}));
      }
    }
    if (places.empty()) return PlaceBatches();
    // Old clients try again after this one, and do not look for another leader.
    JoinTransactionOnce(
        request_, std::move(join),
        JoinModeOf(request_->version(), kFirstProduceThatKnowsAbortable, kFirstProduceThatAdds),
        Errc::kNotEnoughReplicas, std::move(partitions), deadline_,
        [self = shared_from_this(), places](const JoinedPartitions& joined) {
          for (size_t i = 0; i < places.size(); ++i) {
            if (joined[i].ok()) {
              self->permits_[{places[i].topic, places[i].partition}] = *joined[i];
            } else {
              self->Fail(places[i], joined[i].status());
            }
          }
          self->joined_ = true;
          self->PlaceBatches();
        });
    if (!joined_) BlockNext();
  }

  // The connection's next request waits until all batches have their place.
  void BlockNext() {
    if (std::exchange(blocks_, true)) return;
    request_->BlockNext(true);
    // Nobody is left to hear what becomes of it; with acks=0 nobody was there to begin with.
    if (acks_ != Acks::kNone)
      request_->OnCancel([self = weak_from_this()] {
        if (const auto operation = self.lock()) operation->cancelled_ = true;
      });
  }

  // From `next_` on, up to one that is judged elsewhere.
  void PlaceBatches() {
    while (next_.topic < topics_.size()) {
      if (next_.partition == topics_[next_.topic].partition_data.size()) {
        next_ = {next_.topic + 1, 0};
        continue;
      }
      const Place place = PlaceOf(next_);
      ++next_.partition;
      if (!PlaceBatch(place)) return;
    }
    topics_.clear();
    if (std::exchange(blocks_, false)) request_->BlockNext(false);
    parts_.AllRequested();
  }

  // False when that goes on later.
  bool PlaceBatch(Place place) {
    auto& data = topics_[place.topic].partition_data[place.partition];
    if (At(place).error_code != kafka::ErrorCode::kNone) return true;
    absl::StatusOr<std::shared_ptr<Partition>> partition = Find(place);
    if (!partition.ok()) {
      Fail(place, partition.status());
      return true;
    }
    if ((*partition)->read_only()) request_->SuggestAnotherBroker();
    const std::shared_ptr<const TopicConfig> config = (*partition)->config();
    Sent sent{place, *std::move(partition), config, std::move(data.records).value_or(Bytes())};
    std::optional<BatchVerdict> verdict =
        ValidateSmallBatch(sent.batch, RulesOf(*config), unpack_bytes_left_);
    if (!verdict) {
      JudgeElsewhere(std::move(sent));
      return false;
    }
    Judged(std::move(sent), *std::move(verdict));
    return true;
  }

  BatchRules RulesOf(const TopicConfig& topic) const {
    return BatchRules{topic, request_->version(), now_wall_ms_};
  }

  absl::StatusOr<std::shared_ptr<Partition>> Find(Position place) {
    if (!acks_.has_value()) return MakeError(Errc::kInvalidAcks, "acks must be -1, 0 or 1");
    const auto& topic = response_.responses[place.topic];
    const int32_t index = At(place).index;
    ASSIGN_OR_RETURN(std::shared_ptr<Partition> partition,
                     request_->version() >= kFirstProduceWithTopicIds
                         ? request_->broker().Find(topic.topic_id, index)
                         : request_->broker().Find(topic.name, index));
    if (IsInternalTopic(partition->topic())) {
      return MakeError(Errc::kInvalidTopicName,
                       absl::StrCat("clients may not write to ", partition->topic()));
    }
    return partition;
  }

  void JudgeElsewhere(Sent sent) {
    BlockNext();
    request_->broker()
        .heavy_pool(request_->services().shard)
        .Submit([self = shared_from_this(), sent = std::move(sent)]() mutable {
          BatchVerdict verdict;
          if (!self->cancelled_) verdict = ValidateBatch(sent.batch, self->RulesOf(*sent.config));
          Executor& home = self->request_->services().executor();
          home.Post([self = std::move(self), sent = std::move(sent),
                     verdict = std::move(verdict)]() mutable {
            if (self->cancelled_) return;
            ProduceOperation& operation = *self;
            operation.Judged(std::move(sent), std::move(verdict));
            operation.PlaceBatches();
          });
        });
  }

  void Judged(Sent sent, BatchVerdict verdict) {
    if (!verdict.status.ok()) {
      request_->services().counts.refused_bytes.Add(sent.batch.size());
      for (RecordError& error : verdict.record_errors)
        At(sent.place).record_errors.push_back({error.index, std::move(error.message)});
      if (!IsSingleBatch(sent.batch)) return Fail(sent.place, verdict.status);
      return Refuse(sent.place, verdict.status);
    }
    if (verdict.repacked) sent.batch = *std::move(verdict.repacked);
    CallPartition<absl::StatusOr<ProduceResult>>(
        request_->services(), std::move(sent.partition),
        [batch = std::move(sent.batch), acks = *acks_, deadline = deadline_,
         permit = PermitOf(sent.place)](Partition& to, ProduceDone done) mutable {
          if (!permit) return to.Produce(std::move(batch), acks, deadline, std::move(done));
          to.ProduceInTransaction(*permit, std::move(batch), acks, deadline, std::move(done));
        },
        parts_.Expect([self = shared_from_this(),
                       place = sent.place](const absl::StatusOr<ProduceResult>& result) {
          self->Done(place, result);
        }));
  }

  std::optional<TransactionPermit> PermitOf(Place place) const {
    const auto found = permits_.find({place.topic, place.partition});
    return found == permits_.end() ? std::nullopt : std::optional(found->second);
  }

  void Done(Place place, const absl::StatusOr<ProduceResult>& result) {
    if (!result.ok()) return Refuse(place, result.status());
    auto& answer = At(place);
    answer.base_offset = result->base_offset.value();
    answer.log_append_time_ms = result->log_append_time_ms;
    answer.log_start_offset = result->log_start_offset.value();
  }

  // Fails, after a look at the log's start. Who does not lead says so before all else.
  void Refuse(Place place, const absl::Status& status) {
    if (!TellsLogStart(status)) return Fail(place, status);
    absl::StatusOr<std::shared_ptr<Partition>> partition = Find(place);
    if (!partition.ok()) return Fail(place, status);
    CallPartition<absl::StatusOr<FoundOffset>>(
        request_->services(), *std::move(partition),
        [](Partition& of, absl::AnyInvocable<void(absl::StatusOr<FoundOffset>) &&> done) {
          of.FindSpecial(SpecialOffset::kEarliest, Isolation::kReadUncommitted, std::nullopt,
                         std::move(done));
        },
        parts_.Expect(
            [self = shared_from_this(), place, status](const absl::StatusOr<FoundOffset>& start) {
              if (start.ok()) self->At(place).log_start_offset = start->offset.value();
              self->Fail(place, start.ok() ? status : start.status());
            }));
  }

  void Fail(Place place, const absl::Status& cause) {
    auto& answer = At(place);
    const auto& topic = response_.responses[place.topic];
    const absl::Status status = request_->services().failed_batches.OnFailure(
        {topic.name, topic.topic_id, answer.index, place.sequences}, cause);
    answer.error_code = ToErrorCode(status);
    answer.error_message = std::string(status.message());
    answer.base_offset = -1;
    if (acks_ == Acks::kNone && first_error_.empty())
      first_error_ = absl::StrCat("produce with acks=0 failed: ", status.message());
    if (request_->version() >= kFirstProduceWithHints && LeaderHints::Wanted(status)) {
      if (const auto hint = hints_.Find(topic.topic_id, topic.name, answer.index)) {
        answer.current_leader.leader_id = hint->leader.value();
        answer.current_leader.leader_epoch = hint->epoch.value();
      }
    }
  }

  void Answer() {
    if (request_->services().quotas.active(QuotaKind::kProduce)) {
      request_->Throttle(request_->Charge(QuotaKind::kProduce, request_->size_bytes()));
    }
    if (acks_ == Acks::kNone) {
      if (first_error_.empty()) return request_->AnswerNothing();
      // There is no answer that could say it.
      return request_->CloseConnection(first_error_);
    }
    response_.node_endpoints = hints_.Endpoints<ProduceResponse::NodeEndpoint>();
    request_->Answer(response_);
  }

  const RequestPtr request_;
  LeaderHints hints_;
  std::optional<Acks> acks_;
  MonoTime deadline_;
  int64_t now_wall_ms_ = 0;
  std::vector<ProduceRequest::TopicProduceData> topics_;  // Until all have their place.
  absl::flat_hash_map<std::pair<size_t, size_t>, TransactionPermit> permits_;  // By place.
  Position next_{0, 0};
  size_t unpack_bytes_left_ = kUnpackHereBytesMax;
  bool joined_ = false;                 // It is known which batches the transaction lets in.
  bool blocks_ = false;                 // The connection's next request waits.
  std::atomic<bool> cancelled_{false};  // The client has gone.
  ProduceResponse response_;
  PartialResponses parts_{[this] { Answer(); }};
  std::string first_error_;
};

}  // namespace

void HandleProduce(RequestPtr request) {
  std::optional<ProduceRequest> message = request->Decode<ProduceRequest>();
  if (!message.has_value()) return;
  auto operation = std::make_shared<ProduceOperation>(std::move(request));
  operation->Start(*std::move(message));
}

}  // namespace garam
