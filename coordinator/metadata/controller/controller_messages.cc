#include "coordinator/metadata/controller/controller_messages.h"

#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/text/text_file.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/controller.pb.h"

namespace garam {
namespace {

constexpr uint32_t kFormat = 1;

controller::Failure ToProto(const absl::Status& status) {
  controller::Failure failure;
  failure.set_name(std::string(ErrcName(ErrcOf(status))));
  failure.set_message(std::string(status.message()));
  return failure;
}

absl::Status FromProto(const controller::Failure& failure) {
  return MakeError(ErrcNamed(failure.name()), failure.message());
}

// Names and values are what clients have sent, which may be any bytes: unmended, they would keep
// the whole message from being read.
void MendStrings(google::protobuf::Message& message) {
  using google::protobuf::FieldDescriptor;
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const FieldDescriptor* field : fields) {
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      if (!field->is_repeated()) MendStrings(*reflection.MutableMessage(&message, field));
      for (int i = 0; field->is_repeated() && i < reflection.FieldSize(message, field); ++i) {
        MendStrings(*reflection.MutableRepeatedMessage(&message, field, i));
      }
    } else if (field->type() == FieldDescriptor::TYPE_STRING) {
      const std::string text = reflection.GetString(message, field);
      if (!CheckUtf8(text).ok()) reflection.SetString(&message, field, ReplaceInvalidUtf8(text));
    }
  }
}

absl::Status CheckEnvelope(bool parsed, uint32_t format) {
  if (!parsed) return MakeError(Errc::kInvalidRequest, "cannot parse a controller message");
  if (format > kFormat) {
    return MakeError(Errc::kUnsupportedVersion,
                     absl::StrCat("a controller message of format ", format, ", but this build ",
                                  "supports up to ", kFormat));
  }
  return absl::OkStatus();
}

absl::Status Empty() {
  return MakeError(Errc::kInvalidRequest, "unknown kind of controller message");
}

controller::CreatedTopic ToProto(const CreatedTopic& topic) {
  controller::CreatedTopic proto;
  proto.set_name(topic.name);
  proto.set_id(std::string(topic.id.raw()));
  proto.set_num_partitions(topic.num_partitions);
  proto.set_replication_factor(topic.replication_factor);
  for (const EffectiveConfig& from : topic.configs) {
    controller::EffectiveConfig& to = *proto.add_configs();
    to.set_name(from.name);
    if (from.value.has_value()) to.set_value(*from.value);
    to.set_source(static_cast<int32_t>(from.source));
    to.set_read_only(from.read_only);
    to.set_sensitive(from.sensitive);
  }
  return proto;
}

absl::StatusOr<CreatedTopic> FromProto(const controller::CreatedTopic& proto) {
  CreatedTopic topic{.name = proto.name(),
                     .num_partitions = proto.num_partitions(),
                     .replication_factor = proto.replication_factor()};
  ASSIGN_OR_RETURN(topic.id, TopicIdFromProto(proto.id()));
  for (const controller::EffectiveConfig& from : proto.configs()) {
    EffectiveConfig& to = topic.configs.emplace_back();
    to.name = from.name();
    if (from.has_value()) to.value = from.value();
    to.source = static_cast<ConfigSource>(from.source());
    to.read_only = from.read_only();
    to.sensitive = from.sensitive();
  }
  return topic;
}

controller::Nothing ToProto(std::monostate) { return {}; }

controller::Outcomes ToProto(const std::vector<absl::Status>& statuses) {
  controller::Outcomes outcomes;
  for (const absl::Status& status : statuses) {
    controller::Outcome& outcome = *outcomes.add_items();
    if (!status.ok()) *outcome.mutable_failure() = ToProto(status);
  }
  return outcomes;
}

std::vector<absl::Status> FromProto(const controller::Outcomes& outcomes) {
  std::vector<absl::Status> statuses;
  for (const controller::Outcome& outcome : outcomes.items()) {
    statuses.push_back(outcome.has_failure() ? FromProto(outcome.failure()) : absl::OkStatus());
  }
  return statuses;
}

controller::CreatedTopics ToProto(const std::vector<absl::StatusOr<CreatedTopic>>& topics) {
  controller::CreatedTopics all;
  for (const absl::StatusOr<CreatedTopic>& topic : topics) {
    controller::CreateTopicsResult& result = *all.add_topics();
    if (topic.ok()) {
      *result.mutable_created() = ToProto(*topic);
    } else {
      *result.mutable_failure() = ToProto(topic.status());
    }
  }
  return all;
}

std::vector<absl::StatusOr<CreatedTopic>> FromProto(const controller::CreatedTopics& all) {
  std::vector<absl::StatusOr<CreatedTopic>> topics;
  for (const controller::CreateTopicsResult& result : all.topics()) {
    if (result.has_created()) {
      topics.push_back(FromProto(result.created()));
    } else {
      topics.push_back(FromProto(result.failure()));
    }
  }
  return topics;
}

controller::ProducerIdBlock ToProto(const ProducerIdBlock& block) {
  controller::ProducerIdBlock proto;
  proto.set_first(static_cast<uint64_t>(block.first));
  return proto;
}

