#include "client/async/requests.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/bytes.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/produce.h"

namespace garam::async {
namespace {

// Produce and Fetch: the last versions that name topics by name, new enough for leader hints.
constexpr int16_t kProduceVersion = 12;
constexpr int16_t kFetchVersion = 12;
constexpr int16_t kMetadataVersion = 12;
constexpr int16_t kCommitVersion = 8;
constexpr int16_t kListOffsetsVersion = 6;

// What is asked for here is always within the versions above, so encoding cannot fail.
template <class Request>
std::string Frame(const Request& request, int16_t version) {
  std::string frame;
  const absl::StatusOr<std::vector<Bytes>> pieces =
      kafka::EncodeRequest(request, version, 0, "garam-experiment");
  for (const Bytes& piece : *pieces) frame.append(piece.view());
  return frame;
}

// Views `body`; all these versions have the flexible header.
template <class Response>
absl::StatusOr<Response> Parse(std::string_view body, int16_t version) {
  kafka::Reader reader(Bytes(nullptr, body.data(), body.size()));
  reader.SkipTags();
  return Response::Decode(reader, version);
}

Endpoint EndpointOf(int32_t node, std::string host, int32_t port) {
  return {node, std::move(host), static_cast<uint16_t>(port)};
}

TopicState TopicStateOf(kafka::MetadataResponse::MetadataResponseTopic topic) {
  TopicState state;
  state.name = topic.name.value_or("");
  state.error = static_cast<int16_t>(topic.error_code);
  for (auto& partition : topic.partitions) {
    state.partitions.push_back({.index = partition.partition_index,
                                .leader = partition.leader_id,
                                .leader_epoch = partition.leader_epoch,
                                .error = static_cast<int16_t>(partition.error_code),
                                .replicas = std::move(partition.replica_nodes),
                                .isr = std::move(partition.isr_nodes)});
  }
  std::sort(state.partitions.begin(), state.partitions.end(),
            [](const auto& a, const auto& b) { return a.index < b.index; });
  return state;
}

}  // namespace

const TopicState* ClusterState::Find(std::string_view topic) const {
  for (const TopicState& candidate : topics) {
    if (candidate.name == topic) return &candidate;
  }
  return nullptr;
}

std::string MetadataRequest(std::string_view topic) {
  kafka::MetadataRequest request;
  request.topics->push_back({.topic_id = {}, .name = topic});
  request.allow_auto_topic_creation = false;
  return Frame(request, kMetadataVersion);
}

absl::StatusOr<ClusterState> ParseMetadata(std::string_view body) {
  ASSIGN_OR_RETURN(kafka::MetadataResponse response,
                   Parse<kafka::MetadataResponse>(body, kMetadataVersion));
  return StateOf(std::move(response));
}

ClusterState StateOf(kafka::MetadataResponse response) {
  ClusterState state;
  state.controller = response.controller_id;
  for (auto& broker : response.brokers) {
    state.brokers[broker.node_id] = EndpointOf(broker.node_id, std::move(broker.host), broker.port);
  }
  for (auto& topic : response.topics) state.topics.push_back(TopicStateOf(std::move(topic)));
  return state;
}

std::string ProduceRequest(std::string_view topic, int16_t acks, int32_t timeout_ms,
                           const std::vector<ProduceBatch>& batches) {
  kafka::ProduceRequest request;
  request.acks = acks;
  request.timeout_ms = timeout_ms;
  auto& data = request.topic_data.emplace_back();
  data.name = topic;
  for (const ProduceBatch& batch : batches) {
    data.partition_data.push_back(
        {.index = batch.partition,
         .records = Bytes(nullptr, batch.bytes.data(), batch.bytes.size())});
  }
  return Frame(request, kProduceVersion);
}

absl::StatusOr<ProduceAnswer> ParseProduce(std::string_view body) {
  ASSIGN_OR_RETURN(kafka::ProduceResponse response,
                   Parse<kafka::ProduceResponse>(body, kProduceVersion));
  if (response.responses.size() != 1 || response.responses[0].partition_responses.empty()) {
    return MakeError(Errc::kInvalidRequest, "the Produce response does not match the request");
  }
  const auto& answered = response.responses[0].partition_responses;
  const auto refused = std::find_if(answered.begin(), answered.end(), [](const auto& each) {
    return each.error_code != kafka::ErrorCode::kNone;
  });
  const auto& partition = refused == answered.end() ? answered.front() : *refused;
  ProduceAnswer answer{.partition = partition.index,
                       .error = static_cast<int16_t>(partition.error_code),
                       .base_offset = partition.base_offset,
                       .partitions = static_cast<int64_t>(answered.size()),
                       .leader_hint = partition.current_leader.leader_id,
                       .leader_hint_epoch = partition.current_leader.leader_epoch,
                       .endpoints = {}};
  for (auto& node : response.node_endpoints) {
    answer.endpoints.push_back(EndpointOf(node.node_id, std::move(node.host), node.port));
  }
  return answer;
}

std::string FetchRequest(std::string_view topic, const std::vector<FetchPosition>& positions,
                         const FetchLimits& limits) {
  kafka::FetchRequest request;
  request.max_wait_ms = limits.wait_ms;
  request.min_bytes = limits.bytes_min;
  request.max_bytes = limits.bytes_max;
  auto& wanted = request.topics.emplace_back();
  wanted.topic = topic;
  for (const FetchPosition& position : positions) {
    auto& partition = wanted.partitions.emplace_back();
    partition.partition = position.partition;
    partition.current_leader_epoch = position.epoch;
    partition.fetch_offset = position.offset;
    partition.partition_max_bytes = limits.partition_bytes_max;
  }
  return Frame(request, kFetchVersion);
}

absl::StatusOr<std::vector<FetchedPartition>> ParseFetch(std::string_view body) {
  ASSIGN_OR_RETURN(const kafka::FetchResponse response,
                   Parse<kafka::FetchResponse>(body, kFetchVersion));
  if (response.error_code != kafka::ErrorCode::kNone) {
    return MakeError(
        Errc::kInvalidRequest,
        absl::StrCat("fetch failed: ", std::string(kafka::ErrorCodeName(response.error_code))));
  }
  std::vector<FetchedPartition> partitions;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      auto& fetched = partitions.emplace_back();
      fetched.partition = partition.partition_index;
      fetched.error = static_cast<int16_t>(partition.error_code);
      fetched.high_watermark = partition.high_watermark;
      fetched.log_start = partition.log_start_offset;
      fetched.leader_hint = partition.current_leader.leader_id;
      fetched.leader_hint_epoch = partition.current_leader.leader_epoch;
      // Decoded, so one slice at most, which views the answer.
      if (partition.records && !partition.records->empty()) {
        fetched.records = partition.records->slices()[0].view();
      }
    }
  }
  return partitions;
}

