#include "client/dead_letters/originals.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/core/hint.h"
#include "client/dead_letters/discovery.h"
#include "client/dead_letters/share_letter_topics.h"
#include "client/requests/share_groups.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

constexpr char kNeedsTrustPayload[] = "garam/needs-trust";
constexpr char kOriginalUnavailablePayload[] = "garam/original-unavailable";

absl::Status UntrustedTopic(const std::string& topic) {
  absl::Status error = absl::FailedPreconditionError(
      fmt::format("only the letter's headers say that it comes from the topic {}", topic));
  error.SetPayload(kNeedsTrustPayload, {});
  return client::WithHint(
      std::move(error),
      fmt::format("The letter's producer can name any topic. If its records do come from {0}, "
                  "choose to trust that topic (--trust {0}).",
                  topic));
}

absl::Status OriginalUnavailable(absl::Status error) {
  error.SetPayload(kOriginalUnavailablePayload, {});
  return client::WithHint(std::move(error),
                          "The original must be checked. Send the letter when the original's "
                          "partition and the group's coordinator are available again.");
}

bool IsTemporary(const absl::Status& error) { return kafka::IsRetriable(client::CodeOf(error)); }

// Whether the original is deleted, or the user may not read it.
bool IsOutOfReach(const absl::Status& error) {
  return absl::IsNotFound(error) ||
         client::CodeOf(error) == kafka::ErrorCode::kTopicAuthorizationFailed;
}

absl::StatusOr<browse::Contents> WholeContents(const browse::Record& record) {
  RETURN_IF_ERROR(CheckWhole(record));
  return record.contents;
}

absl::Status LacksContents(const Letter& letter, const Finding& finding) {
  std::string reason(finding.record.status().message());
  std::string_view hint =
      "Correct the letter to give it a key and a value (--key and --value, or --record). With "
      "errors.deadletterqueue.copy.record.enable=true, a share group's letters contain both.";
  if (!finding.doubt.empty()) {
    reason = fmt::format("{}: the topic may have been truncated or created again", finding.doubt);
    hint =
        "`garam dlq show TOPIC LETTER` prints the record at that offset. If it is the original, "
        "choose to send unchecked letters (--allow-unchecked).";
  } else if (finding.record.ok()) {
    reason = fmt::format(
        "the record at offset {} of {}-{} {} than the letter: the topic may have been truncated or "
        "created again",
        finding.record->offset, letter.failure.topic, finding.record->partition,
        finding.age == Age::kNewer ? "is newer" : "has another key");
    hint =
        "`garam dlq show TOPIC LETTER --json` prints that record. If it is the original, pass it "
        "to --record.";
  }
  const std::string_view lack = letter.record.contents.key ? "no value" : "only headers";
  return client::WithHint(
      absl::NotFoundError(fmt::format("the letter has {}, and {}", lack, reason)), hint);
}

// Other contents may be another serialization, but a newer record may also have taken the offset.
bool MayReplaceOriginal(const Letter& letter, const browse::Record& record) {
  const Age age = AgeOf(record, letter);
  return !IsCopyOf(letter, record) && (age != Age::kOlder || !CanBeOriginal(letter, record, age));
}

absl::Status CheckCommitted(const browse::Record& original) {
  if (original.transaction == browse::TransactionState::kAborted) {
    return client::WithHint(
        absl::FailedPreconditionError("the original belongs to an aborted transaction"),
        "Sending it would show it to read_committed consumers. If you need it, produce a new "
        "record.");
  }
  if (original.transaction == browse::TransactionState::kOpen) {
    return client::WithHint(absl::FailedPreconditionError(
                                "the original's transaction, or an earlier one, is still open"),
                            "Send the letter after that transaction has ended.");
  }
  return absl::OkStatus();
}

}  // namespace

bool NeedsTrust(const absl::Status& error) {
  return error.GetPayload(kNeedsTrustPayload).has_value();
}

bool IsOriginalUnavailable(const absl::Status& error) {
  return error.GetPayload(kOriginalUnavailablePayload).has_value();
}

absl::StatusOr<bool> Originals::IsTrusted(const Failure& failure) {
  if (failure.topic.empty() || failure.topic == consent_.target ||
      std::ranges::contains(consent_.trusted, failure.topic)) {
    return true;
  }
  ASSIGN_OR_RETURN(const bool is_named, IsNamedAfter(failure.topic));
  if (is_named) return true;
  return HasShareGroupRead(failure);
}

