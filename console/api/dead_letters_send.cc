// The routes that preview and send dead letters.
#include <boost/json/value.hpp>
#include <limits>

#include "client/core/hint.h"
#include "client/dead_letters/redrive.h"
#include "console/api/dead_letters.h"
#include "console/api/errors.h"
#include "console/api/json_values.h"
#include "console/api/record_json.h"

namespace garam::console {
namespace {

namespace dl = dead_letters;
namespace json = boost::json;

absl::StatusOr<std::vector<browse::Range>> SelectedLetterRanges(const Input& input) {
  ASSIGN_OR_RETURN(const std::vector<dl::LetterId> letters, LetterIdsOf(input, "letters"));
  std::vector<browse::Range> ranges = dl::RangesOf(letters);
  ASSIGN_OR_RETURN(const std::vector<Input> items, input.List<Input>("ranges"));
  for (const Input& item : items) {
    browse::Range& range = ranges.emplace_back();
    ASSIGN_OR_RETURN(range.partition, item.Required<int32_t>("partition"));
    ASSIGN_OR_RETURN(range.from, item.Required<int64_t>("from"));
    ASSIGN_OR_RETURN(range.to, item.Required<int64_t>("to"));
  }
  return dl::JoinRanges(std::move(ranges));
}

absl::StatusOr<dl::Selection> LetterSelectionOf(const Input& input, const browse::Topic& topic) {
  ASSIGN_OR_RETURN(const std::string id, input.Or("topic_id", topic.id.ToString()));
  if (id != topic.id.ToString()) {
    return client::WithHint(
        absl::FailedPreconditionError("the topic has been deleted and created again"),
        "Select the letters again.");
  }
  dl::Selection selection;
  ASSIGN_OR_RETURN(selection.ranges, SelectedLetterRanges(input));
  ASSIGN_OR_RETURN(selection.cause, input.Or<std::string>("cause", ""));
  ASSIGN_OR_RETURN(selection.consent.target, input.Or<std::string>("target", ""));
  ASSIGN_OR_RETURN(selection.consent.trusted, input.List<std::string>("trust"));
  ASSIGN_OR_RETURN(selection.consent.allows_unchecked, input.Or("allow_unchecked", false));
  ASSIGN_OR_RETURN(const std::optional<Input> correction, input.Optional<Input>("correction"));
  if (correction) {
    ASSIGN_OR_RETURN(selection.correction, ContentsFromJson(*correction));
  }
  return selection;
}

json::array LetterRangesJson(const std::vector<browse::Range>& ranges) {
  json::array list;
  for (const browse::Range& range : ranges) {
    list.push_back(
        {{"partition", range.partition}, {"from", Exact(range.from)}, {"to", Exact(range.to)}});
  }
  return list;
}

json::object LetterOutcomeJson(dl::LetterId letter, const dl::Outcome& outcome) {
  json::object object{{"letter", letter.ToString()}, {"state", dl::NameOf(outcome.state)}};
  if (outcome.state != dl::Outcome::State::kFailed) {
    object["topic"] = outcome.destination.topic;
    object["partition"] = outcome.destination.partition;
  }
  if (outcome.offset) object["offset"] = Exact(*outcome.offset);
  if (!outcome.error.ok()) object["error"] = ErrorJson(outcome.error);
  return object;
}

}  // namespace

Result PreviewDeadLetters(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Topic topic, DeadLetterTopicOf(call));
  ASSIGN_OR_RETURN(dl::Selection selection, LetterSelectionOf(call.input, topic));
  ASSIGN_OR_RETURN(const bool sends_again, call.input.Or("again", false));
  if (sends_again) selection.again_before = std::numeric_limits<int64_t>::max();
  dl::Extent extent;
  if (!call.input.Has("letters") && !call.input.Has("ranges")) {
    ASSIGN_OR_RETURN(extent, dl::ReadCompleteExtent(call.client, topic));
    selection.ranges = extent.ranges;
  }
  json::array ranges = LetterRangesJson(selection.ranges);
  dl::Preview preview;
  RETURN_IF_ERROR(dl::Redrive(call.client, topic, selection).PreviewStep(preview));
  json::array destinations;
  for (const auto& [target, letters] : preview.destinations) {
    destinations.push_back(
        {{"topic", target.topic}, {"partition", target.partition}, {"letters", letters}});
  }
  json::array failures;
  for (const auto& [letter, error] : preview.failures) {
    failures.push_back(LetterOutcomeJson(letter, {.error = error}));
  }
  const auto names = [](const auto& topics) { return json::array(topics.begin(), topics.end()); };
  return json::object{{"topic_id", topic.id.ToString()},
                      {"ranges", std::move(ranges)},
                      {"remaining", LetterRangesJson(selection.ranges)},
                      {"unavailable", UnavailableLettersJson(extent)},
                      {"history_end", Exact(preview.history_end)},
                      {"destinations", std::move(destinations)},
                      {"topics_read", names(preview.topics_read)},
                      {"topics_written", names(preview.topics_written)},
                      {"already_sent", preview.already_sent},
                      {"duplicates", preview.duplicates},
                      {"unchecked", preview.unchecked},
                      {"unconfirmed", preview.unconfirmed},
                      {"failed", preview.failed},
                      {"failures", std::move(failures)}};
}

Result SendDeadLetters(const Call& call) {
  if (!call.input.Has("letters") && !call.input.Has("ranges")) {
    return absl::InvalidArgumentError("letters or ranges is required");
  }
  ASSIGN_OR_RETURN(const browse::Topic topic, DeadLetterTopicOf(call));
  ASSIGN_OR_RETURN(dl::Selection selection, LetterSelectionOf(call.input, topic));
  ASSIGN_OR_RETURN(selection.again_before, call.input.Or<int64_t>("again_before", 0));
  ASSIGN_OR_RETURN(const dl::SendResult result,
                   dl::Redrive(call.client, topic, selection).SendStep());
  json::array outcomes;
  for (const auto& [letter, outcome] : result.outcomes) {
    outcomes.push_back(LetterOutcomeJson(letter, outcome));
  }
  return json::object{{"outcomes", std::move(outcomes)},
                      {"remaining", LetterRangesJson(selection.ranges)},
                      {"interruption", ErrorOrNull(result.interruption)}};
}

}  // namespace garam::console