absl::StatusOr<FetchedPartition> ParseOneFetch(std::string_view body) {
  ASSIGN_OR_RETURN(const std::vector<FetchedPartition> partitions, ParseFetch(body));
  if (partitions.size() == 1) return partitions.front();
  return MakeError(Errc::kInvalidRequest, "the Fetch response does not match the request");
}

std::string EndRequest(std::string_view topic, int32_t partition, int32_t epoch) {
  constexpr int64_t kEnd = -1;
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.topics.push_back({topic, {{partition, epoch, kEnd}}});
  return Frame(request, kListOffsetsVersion);
}

absl::StatusOr<FetchedPartition> ParseEnd(std::string_view body) {
  ASSIGN_OR_RETURN(const auto response,
                   Parse<kafka::ListOffsetsResponse>(body, kListOffsetsVersion));
  if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) {
    return MakeError(Errc::kInvalidRequest, "the ListOffsets response does not match the request");
  }
  const auto& answered = response.topics[0].partitions[0];
  FetchedPartition partition;
  partition.partition = answered.partition_index;
  partition.error = static_cast<int16_t>(answered.error_code);
  partition.high_watermark = answered.offset;
  return partition;
}

std::string CommitRequest(std::string_view group, std::string_view topic,
                          const std::vector<FetchPosition>& positions) {
  kafka::OffsetCommitRequest request;
  request.group_id = group;
  auto& committed = request.topics.emplace_back();
  committed.name = topic;
  for (const FetchPosition& position : positions) {
    auto& partition = committed.partitions.emplace_back();
    partition.partition_index = position.partition;
    partition.committed_offset = position.offset;
  }
  return Frame(request, kCommitVersion);
}

bool ParseCommit(std::string_view body) {
  const auto response = Parse<kafka::OffsetCommitResponse>(body, kCommitVersion);
  if (!response.ok() || response->topics.empty()) return false;
  const auto& partitions = response->topics[0].partitions;
  return std::all_of(partitions.begin(), partitions.end(), [](const auto& partition) {
    return partition.error_code == kafka::ErrorCode::kNone;
  });
}

}  // namespace garam::async