absl::StatusOr<bool> Originals::IsNamedAfter(const std::string& topic) {
  if (!named_sources_) {
    std::vector<std::string> sources = SourcesInName(letter_topic_);
    // error.a.b.c may belong to a or to a.b. It is evidence only if just one of them exists.
    if (sources.size() > 1) {
      ASSIGN_OR_RETURN(sources, ExistingTopics(client_, sources));
    }
    named_sources_ = std::move(sources);
  }
  return named_sources_->size() == 1 && named_sources_->front() == topic;
}

// A subscription is no evidence, because it needs only Describe. A start offset needs Read.
absl::StatusOr<bool> Originals::HasShareGroupRead(const Failure& failure) {
  if (failure.convention != Convention::kShareGroup || !failure.partition) return false;
  if (!share_groups_) share_groups_ = ReadShareLetterTopics(client_)[letter_topic_];
  if (!share_groups_->contains(failure.group)) return false;
  return HasStartOffset(failure);
}

absl::StatusOr<bool> Originals::HasStartOffset(const Failure& failure) {
  if (!start_offsets_.contains(failure.group)) {
    ASSIGN_OR_RETURN(auto offsets, client::ListShareOffsets(client_, failure.group));
    start_offsets_[failure.group] = client::WithoutUnstarted(std::move(offsets));
  }
  return start_offsets_[failure.group].contains({failure.topic, *failure.partition});
}

// False if the group is deleted, or the user may not describe it.
absl::StatusOr<bool> Originals::UsesLetterTopic(const std::string& group) {
  if (!uses_letter_topic_.contains(group)) {
    const absl::StatusOr<std::string> topic = AwaitLetterTopicOf(client_, group);
    uses_letter_topic_[group] = topic.ok() && *topic == letter_topic_;
    // Otherwise each letter of the group would wait for the timeout again.
    if (IsTemporary(topic.status())) uses_letter_topic_[group] = topic.status();
  }
  return uses_letter_topic_[group];
}

absl::StatusOr<std::string_view> Originals::FindDoubt(const Letter& letter,
                                                      const Finding& finding) {
  const Failure& failure = letter.failure;
  ASSIGN_OR_RETURN(const bool uses_letter_topic, UsesLetterTopic(failure.group));
  if (uses_letter_topic) {
    // A group's start offsets are deleted with their topic.
    ASSIGN_OR_RETURN(const bool has_read, HasStartOffset(failure));
    if (!has_read) return "its group has no start offset in the original's partition";
  }
  ASSIGN_OR_RETURN(const int64_t truncation_ms,
                   reader_.TruncationMs(failure.topic, *finding.record));
  if (!FollowTruncation(*finding.record, letter, truncation_ms)) {
    return "it may be older than a recovery or an unclean election that the record at its offset "
           "follows";
  }
  if (finding.age == Age::kOlder) return "";
  // An offset is used only once within a leader epoch.
  ASSIGN_OR_RETURN(const int64_t start_ms, reader_.EpochStartMs(failure.topic, *finding.record));
  if (AgeOf({.timestamp_ms = start_ms}, letter) == Age::kOlder) return "";
  return "the record at its offset and that record's leader epoch are newer than the letter";
}

absl::StatusOr<Finding> Originals::Find(const Letter& letter) {
  const Failure& failure = letter.failure;
  ASSIGN_OR_RETURN(const bool is_trusted, IsTrusted(failure));
  const browse::Contents& copy = letter.record.contents;
  if (!is_trusted && !copy.key && !copy.value) return Finding{UntrustedTopic(failure.topic)};
  Finding finding{reader_.Read(failure)};
  const absl::Status status = finding.record.status();
  if (IsTemporary(status)) return OriginalUnavailable(status);
  finding.is_gone = failure.NamesRecord() && absl::IsNotFound(status);
  finding.may_be_replaced = status.ok() && MayReplaceOriginal(letter, *finding.record);
  if (!is_trusted && !(status.ok() && IsCopyOf(letter, *finding.record))) {
    // The letter may hold this record in another serialization, so no target may get it.
    if (status.ok() && !CheckCommitted(*finding.record).ok()) return UntrustedTopic(failure.topic);
    finding.record = UntrustedTopic(failure.topic);
    return finding;
  }
  if (IsOutOfReach(status)) return finding;
  RETURN_IF_ERROR(status);
  finding.age = AgeOf(*finding.record, letter);
  finding.is_original = CanBeOriginal(letter, *finding.record, finding.age);
  if (finding.is_original && IsSentFromOriginal(letter)) {
    const absl::StatusOr<std::string_view> doubt = FindDoubt(letter, finding);
    if (IsTemporary(doubt.status())) return OriginalUnavailable(doubt.status());
    RETURN_IF_ERROR(doubt.status());
    finding.doubt = *doubt;
    finding.is_original = finding.doubt.empty() || consent_.allows_unchecked;
  }
  return finding;
}

