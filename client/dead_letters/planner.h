// Reads the letters that a user has selected, and plans their deliveries. It changes nothing.
//
// Threads:   one.
// Ownership: the constructor's arguments must outlive the planner.
// Errors:    those of client::Client.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/reader.h"
#include "client/core/client.h"
#include "client/dead_letters/history.h"
#include "client/dead_letters/originals.h"
#include "client/dead_letters/plan.h"

namespace garam::dead_letters {

struct Selection {
  // The offsets that are left to read. A selection has a fixed end, so that letters that fail again
  // are not sent in a loop.
  std::vector<browse::Range> ranges;
  std::string cause{};  // The id of a cause, or empty for all letters in `ranges`.
  Consent consent{};
  // Replaces the key, the value and the headers. `ranges` must then be a single offset.
  std::optional<browse::Contents> correction{};
  int64_t again_before = 0;  // See ActionFor.
};

struct PlannedLetter {
  LetterId id;
  Fingerprint fingerprint{};  // It has an origin if there is a delivery or the original is gone.
  Action action = Action::kSend;  // According to the sends of this letter, not of its duplicates.
  // Only for kSend: the delivery, or the reason why the letter cannot be sent.
  absl::StatusOr<Delivery> delivery{};
};

class Planner {
 public:
  Planner(client::Client& client, const browse::Topic& topic, Selection& selection,
          Originals& originals)
      : client_(client), topic_(topic), selection_(selection), originals_(originals) {}

  // Plans the next letters, and removes them from the selection. A step has up to 1,000 deliveries.
  absl::StatusOr<std::vector<PlannedLetter>> PlanStep(const History& history);

  // The deliveries of an unconfirmed batch. Fails unless this selection's target and correction
  // result in the same records and the same topic: any user who may send letters can write a claim.
  absl::StatusOr<std::vector<Delivery>> PlanAgain(const Claim& claim);

 private:
  absl::StatusOr<Delivery> Plan(const Letter& letter);

  client::Client& client_;
  const browse::Topic& topic_;
  Selection& selection_;
  Originals& originals_;
  std::optional<LetterId> corrected_;
  std::map<std::string, absl::StatusOr<browse::Topic>> targets_;
};

}  // namespace garam::dead_letters
