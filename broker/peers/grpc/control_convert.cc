#include "broker/peers/grpc/control_convert.h"

#include <algorithm>
#include <limits>

#include "broker/peers/wire/stream_codec.h"
#include "common/status.h"

namespace garam {
namespace {

uint16_t Narrow(uint32_t value) {
  return static_cast<uint16_t>(std::min<uint32_t>(value, std::numeric_limits<uint16_t>::max()));
}

}  // namespace

void ToProto(const NodeIdentity& from, control::Identity& to) {
  to.set_node(from.node.value());
  to.set_incarnation(from.incarnation.value());
  to.set_start_id(from.start_id.value());
  to.set_cluster_id(from.cluster_id);
  to.set_control_address(from.control_address);
  to.set_formation_id(from.formation_id);
}

NodeIdentity FromProto(const control::Identity& from) {
  return {NodeId(from.node()), Incarnation(from.incarnation()), StartId(from.start_id()),
          from.cluster_id(),   from.control_address(),          from.formation_id()};
}

control::Hello MakeHello(const NodeIdentity& self, NodeId to) {
  const ProtocolRange ours;
  control::Hello hello;
  ToProto(self, *hello.mutable_self());
  hello.set_to(to.value());
  hello.set_protocol_min(ours.min);
  hello.set_protocol_max(ours.max);
  return hello;
}

control::Welcome MakeWelcome(const NodeIdentity& self, uint16_t stream_port) {
  const ProtocolRange ours;
  control::Welcome welcome;
  ToProto(self, *welcome.mutable_self());
  welcome.set_stream_port(stream_port);
  welcome.set_protocol_min(ours.min);
  welcome.set_protocol_max(ours.max);
  return welcome;
}

ProtocolRange ProtocolOf(const control::Hello& hello) {
  return {Narrow(hello.protocol_min()), Narrow(hello.protocol_max())};
}

ProtocolRange ProtocolOf(const control::Welcome& welcome) {
  return {Narrow(welcome.protocol_min()), Narrow(welcome.protocol_max())};
}

absl::StatusOr<NodeIdentity> Meet(const control::Hello& hello, const NodeIdentity& self) {
  NodeIdentity peer = FromProto(hello.self());
  RETURN_IF_ERROR(CheckReached(NodeId(hello.to()), self.node));
  RETURN_IF_ERROR(CheckPeer(self, peer, ProtocolOf(hello)));
  return peer;
}

absl::StatusOr<Delivery> FromProto(const control::Envelope& from) {
  Delivery to;
  if (from.has_heartbeat()) to.heartbeat = FromProto(from.heartbeat());
  ASSIGN_OR_RETURN(to.messages, DecodeMessages(from.raft()));
  to.states.reserve(static_cast<size_t>(from.leader_states_size()));
  for (const auto& state : from.leader_states()) to.states.push_back(FromProto(state));
  return to;
}

namespace {

void ConditionToProto(const NodeCondition& from, control::NodeCondition& to) {
  to.set_disk_latency_ms(
      static_cast<uint32_t>(std::min<int64_t>(from.disk_latency / Millis(1), UINT32_MAX)));
  for (const NodeId node : from.reached) to.add_reached(node.value());
  to.set_controller_only(from.controller_only);
  to.set_degradation(static_cast<uint32_t>(from.degradation));
  to.set_resigns(from.resigns);
  to.set_detail(from.detail);
  to.set_full_directory(from.full_directory);
}

std::optional<NodeCondition> ConditionIn(const control::Heartbeat& heartbeat) {
  constexpr size_t kDetailBytesMax = 512;
  if (!heartbeat.has_condition()) return std::nullopt;
  const control::NodeCondition& from = heartbeat.condition();
  NodeCondition to{.disk_latency = Millis(from.disk_latency_ms()),
                   .controller_only = from.controller_only()};
  for (const int32_t node : from.reached()) to.reached.emplace_back(node);
  to.full_directory = from.full_directory().substr(0, kDetailBytesMax);
  if (from.degradation() > static_cast<uint32_t>(raft::Degradation::kHungDisk)) return to;
  to.degradation = static_cast<raft::Degradation>(from.degradation());
  to.resigns = from.resigns();
  to.detail = from.detail().substr(0, kDetailBytesMax);
  return to;
}

StopPhase StopPhaseOf(uint32_t number) {
  return static_cast<StopPhase>(std::min(number, static_cast<uint32_t>(StopPhase::kStopping)));
}

}  // namespace

void ToProto(const Heartbeat& from, control::Heartbeat& to) {
  to.Clear();  // It may hold an earlier heartbeat that was not sent.
  if (from.condition) ConditionToProto(*from.condition, *to.mutable_condition());
  to.set_led_count(from.digests.led_count);
  to.set_led_hash(from.digests.led_hash);
  to.set_failed_count(from.digests.failed_count);
  to.set_failed_hash(from.digests.failed_hash);
  to.set_leaderless_hash(from.digests.leaderless_hash);
  to.set_unheard(from.unheard);
  to.set_has_slow_writes(from.has_slow_writes);
  to.set_stop_phase(static_cast<uint32_t>(from.stop_phase));
  to.set_disk_level(static_cast<uint32_t>(from.tiering.disk));
  to.set_has_tiering_failures(from.tiering.has_failures);
  to.set_has_tiering_backlog(from.tiering.has_backlog);
  to.set_uptime_ms(static_cast<uint64_t>(std::chrono::duration_cast<Millis>(from.uptime).count()));
}

Heartbeat FromProto(const control::Heartbeat& from) {
  return {{from.led_count(), from.led_hash(), from.failed_count(), from.failed_hash(),
           from.leaderless_hash()},
          from.unheard(),
          BoundedMillis(static_cast<int64_t>(from.uptime_ms())),
          ConditionIn(from),
          from.has_slow_writes(),
          StopPhaseOf(from.stop_phase()),
          {static_cast<DiskLevel>(
               std::min(from.disk_level(), static_cast<uint32_t>(DiskLevel::kVeryLow))),
           from.has_tiering_failures(), from.has_tiering_backlog()}};
}

void ToProto(const LeaderState& from, control::LeaderState& to) {
  to.set_group(from.group.value());
  to.set_term(from.term.value());
  to.set_leader(from.leader.value());
  to.set_isr_version(from.isr_version);
  to.clear_isr();
  for (NodeId node : from.isr) to.add_isr(node.value());
}

LeaderState FromProto(const control::LeaderState& from) {
  LeaderState to{
      RaftGroupId(from.group()), Term(from.term()), NodeId(from.leader()), from.isr_version(), {}};
  to.isr.reserve(static_cast<size_t>(from.isr_size()));
  for (int32_t node : from.isr()) to.isr.push_back(NodeId(node));
  return to;
}

static void ToProto(const LeaderlessReplica& from, control::LeaderlessReplica& to) {
  to.set_group(from.group.value());
  to.set_since(from.since.value());
  to.set_term(from.term.value());
  to.set_last_term(from.last_term.value());
  to.set_last_index(from.last_index.value());
  to.set_end_offset(from.end_offset.value());
  to.set_high_watermark(from.high_watermark.value());
  to.set_was_leader(from.was_leader);
  to.set_serves_reads(from.serves_reads);
  to.set_wants_unclean_election(from.wants_unclean_election);
}

static LeaderlessReplica FromProto(const control::LeaderlessReplica& from) {
  return {.group = RaftGroupId(from.group()),
          .since = LogIndex(from.since()),
          .term = Term(from.term()),
          .last_term = Term(from.last_term()),
          .last_index = LogIndex(from.last_index()),
          .end_offset = Offset(from.end_offset()),
          .high_watermark = Offset(from.high_watermark()),
          .was_leader = from.was_leader(),
          .serves_reads = from.serves_reads(),
          .wants_unclean_election = from.wants_unclean_election()};
}

void ToProto(const FullState& from, control::FullStateReply& to) {
  for (const LeaderState& state : from.led) ToProto(state, *to.add_led());
  for (RaftGroupId group : from.failed) to.add_failed(group.value());
  for (const LeaderlessReplica& replica : from.leaderless) ToProto(replica, *to.add_leaderless());
  for (RaftGroupId range : from.omitted) to.add_omitted(range.value());
  to.set_stop_phase(static_cast<uint32_t>(from.stop_phase));
  if (!from.controller) return;
  to.mutable_controller()->set_node(from.controller->node.value());
  to.mutable_controller()->set_host(from.controller->host);
  to.mutable_controller()->set_control_port(from.controller->control_port);
}

FullState FromProto(const control::FullStateReply& from) {
  FullState to;
  to.stop_phase = StopPhaseOf(from.stop_phase());
  to.led.reserve(static_cast<size_t>(from.led_size()));
  for (const auto& state : from.led()) to.led.push_back(FromProto(state));
  for (uint64_t group : from.failed()) to.failed.push_back(RaftGroupId(group));
  for (const auto& replica : from.leaderless()) to.leaderless.push_back(FromProto(replica));
  for (uint64_t range : from.omitted()) to.omitted.emplace(range);
  if (from.has_controller()) {
    to.controller = {NodeId(from.controller().node()), from.controller().host(),
                     static_cast<uint16_t>(from.controller().control_port()), 0};
  }
  return to;
}

void ToProto(const FormationProposal& from, control::FormationProposal& to) {
  to.set_cluster_id(from.cluster_id);
  for (const FormationVoter& voter : from.voters) {
    control::FormationVoter& added = *to.add_voters();
    added.set_node(voter.node.value());
    added.set_incarnation(voter.incarnation.value());
    added.set_control_address(voter.control_address);
  }
}

FormationProposal FromProto(const control::FormationProposal& from) {
  FormationProposal to;
  to.cluster_id = from.cluster_id();
  for (const auto& voter : from.voters()) {
    to.voters.push_back(
        {NodeId(voter.node()), Incarnation(voter.incarnation()), voter.control_address()});
  }
  return to;
}

void ToProto(const CopyRequest& from, control::CopyRequest& to) {
  if (from.requester != kNoNode) to.set_requester(from.requester.value());
  to.set_group(from.group.value());
  if (!from.piece) return;
  to.mutable_piece()->set_base_index(from.piece->base_index.value());
  to.mutable_piece()->set_position(from.piece->position);
  to.mutable_piece()->set_bytes_max(from.piece->bytes_max);
}

CopyRequest FromProto(const control::CopyRequest& from) {
  CopyRequest request{RaftGroupId(from.group()), std::nullopt};
  if (from.has_requester()) request.requester = NodeId(from.requester());
  if (from.has_piece()) {
    request.piece = {LogIndex(from.piece().base_index()), from.piece().position(),
                     from.piece().bytes_max()};
  }
  return request;
}

void ToProto(const MetricsRequest& from, control::SurveyRequest& to) {
  to.set_report(from.report);
  for (const MetricsRequest::Position& position : from.positions) {
    control::SurveyRequest::Position& added = *to.add_positions();
    added.set_partition(position.partition.value());
    added.set_offset(position.offset.value());
    added.set_timed(position.timed);
  }
}

MetricsRequest FromProto(const control::SurveyRequest& from) {
  MetricsRequest to{.report = from.report()};
  to.positions.reserve(static_cast<size_t>(from.positions_size()));
  for (const auto& position : from.positions()) {
    to.positions.push_back(
        {RaftGroupId(position.partition()), Offset(position.offset()), position.timed()});
  }
  return to;
}

void ToProto(const MetricsResponse& from, control::SurveyReply& to) {
  for (const LedPartition& partition : from.report.led) {
    control::SurveyReply::Partition& added = *to.add_led();
    added.set_id(partition.id.value());
    added.set_start(partition.start.value());
    added.set_high_watermark(partition.high_watermark.value());
    added.set_log_end(partition.log_end.value());
    added.set_bytes(partition.bytes);
    added.set_segments(partition.segments);
    added.set_min_in_sync(partition.min_in_sync);
    for (const auto& [node, entries] : partition.behind) {
      control::SurveyReply::Behind& behind = *added.add_behind();
      behind.set_node(node.value());
      behind.set_entries(entries);
    }
  }
  for (const GroupReport& group : from.report.groups) {
    control::SurveyReply::Group& added = *to.add_groups();
    added.set_name(group.name);
    added.set_state(group.state);
    added.set_members(group.members);
    added.set_generation(group.generation);
    added.set_last_commit_ms(group.last_commit_ms);
    added.set_offset_commits(group.offset_commits);
    for (const RaftGroupId partition : group.uncommitted) added.add_uncommitted(partition.value());
    for (const auto& [partition, offset] : group.committed) {
      control::SurveyReply::Committed& committed = *added.add_committed();
      committed.set_partition(partition.value());
      committed.set_offset(offset.value());
    }
  }
  for (const MetricsResponse::Unread& unread : from.unread) {
    control::SurveyReply::Unread& added = *to.add_unread();
    added.set_end(unread.end.value());
    added.set_timestamp_ms(unread.timestamp_ms);
    added.set_start(unread.start.value());
  }
}

MetricsResponse FromProto(const control::SurveyReply& from) {
  MetricsResponse to;
  for (const auto& partition : from.led()) {
    LedPartition& added = to.report.led.emplace_back(
        LedPartition{RaftGroupId(partition.id()), Offset(partition.start()),
                     Offset(partition.high_watermark()), Offset(partition.log_end()),
                     partition.bytes(), partition.segments(), partition.min_in_sync()});
    for (const auto& behind : partition.behind()) {
      added.behind.emplace_back(behind.node(), behind.entries());
    }
  }
  for (const auto& group : from.groups()) {
    GroupReport& added = to.report.groups.emplace_back(GroupReport{
        group.name(), group.state(), group.members(), group.generation(), group.last_commit_ms()});
    added.offset_commits = group.offset_commits();
    for (const uint64_t partition : group.uncommitted()) added.uncommitted.emplace_back(partition);
    for (const auto& committed : group.committed()) {
      added.committed.emplace_back(committed.partition(), committed.offset());
    }
  }
  for (const auto& unread : from.unread()) {
    to.unread.push_back({Offset(unread.end()), unread.timestamp_ms(),
                         Offset(unread.has_start() ? unread.start() : -1)});
  }
  return to;
}

void ToProto(const std::vector<TransactionCall>& from, control::TransactionsRequest& to) {
  for (const TransactionCall& call : from) {
    control::TransactionsRequest::Call& added = *to.add_calls();
    added.set_at(call.destination.value());
    if (const auto* marker = std::get_if<TransactionMarker>(&call.body)) {
      control::TransactionsRequest::Marker& said = *added.mutable_marker();
      said.set_producer_id(marker->producer_id);
      said.set_producer_epoch(marker->producer_epoch);
      said.set_coordinator_epoch(marker->coordinator_epoch);
      said.set_commit(marker->result == TransactionResult::kCommit);
      said.set_raises_epoch(marker->raises_epoch);
      said.set_decision_offset(marker->decision_offset.value());
      if (marker->no_abort_after) said.set_no_abort_after(marker->no_abort_after->value());
    } else if (const auto* join = std::get_if<TransactionJoin>(&call.body)) {
      control::TransactionsRequest::Join& said = *added.mutable_join();
      said.set_transactional_id(join->transactional_id);
      said.set_producer_id(join->producer.id);
      said.set_producer_epoch(join->producer.epoch);
      said.set_verify_only(join->verify_only);
      for (const auto& [topic, index] : join->partitions) {
        control::TransactionsRequest::Partition& partition = *said.add_partitions();
        partition.set_topic(topic);
        partition.set_index(index);
      }
    }
  }
}

std::vector<TransactionCall> FromProto(const control::TransactionsRequest& from) {
  std::vector<TransactionCall> to;
  to.reserve(static_cast<size_t>(from.calls_size()));
  for (const auto& call : from.calls()) {
    TransactionCall& added = to.emplace_back(TransactionCall{RaftGroupId(call.at())});
    if (call.has_marker()) {
      const control::TransactionsRequest::Marker& said = call.marker();
      added.body = TransactionMarker{
          said.producer_id(),
          static_cast<int16_t>(said.producer_epoch()),
          said.coordinator_epoch(),
          said.commit() ? TransactionResult::kCommit : TransactionResult::kAbort,
          said.raises_epoch(),
          Offset(said.has_decision_offset() ? said.decision_offset() : -1),
          said.has_no_abort_after() ? std::optional(Offset(said.no_abort_after())) : std::nullopt};
    } else {
      const control::TransactionsRequest::Join& said = call.join();
      TransactionJoin join{said.transactional_id(),
                           {said.producer_id(), static_cast<int16_t>(said.producer_epoch())}};
      join.verify_only = said.verify_only();
      for (const auto& partition : said.partitions()) {
        join.partitions.emplace_back(partition.topic(), partition.index());
      }
      added.body = std::move(join);
    }
  }
  return to;
}

void ToProto(const TransactionCallResults& from, control::TransactionsReply& to) {
  for (const TransactionCallResult& answer : from) {
    control::TransactionsReply::Answer& added = *to.add_answers();
    for (const absl::Status& status : answer) {
      control::TransactionsReply::Outcome& outcome = *added.add_outcomes();
      if (status.ok()) continue;
      outcome.set_error(std::string(ErrcName(ErrcOf(status))));
      outcome.set_message(std::string(status.message()));
    }
  }
}

TransactionCallResults FromProto(const control::TransactionsReply& from) {
  TransactionCallResults to;
  to.reserve(static_cast<size_t>(from.answers_size()));
  for (const auto& answer : from.answers()) {
    TransactionCallResult& added = to.emplace_back();
    for (const auto& outcome : answer.outcomes()) {
      added.push_back(outcome.error().empty()
                          ? absl::OkStatus()
                          : MakeError(ErrcNamed(outcome.error()), outcome.message()));
    }
  }
  return to;
}

void ToProto(const FormationStatus& from, control::FormationReply& to) {
  ToProto(from.self, *to.mutable_self());
  to.set_blank(from.blank);
  to.set_use(static_cast<uint32_t>(from.use));
  ToProto(from.proposal, *to.mutable_proposal());
}

FormationStatus FromProto(const control::FormationReply& from) {
  const bool is_known = from.use() <= static_cast<uint32_t>(ClusterUse::kUsed);
  return {FromProto(from.self()), from.blank(), FromProto(from.proposal()),
          is_known ? static_cast<ClusterUse>(from.use()) : ClusterUse::kUnknown};
}

}  // namespace garam
