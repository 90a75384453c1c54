// Sends RestoreRecords requests. Each leader has one request in flight while the next one is being
// filled, so reading, validation and replication overlap.
//
// Threads: one caller. The requests run on threads of their own.
// Errors:  those of Client. Add can return the error of an earlier batch.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "client/backup/topic.h"
#include "client/core/client.h"

namespace garam::backup {

// One partition's part of a request.
struct RestorePart {
  std::string restore_id;
  std::string batches{};
  int64_t log_start_offset = 0;
};
using RestoreParts = std::map<client::TopicPartition, RestorePart>;

// Sends the parts to their leaders, and retries as Client does.
client::Client::Outcomes SendRestoreParts(client::Client& client, RestoreParts parts);

// The first error in `outcomes`, with the name of its partition.
absl::Status FirstFailure(const client::Client::Outcomes& outcomes);

class RecordSender {
 public:
  // `network` must be usable from several threads, and must outlive the sender.
  RecordSender(client::ClientSettings settings, client::Network& network)
      : settings_(std::move(settings)), network_(network) {}

  // `leader` only selects the connection. It must be the same for a partition until Flush.
  absl::Status Add(const std::string& topic, const std::string& restore_id, int32_t leader,
                   const Chunk& chunk);

  // Waits until everything has been acknowledged or has failed. Afterwards the sender is empty.
  absl::Status Flush();

 private:
  struct Lane {
    std::unique_ptr<client::Client> client;
    RestoreParts parts;  // The next request.
    size_t bytes = 0;
    size_t batches = 0;
    std::future<absl::Status> in_flight;  // Last, because its destructor waits for the request.
  };

  // Waits for the lane's request in flight, and starts the next one unless that has failed.
  absl::Status SendNext(Lane& lane);

  const client::ClientSettings settings_;
  client::Network& network_;
  std::array<Lane, 8> lanes_;
};

}  // namespace garam::backup
