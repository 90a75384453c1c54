// Sends dead letters again, each at most once (history.h), in bounded steps.
//
// Threads: one. Any number of processes may send the same letters at the same time.
// Errors:  those of client::Client. After any error or crash, repeating the call is safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/reader.h"
#include "client/core/client.h"
#include "client/dead_letters/history.h"
#include "client/dead_letters/history_log.h"
#include "client/dead_letters/planner.h"

namespace garam::dead_letters {

struct Preview {
  // The number of letters that would be sent to each partition.
  std::map<client::TopicPartition, int64_t> destinations;
  // All topics that sending would use, including the letters' topic and the history.
  std::set<std::string> topics_read;
  std::set<std::string> topics_written;
  int64_t already_sent = 0;
  int64_t duplicates = 0;  // Sending would only mark them as sent.
  int64_t unchecked = 0;   // Among the letters in `destinations`. See Delivery::is_unchecked.
  int64_t uncertain = 0;   // Likewise. See Delivery::is_uncertain.
  int64_t unconfirmed = 0;
  int64_t failed = 0;
  std::map<LetterId, absl::Status> failures;  // The first five.
  // The value of Selection::again_before that overrides all sends so far, and no later one.
  int64_t history_end = 0;
};

struct Outcome {
  enum class State : uint8_t {
    kSent,
    kAlreadySent,  // The letter, or another one about the same failure.
    kFinished,     // This step has finished or confirmed the send of another request.
    kUnconfirmed,  // The letter may have been sent.
    kFailed,       // The letter has not been sent.
  };

  State state = State::kFailed;
  client::TopicPartition destination{};  // Not for kFailed.
  std::optional<int64_t> offset{};
  absl::Status error{};  // For kUnconfirmed and kFailed.
};

// The name in the API and in the output of commands, such as already_sent.
std::string_view NameOf(Outcome::State state);

struct SendResult {
  std::map<LetterId, Outcome> outcomes;
  // An error that the following letters would meet too, such as an unavailable target.
  absl::Status interruption;
  int64_t unchecked = 0;  // Among the letters with kSent. See Delivery::is_unchecked.
  int64_t uncertain = 0;  // Likewise. See Delivery::is_uncertain.
};

// The steps of one selection. They share what they have read of the history and of the originals.
// The constructor's arguments must outlive the object.
class Redrive {
 public:
  Redrive(client::Client& client, const browse::Topic& topic, Selection& selection)
      : client_(client),
        topic_(topic),
        selection_(selection),
        log_(client, topic),
        originals_(client, topic, selection.consent) {}

  // Adds the next letters of the selection to `preview`, and removes them from the selection.
  absl::Status PreviewStep(Preview& preview);

  // Sends the next letters of the selection, and removes them from it. An error means that nothing
  // has been sent.
  absl::StatusOr<SendResult> SendStep();

 private:
  client::Client& client_;
  const browse::Topic& topic_;
  Selection& selection_;
  HistoryLog log_;
  Originals originals_;
  OriginSet previewed_;
};

}  // namespace garam::dead_letters