controller::Quorum ToProto(const QuorumState& state) {
  controller::Quorum quorum;
  quorum.set_leader(state.leader.value());
  quorum.set_term(state.term.value());
  quorum.set_commit(static_cast<uint64_t>(state.commit.value()));
  for (const QuorumMember& from : state.members) {
    controller::QuorumMember& member = *quorum.add_members();
    member.set_node(from.node.value());
    member.set_incarnation(from.incarnation.value());
    member.set_votes(from.votes);
    member.set_last_index(static_cast<uint64_t>(from.last_index.value()));
    if (from.fetched_ms.has_value()) member.set_fetched_ms(*from.fetched_ms);
    if (from.caught_up_ms.has_value()) member.set_caught_up_ms(*from.caught_up_ms);
  }
  return quorum;
}

QuorumState FromProto(const controller::Quorum& quorum) {
  QuorumState state;
  state.leader = NodeId(quorum.leader());
  state.term = Term(quorum.term());
  state.commit = LogIndex(static_cast<int64_t>(quorum.commit()));
  for (const controller::QuorumMember& from : quorum.members()) {
    QuorumMember& member = state.members.emplace_back();
    member.node = NodeId(from.node());
    member.incarnation = Incarnation(from.incarnation());
    member.votes = from.votes();
    member.last_index = LogIndex(static_cast<int64_t>(from.last_index()));
    if (from.has_fetched_ms()) member.fetched_ms = from.fetched_ms();
    if (from.has_caught_up_ms()) member.caught_up_ms = from.caught_up_ms();
  }
  return state;
}

using google::protobuf::FieldDescriptor;

// The field of a reply to the request with this number.
const FieldDescriptor* ReplyFieldOf(int request) {
  const FieldDescriptor* asked = controller::Request::descriptor()->FindFieldByNumber(request);
  return controller::Reply::descriptor()->FindFieldByName(asked->name());
}

absl::StatusOr<ControllerResult> ReadResult(const google::protobuf::Message& proto) {
  using google::protobuf::DynamicCastToGenerated;
  if (DynamicCastToGenerated<controller::Nothing>(&proto) != nullptr) return std::monostate();
  if (const auto* outcomes = DynamicCastToGenerated<controller::Outcomes>(&proto)) {
    return FromProto(*outcomes);
  }
  if (const auto* topics = DynamicCastToGenerated<controller::CreatedTopics>(&proto)) {
    return FromProto(*topics);
  }
  if (const auto* block = DynamicCastToGenerated<controller::ProducerIdBlock>(&proto)) {
    return ProducerIdBlock{static_cast<int64_t>(block->first())};
  }
  if (const auto* quorum = DynamicCastToGenerated<controller::Quorum>(&proto)) {
    return FromProto(*quorum);
  }
  return Empty();
}

// The first type of ControllerRequest, from the one at `kKind` on, that has the number.
template <size_t kKind = 0>
absl::StatusOr<ControllerRequest> ReadRequest(const controller::Request& proto) {
  if constexpr (kKind == std::variant_size_v<ControllerRequest>) {
    return Empty();
  } else {
    using Kind = std::variant_alternative_t<kKind, ControllerRequest>;
    if (proto.request_case() != Kind::kNumber) return ReadRequest<kKind + 1>(proto);
    return Kind::Read(proto);
  }
}

}  // namespace

absl::StatusOr<ControllerReply> PlanRequest(const ControllerRequest& request,
                                            ControllerTurn& turn) {
  return std::visit(
      [&turn](const auto& kind) -> absl::StatusOr<ControllerReply> {
        ASSIGN_OR_RETURN(auto result, kind.Plan(turn));
        return ControllerReply{.request = kind.kNumber, .result = std::move(result)};
      },
      request);
}

std::string EncodeControllerRequest(const ControllerRequest& request) {
  controller::Request proto;
  proto.set_format(kFormat);
  std::visit([&proto](const auto& kind) { kind.Write(proto); }, request);
  MendStrings(proto);
  return proto.SerializeAsString();
}

absl::StatusOr<ControllerRequest> DecodeControllerRequest(std::string_view bytes) {
  controller::Request proto;
  const bool parsed = proto.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  RETURN_IF_ERROR(CheckEnvelope(parsed, proto.format()));
  return ReadRequest(proto);
}

std::string EncodeControllerReply(const absl::StatusOr<ControllerReply>& reply) {
  controller::Reply proto;
  proto.set_format(kFormat);
  if (reply.ok()) {
    proto.set_index(reply->index.value());
    google::protobuf::Message& result =
        *proto.GetReflection()->MutableMessage(&proto, ReplyFieldOf(reply->request));
    std::visit([&result](const auto& kind) { result.CopyFrom(ToProto(kind)); }, reply->result);
  } else {
    *proto.mutable_failure() = ToProto(reply.status());
  }
  return proto.SerializeAsString();
}

absl::StatusOr<ControllerReply> DecodeControllerReply(std::string_view bytes) {
  controller::Reply proto;
  const bool parsed = proto.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  RETURN_IF_ERROR(CheckEnvelope(parsed, proto.format()));
  if (proto.has_failure()) return FromProto(proto.failure());
  const google::protobuf::Reflection& reflection = *proto.GetReflection();
  const FieldDescriptor* field = reflection.GetOneofFieldDescriptor(
      proto, controller::Reply::descriptor()->FindOneofByName("reply"));
  if (field == nullptr) return Empty();
  ASSIGN_OR_RETURN(ControllerResult result, ReadResult(reflection.GetMessage(proto, field)));
  const int request = controller::Request::descriptor()->FindFieldByName(field->name())->number();
  return ControllerReply{request, LogIndex(static_cast<int64_t>(proto.index())), std::move(result)};
}

}  // namespace garam