absl::StatusOr<const Finding*> Originals::Examine(const Letter& letter) {
  const std::pair key(letter.id(), letter.stamp);
  if (examined_ != key) {
    ASSIGN_OR_RETURN(finding_, Find(letter));
    examined_ = key;
  }
  // A later timestamp does not prove that it is another record.
  if (finding_.record.ok() && CanBeOriginal(letter, *finding_.record, Age::kOlder)) {
    RETURN_IF_ERROR(CheckCommitted(*finding_.record));
  }
  return &finding_;
}

absl::StatusOr<browse::Record> Originals::Read(const Letter& letter) {
  ASSIGN_OR_RETURN(const Finding* const finding, Examine(letter));
  if (finding->record.ok()) RETURN_IF_ERROR(CheckCommitted(*finding->record));
  return finding->record;
}

absl::Status Originals::CheckCopy(const Letter& letter) {
  if (consent_.allows_unchecked || IsSentFromOriginal(letter)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Finding* const finding, Examine(letter));
  if (!finding->is_gone && !finding->may_be_replaced) return absl::OkStatus();
  const Failure& failure = letter.failure;
  const client::TopicPartition source{failure.topic, *failure.partition};
  const absl::StatusOr<bool> may_be_aborted =
      finding->may_be_replaced ? transactions_.IsSeenIn(source)
                               : transactions_.MayHaveCovered(source, *failure.offset);
  if (IsTemporary(may_be_aborted.status())) return OriginalUnavailable(may_be_aborted.status());
  if (!may_be_aborted.ok() || !*may_be_aborted) return may_be_aborted.status();
  return client::WithHint(
      absl::FailedPreconditionError(
          "the original is gone, and may have belonged to an aborted transaction"),
      "If its producer uses no transactions, or its consumer reads with read_committed, choose to "
      "send unchecked letters (--allow-unchecked).");
}

absl::Status Originals::CheckTarget(const Letter& letter) {
  if (!consent_.target.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const bool is_trusted, IsTrusted(letter.failure));
  return is_trusted ? absl::OkStatus() : Read(letter).status();
}

absl::Status Originals::CheckCorrection(const Letter& letter, const browse::Contents& correction) {
  ASSIGN_OR_RETURN(const bool is_trusted, IsTrusted(letter.failure));
  if (is_trusted || consent_.target.empty()) return absl::OkStatus();
  for (const auto& header : correction.headers) {
    if (std::ranges::contains(letter.record.contents.headers, header)) continue;
    const absl::StatusOr<browse::Record> original = Read(letter);
    if (IsTemporary(original.status())) return original.status();
    if (original.ok() && std::ranges::contains(original->contents.headers, header)) {
      return UntrustedTopic(letter.failure.topic);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<browse::Contents> Originals::ContentsToSend(const Letter& letter) {
  ASSIGN_OR_RETURN(const bool is_trusted, IsTrusted(letter.failure));
  const bool is_of_share_group = letter.failure.convention == Convention::kShareGroup;
  const bool returns = consent_.target.empty();
  if (is_of_share_group && !is_trusted && !returns) return UntrustedTopic(letter.failure.topic);
  ASSIGN_OR_RETURN(const Finding* const finding, Examine(letter));
  // A share group's letter lacks the record's headers, and an untrusted topic must get no new ones.
  if (finding->is_original && (is_of_share_group || (!is_trusted && returns))) {
    return WholeContents(*finding->record);
  }
  if (IsSentFromOriginal(letter)) {
    return is_trusted ? LacksContents(letter, *finding) : UntrustedTopic(letter.failure.topic);
  }
  ASSIGN_OR_RETURN(browse::Contents contents, WholeContents(letter.record));
  contents.headers = WithoutHeadersOf(letter.failure.convention, std::move(contents.headers));
  return contents;
}

}  // namespace garam::dead_letters
