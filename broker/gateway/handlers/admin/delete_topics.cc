// DeleteTopics, by name or by id: passed on to the controller, wherever it is, always by id, so
// that a topic made anew under the same name is not hit.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/admin/mutation_quota.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/metadata_catch_up.h"
#include "proto/kafka/delete_topics.h"

namespace garam {
namespace {

using kafka::DeleteTopicsRequest;
using kafka::DeleteTopicsResponse;

constexpr int16_t kFirstVersionWithDeletionDisabled = 3;
constexpr int16_t kFirstVersionWithStrictQuota = 5;
constexpr int16_t kFirstVersionWithIds = 6;

using TopicAnswer = DeleteTopicsResponse::DeletableTopicResult;

absl::Status UnknownName() {
  return MakeError(Errc::kUnknownTopic, "This server does not host this topic-partition.");
}

// Where a topic's answer is, and how the topic was named.
struct Place {
  size_t answer;
  bool by_name;
};

void SetError(TopicAnswer& answer, const absl::Status& status, int16_t version) {
  answer.error_code = ToErrorCode(status);
  answer.error_message = std::string(status.message());
  if (answer.error_code == kafka::ErrorCode::kTopicDeletionDisabled &&
      version < kFirstVersionWithDeletionDisabled) {
    answer.error_code = kafka::ErrorCode::kInvalidRequest;
  }
}

using State = DeleteTopicsRequest::DeleteTopicState;

// The topic that the answer names; fills in what the image knows of it.
absl::StatusOr<std::shared_ptr<const TopicImage>> Resolve(const MetadataImage& image, bool by_name,
                                                          TopicAnswer& answer) {
  if (by_name && !answer.topic_id.IsZero()) {
    return InvalidRequest("You may not specify both topic name and topic id.");
  }
  if (by_name) {
    std::shared_ptr<const TopicImage> topic = image.FindTopic(*answer.name);
    if (topic == nullptr) return UnknownName();
    answer.topic_id = topic->id;
    return topic;
  }
  if (answer.topic_id.IsZero()) return InvalidRequest("Neither topic name nor id were specified.");
  std::shared_ptr<const TopicImage> topic = image.FindTopic(answer.topic_id);
  if (topic == nullptr) {
    return MakeError(Errc::kUnknownTopicId, "This server does not host this topic ID.");
  }
  answer.name = topic->name;
  return topic;
}

// One topic that the request names, however often.
struct Asked {
  State topic;
  std::string_view refusal{};  // Why it cannot be meant; empty: it can.
  bool denied = false;
};

std::vector<Asked> AskedIn(const DeleteTopicsRequest& message, int16_t version) {
  std::vector<State> all = message.topics;
  if (version < kFirstVersionWithIds) {
    for (const std::string_view name : message.topic_names) all.emplace_back().name = name;
  }
  std::vector<Asked> asked;
  std::map<std::pair<std::optional<std::string_view>, TopicId>, size_t> places;
  for (const State& state : all) {
    const auto [place, is_new] = places.try_emplace({state.name, state.topic_id}, asked.size());
    if (is_new) {
      asked.push_back({state});
    } else {
      asked[place->second].refusal =
          state.name.has_value() ? "Duplicate topic name." : "Duplicate topic id.";
    }
  }
  return asked;
}

bool MayDeleteAllTopics(Request& request) {
  return AllowedQuietly(request, AclOperation::kDelete, AclResource::Cluster());
}

bool MayDescribeTopic(Request& request, std::string_view name) {
  return AllowedQuietly(request, AclOperation::kDescribe, AclResource::Topic(name));
}

// For a caller without Delete on the cluster. Describe is enough to learn that a name is unknown.
bool IsDeletionDenied(Request& request, const MetadataImage& image, const State& asked) {
  if (!asked.name.has_value()) {
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(asked.topic_id);
    return topic != nullptr &&
           !Allowed(request, AclOperation::kDelete, AclResource::Topic(topic->name));
  }
  if (image.FindTopic(*asked.name) == nullptr && MayDescribeTopic(request, *asked.name))
    return false;
  return !Allowed(request, AclOperation::kDelete, AclResource::Topic(*asked.name)) ||
         !Allowed(request, AclOperation::kDescribe, AclResource::Topic(*asked.name));
}

// A topic that the request names by id gets its name only if the caller may describe it.
void SetDeletionDenied(Request& request, const MetadataImage& image, TopicAnswer& answer) {
  SetError(answer, AccessDenied(AclResourceType::kTopic), request.version());
  if (answer.name.has_value()) return;
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(answer.topic_id);
  if (topic != nullptr && MayDescribeTopic(request, topic->name)) answer.name = topic->name;
}

// A topic that is named by its name and by its id: one answer, and nothing is deleted.
void JoinNamesAndIds(const MetadataImage& image, std::vector<Asked>& asked) {
  std::set<TopicId> ids;
  for (const Asked& one : asked) {
    if (!one.topic.name.has_value()) ids.insert(one.topic.topic_id);
  }
  std::set<TopicId> named;
  for (Asked& one : asked) {
    if (!one.topic.name.has_value() || !one.refusal.empty() || one.denied) continue;
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(*one.topic.name);
    if (topic == nullptr || !ids.contains(topic->id)) continue;
    one.refusal = "The provided topic name maps to an ID that was already supplied.";
    named.insert(topic->id);
  }
  std::erase_if(asked, [&named](const Asked& one) {
    return !one.topic.name.has_value() && named.contains(one.topic.topic_id);
  });
}

bool IsMissing(const MetadataImage& image, const State& topic) {
  if (topic.name) return topic.topic_id.IsZero() && image.FindTopic(*topic.name) == nullptr;
  return !topic.topic_id.IsZero() && image.FindTopic(topic.topic_id) == nullptr;
}

// A caller without rights cannot make this broker send requests to the controller.
bool NeedsCatchUp(Request& request, const std::vector<Asked>& asked) {
  const std::shared_ptr<const MetadataImage> image = request.broker().image();
  const bool may_delete_all = MayDeleteAllTopics(request);
  bool lacks_id = false;
  for (const Asked& one : asked) {
    if (!IsMissing(*image, one.topic)) continue;
    if (may_delete_all || (one.topic.name && MayDescribeTopic(request, *one.topic.name)))
      return true;
    lacks_id = lacks_id || !one.topic.name;
  }
  return lacks_id && AllowedOnAnyTopic(request, AclOperation::kDelete);
}

// If `caught_up` is an error, it is the result for topics that the image lacks.
void DeleteAsked(const RequestPtr& request, std::vector<Asked> asked, MonoTime deadline,
                 const absl::Status& caught_up) {
  auto response = std::make_shared<DeleteTopicsResponse>();
  const std::shared_ptr<const MetadataImage> image = request->broker().image();
  std::vector<TopicId> ids;
  std::vector<Place> places;  // By id.
  if (!MayDeleteAllTopics(*request)) {
    for (Asked& one : asked) {
      one.denied = one.refusal.empty() && IsDeletionDenied(*request, *image, one.topic);
    }
  }
  JoinNamesAndIds(*image, asked);
  MutationQuota quota(*request, kFirstVersionWithStrictQuota);
  for (const Asked& one : asked) {
    TopicAnswer& answer = response->responses.emplace_back();
    const bool by_name = one.topic.name.has_value();
    answer.name = std::nullopt;
    if (by_name) answer.name = std::string(*one.topic.name);
    answer.topic_id = one.topic.topic_id;
    if (one.denied) {
      SetDeletionDenied(*request, *image, answer);
      continue;
    }
    const auto found =
        one.refusal.empty() ? Resolve(*image, by_name, answer) : InvalidRequest(one.refusal);
    if (!found.ok()) {
      const bool unsure = !caught_up.ok() && ErrcOf(found.status()) != Errc::kInvalidRequest;
      SetError(answer, unsure ? caught_up : found.status(), request->version());
      continue;
    }
    if (!quota.Take(static_cast<int64_t>((*found)->partitions.size()))) {
      MutationQuota::Refuse(answer);
      continue;
    }
    ids.push_back(answer.topic_id);
    places.push_back({response->responses.size() - 1, by_name});
  }
  if (ids.empty()) return request->Answer(*response);
  request->broker().AskController(
      DeleteTopics{std::move(ids)}, deadline, request->services().shard,
      [request, response, places = std::move(places)](std::vector<absl::Status> results) {
        for (size_t i = 0; i < places.size(); ++i) {
          TopicAnswer& answer = response->responses[places[i].answer];
          if (results[i].ok()) {
            AuditChange(*request, "deleted topic " + *answer.name);
            continue;
          }
          AuditIfTimedOut(*request, results[i], "deleted topic " + *answer.name);
          // Somebody else was quicker. Who asked by name is told about the name.
          const bool name_gone = places[i].by_name && ErrcOf(results[i]) == Errc::kUnknownTopicId;
          SetError(answer, name_gone ? UnknownName() : results[i], request->version());
        }
        request->Answer(*response);
      });
}

}  // namespace

void HandleDeleteTopics(RequestPtr request) {
  const auto message = request->Decode<DeleteTopicsRequest>();
  if (!message.has_value()) return;
  Broker& broker = request->broker();
  const MonoTime deadline = broker.clock().Mono() + Millis(std::max(message->timeout_ms, 0));
  std::vector<Asked> asked = AskedIn(*message, request->version());
  if (!NeedsCatchUp(*request, asked)) {
    return DeleteAsked(request, std::move(asked), deadline, absl::OkStatus());
  }
  // A pipelined request could create one of the topics before the names are resolved.
  request->BlockNext(true);
  CatchUpMetadata(
      broker, request->services().shard,
      [request, asked = std::move(asked), deadline](const absl::Status& status) mutable {
        DeleteAsked(request, std::move(asked), deadline, status);
        request->BlockNext(false);
      });
}

}  // namespace garam
