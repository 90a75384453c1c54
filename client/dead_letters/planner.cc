#include "client/dead_letters/planner.h"

#include <algorithm>
#include <set>

#include "client/core/hint.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

// The cost of a step. A delivery costs 1, and more if it needs requests of its own.
constexpr size_t kPlanCostMax = kBatchLettersMax;
constexpr size_t kRequestCost = 10;
constexpr size_t kPlanBytesMax = 8 << 20;

// Ranges that contain `letters`. Reading across a small gap is quicker than another request.
std::vector<browse::Range> RangesAround(const std::set<LetterId>& letters) {
  constexpr int64_t kGapMax = 100;
  std::vector<browse::Range> ranges;
  for (const LetterId& letter : letters) {
    if (ranges.empty() || ranges.back().partition != letter.partition ||
        letter.offset - ranges.back().to > kGapMax) {
      ranges.push_back({letter.partition, letter.offset});
    }
    ranges.back().to = letter.offset + 1;
  }
  return ranges;
}

absl::Status CheckCorrection(const Selection& selection) {
  const std::vector<browse::Range>& ranges = selection.ranges;
  if (selection.correction && (ranges.size() != 1 || ranges[0].to - 1 != ranges[0].from)) {
    return client::ErrorWithHint("a correction applies to exactly one letter",
                                 "Select one letter.");
  }
  return absl::OkStatus();
}

Origin OriginFor(const Letter& letter, const Finding& finding) {
  Origin origin = OriginOf(letter, finding.original());
  // kAnyStamp would make it a duplicate of a letter about any record that has had the offset.
  if (IsSentFromOriginal(letter) && !finding.is_original) origin.original = letter.stamp;
  return origin;
}

// For a letter without a copy, whose original may have been deleted after a duplicate was sent. A
// letter that is newer than that send may be about another record.
Origin OriginIfSent(const Letter& letter, const History& history, int64_t again_before) {
  const Origin origin = OriginOf(letter, nullptr);
  const auto mark = DecidingMark(history, letter.id(), {letter.stamp, origin}, again_before);
  return mark && letter.record.timestamp_ms <= mark->batch->timestamp_ms ? origin : Origin{};
}

bool InterruptsPlanning(const absl::Status& error) {
  return kafka::IsRetriable(client::CodeOf(error)) && !IsOriginalUnavailable(error);
}

}  // namespace

absl::StatusOr<Delivery> Planner::Plan(const Letter& letter) {
  if (corrected_ != letter.id()) RETURN_IF_ERROR(CheckWhole(letter.record));
  ASSIGN_OR_RETURN(const std::string name,
                   TargetOf(letter, topic_.name, selection_.consent.target));
  RETURN_IF_ERROR(originals_.CheckTarget(letter));
  auto target = targets_.find(name);
  if (target == targets_.end()) target = targets_.emplace(name, FindTopicOnce(client_, name)).first;
  RETURN_IF_ERROR(target->second.status());
  Delivery delivery{letter.id(), {name, target->second->id, target->second->partitions}};
  if (corrected_ == letter.id()) {
    RETURN_IF_ERROR(originals_.CheckCorrection(letter, *selection_.correction));
    delivery.contents = *selection_.correction;
  } else {
    ASSIGN_OR_RETURN(delivery.contents, originals_.ContentsToSend(letter));
  }
  ASSIGN_OR_RETURN(const Finding* const finding, originals_.Examine(letter));
  const browse::Record* const original = finding->original();
  delivery.partition = PartitionFor(letter, delivery.target, delivery.contents.key, original);
  delivery.fingerprint = {letter.stamp, OriginFor(letter, *finding)};
  delivery.is_uncertain = original != nullptr && !finding->doubt.empty();
  delivery.is_unchecked = letter.failure.NamesRecord() && original == nullptr;
  if (original != nullptr && original->contents == delivery.contents) {
    delivery.compressed = original->compressed;
  }
  return delivery;
}

