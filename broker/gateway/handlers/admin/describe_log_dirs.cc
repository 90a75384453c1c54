// DescribeLogDirs: what this broker's replicas take on its disk, whether they lead or not.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"
#include "broker/gateway/handlers/leader_wait.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/types/partial_responses.h"
#include "proto/kafka/describe_log_dirs.h"

namespace garam {
namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;

constexpr size_t kLooksPerTurn = 100;
// What one takes while the answer is made, more or less.
constexpr size_t kLookBytes = 128;
// For the next replica to be opened, as after a start. One that takes longer counts as offline.
constexpr Duration kOpenWaitMax = Millis(2000);

// Collects from every shard, and from the disk.
class LogDirsOperation : public std::enable_shared_from_this<LogDirsOperation> {
 public:
  explicit LogDirsOperation(RequestPtr request) : request_(std::move(request)) {}

  void Start(const DescribeLogDirsRequest& message) {
    if (message.topics.has_value()) {
      for (const auto& topic : *message.topics) {
        for (int32_t partition : topic.partitions) wanted_.emplace_back(topic.topic, partition);
      }
      // Each once, however often it is named.
      std::sort(wanted_.begin(), wanted_.end());
      wanted_.erase(std::unique(wanted_.begin(), wanted_.end()), wanted_.end());
    } else {
      request_->broker().image()->ForEachTopic([this](const auto& topic) {
        for (size_t i = 0; i < topic->partitions.size(); ++i) {
          wanted_.emplace_back(topic->name, static_cast<int32_t>(i));
        }
      });
    }
    request_->broker().DescribeFolder(
        request_->services().shard,
        parts_.Expect([self = shared_from_this()](absl::StatusOr<LogFolder> folder) {
          self->folder_ = std::move(folder);
        }));
    WithResponseMemory(request_, wanted_.size() * kLookBytes,
                       [self = shared_from_this()] { self->LookAtRest(); });
  }

 private:
  void LookAtRest() {
    RunInChunks(request_, [self = shared_from_this()] { return self->LookAtSome(); });
  }

  bool LookAtSome() {
    const size_t end = std::min(wanted_.size(), next_ + kLooksPerTurn);
    for (; next_ < end; ++next_) {
      if (waits_ && NextIsUnopened()) {
        AwaitNext();
        return false;
      }
      Look(wanted_[next_].first, wanted_[next_].second);
    }
    if (next_ < wanted_.size()) return true;
    parts_.AllRequested();
    return false;
  }

  bool NextIsUnopened() const {
    const Broker& broker = request_->broker();
    const auto& [name, index] = wanted_[next_];
    const std::shared_ptr<const TopicImage> topic = broker.image()->FindTopic(name);
    if (topic == nullptr || topic->Find(index) == nullptr) return false;
    const absl::Status found = broker.Find(name, index).status();
    if (found.ok() || ErrcOf(found) != Errc::kNotLeader) return false;
    const std::vector<NodeId> replicas = broker.StateOf(*topic, index).replicas;
    return std::find(replicas.begin(), replicas.end(), broker.config().node_id) != replicas.end();
  }

  void AwaitNext() {
    WhenHolds(
        request_, request_->broker().clock().Mono() + kOpenWaitMax,
        [this] { return !NextIsUnopened(); },
        [self = shared_from_this()] {
          self->waits_ = !self->NextIsUnopened();
          self->LookAtRest();
        });
  }

  // What is not here has no place in the answer, as in Kafka's.
  void Look(const std::string& topic, int32_t index) {
    absl::StatusOr<std::shared_ptr<Partition>> partition = request_->broker().Find(topic, index);
    if (!partition.ok()) return;
    CallPartition<LogSize>(
        request_->services(), *std::move(partition),
        [](const Partition& of, absl::AnyInvocable<void(LogSize) &&> done) {
          std::move(done)(of.Size());
        },
        parts_.Expect([self = shared_from_this(), topic, index](LogSize size) {
          self->sizes_[topic][index] = size;
        }));
  }

  void Answer() {
    DescribeLogDirsResponse response;
    auto& result = response.results.emplace_back();
    result.error_code = ToErrorCode(folder_.status());
    if (folder_.ok()) {
      result.log_dir = folder_->path;
      result.total_bytes = folder_->total_bytes;
      result.usable_bytes = folder_->usable_bytes;
    }
    for (const auto& [name, partitions] : sizes_) {
      auto& topic = result.topics.emplace_back();
      topic.name = name;
      for (const auto& [index, size] : partitions) {
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = index;
        partition.partition_size = size.bytes;
        partition.offset_lag = size.lag_offsets;
      }
    }
    request_->Answer(response);
  }

  const RequestPtr request_;
  std::vector<std::pair<std::string, int32_t>> wanted_;
  size_t next_ = 0;
  bool waits_ = true;  // For replicas that are not open yet; until one wait has been in vain.
  absl::StatusOr<LogFolder> folder_;
  std::map<std::string, std::map<int32_t, LogSize>> sizes_;
  PartialResponses parts_{[this] { Answer(); }};
};

}  // namespace

void HandleDescribeLogDirs(RequestPtr request) {
  const auto message = request->Decode<DescribeLogDirsRequest>();
  if (!message.has_value()) return;
  if (!Allowed(*request, AclOperation::kDescribe, AclResource::Cluster())) {
    DescribeLogDirsResponse denied;
    denied.error_code = kafka::ErrorCode::kClusterAuthorizationFailed;
    return request->Answer(denied);
  }
  std::make_shared<LogDirsOperation>(std::move(request))->Start(*message);
}

}  // namespace garam
