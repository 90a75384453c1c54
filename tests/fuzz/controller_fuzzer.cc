// Any bytes as a request to the controller, or as its answer: what decodes must encode, and decode
// again to the same; and no request may make the controller propose a command that the brokers then
// cannot apply, for that would stop all of them.
//
// The first byte's lowest bit chooses between request and answer.
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/random.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "proto/controller.pb.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/require.h"

namespace garam::fuzz {
namespace {

using ImagePtr = std::shared_ptr<const MetadataImage>;

// An empty topic of two bytes becomes a protocol buffer, and a struct with two vectors and a
// string; a vector that grows is there twice.
constexpr size_t kFactor = 256;
constexpr int32_t kBrokers = 3;

// The command must be one that every broker understands; its outcome may be a refusal.
ImagePtr Apply(const ImagePtr& image, const std::string& command) {
  if (command.empty()) return image;
  const auto applied = image->ApplyBytes(image->applied_index() + 1, command);
  Require(applied.ok(), "a command that stops every broker", applied.status().ToString());
  return applied->image;
}

BrokerImage BrokerOf(int32_t node) {
  return {.node = NodeId(node),
          .incarnation = Incarnation(static_cast<uint64_t>(node)),
          .endpoints = {{.listener = "PLAINTEXT", .host = "h", .port = 9092}},
          .control_address = "h:9093",
          .stream_port = 9094,
          .format_max = kClusterLevelMax};
}

std::set<NodeId> LiveBrokers() { return {NodeId(1), NodeId(2), NodeId(3)}; }

// A cluster of three with a topic "a", as the corpus knows it.
ImagePtr MakeCluster() {
  ImagePtr image =
      Apply(MetadataImage::Empty(), FormClusterCommand({.cluster_id = "c",
                                                        .voters = {{.node = NodeId(1),
                                                                    .incarnation = Incarnation(1),
                                                                    .control_address = "h:1"}}}));
  for (int32_t node = 1; node <= kBrokers; ++node) {
    image = Apply(image, *PlanRegisterBroker(*image, LiveBrokers(), "c", BrokerOf(node)));
  }
  SeededRandom random(1);
  const auto plan = PlanCreateTopics(image, LiveBrokers(), {},
                                     {{.name = "a", .num_partitions = 2, .replication_factor = 2}},
                                     /*validate_only=*/false, random);
  return Apply(image, plan.topics.front()->command);
}

// The image once the controller has done what it is asked.
ImagePtr Control(ImagePtr image, const ControllerRequest& request) {
  ControllerDefaults defaults;
  defaults.partitions_per_request_max = 50;
  SeededRandom random(2);
  ControllerTurn turn{image,
                      LiveBrokers(),
                      defaults,
                      random,
                      [&image](const std::string& command) {
                        image = Apply(image, command);
                        return absl::OkStatus();
                      },
                      [](NodeId) { return Incarnation(0); },
                      [] { return QuorumState(); }};
  // Others have replicas, and may not go while they are alive.
  if (std::holds_alternative<UnregisterBroker>(request)) turn.live = {NodeId(1)};
  // Only the controller is available. Its replicas have failed, so a recovery waits for no report.
  turn.replicas.available = {NodeId(1)};
  turn.replicas.has_failed = [](NodeId, RaftGroupId) { return true; };
  const auto reply = PlanRequest(request, turn);
  std::visit(
      [&reply](const auto& kind) {
        if constexpr (requires { kind.size(); }) {
          using Reply = typename std::decay_t<decltype(kind)>::Reply;
          Require(reply.ok() && std::get<Reply>(reply->result).size() == kind.size(),
                  "an item has no result");
        }
      },
      request);
  return image;
}

void FeedRequest(std::string_view bytes) {
  absl::StatusOr<ControllerRequest> request = absl::UnknownError("");
  {
    const AllocationLimit limit(bytes.size(), kFactor, FixedBytesOf<controller::Request>(bytes));
    request = DecodeControllerRequest(bytes);
  }
  if (!request.ok()) return;
  const std::string once = EncodeControllerRequest(*request);
  const auto again = DecodeControllerRequest(once);
  Require(again.ok(), "a request cannot be decoded again", again.status().ToString());
  Require(EncodeControllerRequest(*again) == once, "a request changed in a round trip");

  static const ImagePtr start = MakeCluster();
  const ImagePtr image = Control(start, *request);
  const auto copy = MetadataImage::DecodeSnapshot(image->EncodeSnapshot());
  Require(copy.ok(), "an image whose snapshot is damaged", copy.status().ToString());
}

void FeedReply(std::string_view bytes) {
  absl::StatusOr<ControllerReply> reply = absl::UnknownError("");
  {
    const AllocationLimit limit(bytes.size(), kFactor, FixedBytesOf<controller::Reply>(bytes));
    reply = DecodeControllerReply(bytes);
  }
  const std::string once = EncodeControllerReply(reply);
  const auto again = DecodeControllerReply(once);
  Require(again.ok() == reply.ok(), "a round trip changed the status of a reply");
  Require(EncodeControllerReply(again) == once, "a reply changed in a round trip");
  if (reply.ok()) return;
  const Errc errc = ErrcOf(reply.status());
  Require(ErrcName(errc) != "Unknown" || errc == Errc::kUnknown, "an unknown error code",
          absl::StrCat(static_cast<int>(errc)));
}

}  // namespace
}  // namespace garam::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  (data[0] & 1) == 0 ? garam::fuzz::FeedRequest(bytes) : garam::fuzz::FeedReply(bytes);
  return 0;
}