absl::StatusOr<std::vector<PlannedLetter>> Planner::PlanStep(const History& history) {
  RETURN_IF_ERROR(CheckCorrection(selection_));
  if (selection_.correction)
    corrected_ = {selection_.ranges[0].partition, selection_.ranges[0].from};
  std::vector<PlannedLetter> planned;
  std::set<client::TopicPartition> partitions;
  size_t cost = 0, bytes = 0;
  absl::Status interruption;
  RETURN_IF_ERROR(ReadStep(client_, topic_, selection_.ranges, [&](const Letter& letter) {
    if (!selection_.cause.empty() && letter.cause.id != selection_.cause) return true;
    PlannedLetter& each = planned.emplace_back();
    each.id = letter.id();
    each.fingerprint.stamp = letter.stamp;
    each.action = ActionFor(history.MarkOf(each.id, letter.stamp), selection_.again_before);
    if (each.action == Action::kSkip) return true;
    ++cost;
    if (each.action == Action::kFinish) return cost < kPlanCostMax;
    const size_t lookups = targets_.size() + partitions.size() + originals_.reads();
    each.delivery = Plan(letter);
    if (each.delivery.ok()) {
      // A refused letter keeps its origin, because a duplicate may have been sent.
      each.fingerprint = each.delivery->fingerprint;
      if (const absl::Status status = originals_.CheckCopy(letter); !status.ok())
        each.delivery = status;
    }
    if (each.delivery.ok()) {
      partitions.insert({each.delivery->target.name, each.delivery->partition});
      bytes += BytesOf(each.delivery->contents) + each.delivery->compressed.bytes.size();
    } else if (InterruptsPlanning(each.delivery.status())) {
      interruption = each.delivery.status();
    } else if (IsSentFromOriginal(letter) && absl::IsNotFound(each.delivery.status())) {
      const absl::StatusOr<const Finding*> finding = originals_.Examine(letter);
      if (finding.ok() && !(*finding)->record.ok()) {
        each.fingerprint.origin = OriginIfSent(letter, history, selection_.again_before);
      }
    }
    cost += kRequestCost * (targets_.size() + partitions.size() + originals_.reads() - lookups);
    return interruption.ok() && cost < kPlanCostMax && bytes < kPlanBytesMax;
  }));
  RETURN_IF_ERROR(interruption);
  return planned;
}

absl::StatusOr<std::vector<Delivery>> Planner::PlanAgain(const Claim& claim) {
  const std::set<LetterId> letters(claim.letters.begin(), claim.letters.end());
  std::vector<browse::Range> ranges = RangesAround(letters);
  std::vector<Delivery> deliveries;
  absl::Status error;
  size_t bytes = 0;
  const auto visit = [&](const Letter& letter) {
    if (!letters.contains(letter.id())) return true;
    absl::StatusOr<Delivery> delivery = Plan(letter);
    error = delivery.status();
    if (!error.ok()) return false;
    bytes += BytesOf(delivery->contents) + delivery->compressed.bytes.size();
    // The target may have got more partitions since.
    delivery->partition = claim.partition;
    deliveries.push_back(*std::move(delivery));
    return bytes <= browse::kRecordBytesMax;
  };
  while (!ranges.empty() && error.ok() && bytes <= browse::kRecordBytesMax) {
    RETURN_IF_ERROR(ReadStep(client_, topic_, ranges, visit));
  }
  RETURN_IF_ERROR(error);
  const auto has_target = [&](const Delivery& each) { return each.target.id == claim.target_id; };
  if (!deliveries.empty() && std::ranges::all_of(deliveries, has_target)) {
    Claim planned = ClaimOf(deliveries, claim.end_offset);
    // An origin changes when the original is deleted. The digest shows that the records are equal.
    planned.fingerprints = claim.fingerprints;
    if (planned == claim) return deliveries;
  }
  return absl::FailedPreconditionError(
      "it had another target or other contents, or some of its letters have been deleted");
}

}  // namespace garam::dead_letters
