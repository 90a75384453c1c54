#include "client/dead_letters/conventions.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "client/browse/binary_headers.h"
#include "common/text/numbers.h"
#include "common/text/topic_name.h"

namespace garam::dead_letters {
namespace {

using browse::Header;

enum class Field : uint8_t {
  kOther,
  kTopic,
  kBinaryPartition,
  kBinaryOffset,
  kPartition,
  kOffset,
  kGroup,
  kConnector,
  kException,
  kWrappedException,
  kMessage,
  kStackTrace,
  kValueOmitted,
};

struct HeaderSuffix {
  std::string_view text;
  Field field = Field::kOther;
};

constexpr HeaderSuffix kSpringSuffixes[] = {
    {"original-topic", Field::kTopic},
    {"original-partition", Field::kBinaryPartition},
    {"original-offset", Field::kBinaryOffset},
    {"original-timestamp"},
    {"original-timestamp-type"},
    {"original-consumer-group", Field::kGroup},
    {"exception-fqcn", Field::kException},
    {"exception-cause-fqcn", Field::kWrappedException},
    {"exception-message", Field::kMessage},
    {"exception-stacktrace", Field::kStackTrace},
    {"key-exception-fqcn", Field::kException},
    {"key-exception-message", Field::kMessage},
    {"key-exception-stacktrace", Field::kStackTrace},
};
constexpr HeaderSuffix kSpringGroupSuffixes[] = {{"original-consumer-group", Field::kGroup}};
constexpr HeaderSuffix kSpringRetrySuffixes[] = {
    {"attempts"}, {"backoff-timestamp"}, {"original-timestamp"}};
constexpr HeaderSuffix kSpringDeserializerSuffixes[] = {{"Key"}, {"Value"}};
constexpr HeaderSuffix kConnectSuffixes[] = {
    {"topic", Field::kTopic},
    {"partition", Field::kPartition},
    {"offset", Field::kOffset},
    {"connector.name", Field::kConnector},
    {"task.id"},
    {"stage"},
    {"class.name"},
    {"exception.class.name", Field::kException},
    {"exception.message", Field::kMessage},
    {"exception.stacktrace", Field::kStackTrace},
};
constexpr HeaderSuffix kStreamsSuffixes[] = {
    {"topic", Field::kTopic},     {"partition", Field::kPartition},
    {"offset", Field::kOffset},   {"exception", Field::kException},
    {"message", Field::kMessage}, {"stacktrace", Field::kStackTrace},
};
constexpr HeaderSuffix kShareGroupSuffixes[] = {
    {"topic", Field::kTopic},
    {"partition", Field::kPartition},
    {"offset", Field::kOffset},
    {"group", Field::kGroup},
    {"message", Field::kMessage},
    {"delivery.count"},
    {"key.generated"},
    {"value.omitted", Field::kValueOmitted},
};
constexpr HeaderSuffix kSmallRyeSuffixes[] = {
    {"topic", Field::kTopic},
    {"partition", Field::kPartition},
    {"offset", Field::kOffset},
    {"reason", Field::kMessage},
    {"cause"},
    {"exception-class-name", Field::kException},
    {"cause-class-name", Field::kWrappedException},
};
constexpr HeaderSuffix kSmallRyeRetrySuffixes[] = {
    {"count"}, {"original-timestamp"}, {"first-processing-timestamp"}};

// Headers are matched by their whole names, because applications also use x- and kafka_.
struct HeaderFamily {
  Convention convention;
  std::string_view prefix;
  std::span<const HeaderSuffix> suffixes;
};
constexpr HeaderFamily kHeaderFamilies[] = {
    {Convention::kSpring, "kafka_dlt-", kSpringSuffixes},
    {Convention::kSpring, "springDeserializerException", kSpringDeserializerSuffixes},
    {Convention::kSpringRetry, "kafka_", kSpringSuffixes},
    {Convention::kSpringRetry, "kafka_dlt-", kSpringGroupSuffixes},
    {Convention::kSpringRetry, "retry_topic-", kSpringRetrySuffixes},
    {Convention::kSpringRetry, "springDeserializerException", kSpringDeserializerSuffixes},
    {Convention::kCloudStream, "x-", kSpringSuffixes},
    {Convention::kConnect, "__connect.errors.", kConnectSuffixes},
    {Convention::kStreams, "__streams.errors.", kStreamsSuffixes},
    {Convention::kShareGroup, "__dlq.errors.", kShareGroupSuffixes},
    {Convention::kSmallRye, "dead-letter-", kSmallRyeSuffixes},
    {Convention::kSmallRye, "delayed-retry-", kSmallRyeSuffixes},
    {Convention::kSmallRye, "delayed-retry-", kSmallRyeRetrySuffixes},
};

std::optional<Field> FieldIn(const HeaderFamily& family, std::string_view name) {
  if (!name.starts_with(family.prefix)) return std::nullopt;
  const auto found =
      std::ranges::find(family.suffixes, name.substr(family.prefix.size()), &HeaderSuffix::text);
  return found == family.suffixes.end() ? std::nullopt : std::optional(found->field);
}

std::optional<Field> FieldOf(Convention convention, std::string_view name) {
  for (const HeaderFamily& family : kHeaderFamilies) {
    if (family.convention != convention) continue;
    if (const std::optional<Field> field = FieldIn(family, name)) return field;
  }
  return std::nullopt;
}

// A record can fail in several frameworks in turn. The last one has appended its headers last.
Convention LastConvention(const std::vector<Header>& headers) {
  for (auto header = headers.rbegin(); header != headers.rend(); ++header) {
    for (const HeaderFamily& family : kHeaderFamilies) {
      const std::optional<Field> field = FieldIn(family, header->name);
      if (field == Field::kTopic || field == Field::kException) return family.convention;
    }
  }
  return Convention::kNone;
}

template <class Number>
std::optional<Number> PositionIn(const Header& header, Field field) {
  int64_t number = -1;
  if (field == Field::kBinaryPartition || field == Field::kBinaryOffset) {
    number = browse::BinaryNumberOf(header).value_or(-1);
  } else if (!ParseNumber(*header.value, number)) {
    return std::nullopt;
  }
  if (number < 0 || !std::in_range<Number>(number)) return std::nullopt;
  return static_cast<Number>(number);
}

// The text after or before a word such as dlq, if a separator lies between them.
std::optional<std::string_view> AfterWord(std::string_view text, std::string_view word) {
  if (!text.starts_with(word) || text.size() <= word.size() + 1) return std::nullopt;
  if (absl::ascii_isalnum(text[word.size()])) return std::nullopt;
  return text.substr(word.size() + 1);
}

std::optional<std::string_view> BeforeWord(std::string_view text, std::string_view word) {
  if (!text.ends_with(word) || text.size() <= word.size() + 1) return std::nullopt;
  text.remove_suffix(word.size());
  if (absl::ascii_isalnum(text.back())) return std::nullopt;
  return text.substr(0, text.size() - 1);
}

// orders for orders-retry, orders-retry-1000, and SmallRye's orders_retry_1000.
std::optional<std::string_view> RetriedTopic(std::string_view topic) {
  const size_t last = topic.find_last_not_of("0123456789-_");
  if (last == std::string_view::npos) return std::nullopt;
  return BeforeWord(topic.substr(0, last + 1), "retry");
}

// In error.<destination>.<group>, both parts may contain dots.
std::vector<std::string> CloudStreamDestinations(std::string_view rest) {
  std::vector<std::string> names;
  for (size_t dot = rest.rfind('.'); dot != std::string_view::npos && dot > 0;
       dot = rest.rfind('.', dot - 1)) {
    names.emplace_back(rest.substr(0, dot));
  }
  return names;
}

}  // namespace

std::string_view NameOf(Convention convention) {
  switch (convention) {
    case Convention::kNone:
      break;
    case Convention::kSpring:
      return "spring";
    case Convention::kSpringRetry:
      return "spring-retryable-topic";
    case Convention::kCloudStream:
      return "spring-cloud-stream";
    case Convention::kConnect:
      return "connect";
    case Convention::kStreams:
      return "streams";
    case Convention::kShareGroup:
      return "share-group";
    case Convention::kSmallRye:
      return "smallrye";
  }
  return "none";
}

Failure FailureOf(const std::vector<Header>& headers) {
  Failure failure{.convention = LastConvention(headers)};
  if (failure.convention == Convention::kNone) return failure;
  std::string wrapped;
  bool has_topic = false, has_partition = false, has_offset = false;
  for (const Header& header : headers) {
    if (!header.value) continue;
    const std::string& text = *header.value;
    switch (const Field field = FieldOf(failure.convention, header.name).value_or(Field::kOther)) {
      case Field::kOther:
        break;
      case Field::kTopic:
        if (!std::exchange(has_topic, true) && IsTopicName(text)) failure.topic = text;
        break;
      case Field::kBinaryPartition:
      case Field::kPartition:
        if (!std::exchange(has_partition, true)) {
          failure.partition = PositionIn<int32_t>(header, field);
        }
        break;
      case Field::kBinaryOffset:
      case Field::kOffset:
        if (!std::exchange(has_offset, true)) failure.offset = PositionIn<int64_t>(header, field);
        break;
      case Field::kGroup:
        if (failure.group.empty()) failure.group = text;
        break;
      case Field::kConnector:
        failure.group = "connect-" + text;
        break;
      case Field::kException:
        failure.exception = text;
        break;
      case Field::kWrappedException:
        wrapped = text;
        break;
      case Field::kMessage:
        failure.message = text;
        break;
      case Field::kValueOmitted:
        failure.is_value_omitted = true;
        break;
      case Field::kStackTrace:
        failure.stack_trace = text;
        break;
    }
  }
  if (!wrapped.empty()) failure.exception = std::move(wrapped);
  return failure;
}

std::vector<Header> WithoutHeadersOf(Convention convention, std::vector<Header> headers) {
  std::erase_if(headers, [&](const Header& each) { return FieldOf(convention, each.name); });
  return headers;
}

std::optional<NameMatch> MatchName(std::string_view topic) {
  constexpr std::string_view kWords[] = {"dlq",          "dlt",         "dead-letter",
                                         "dead-letters", "dead_letter", "dead_letters",
                                         "deadletter",   "deadletters"};
  const std::string lower = absl::AsciiStrToLower(std::string(topic));
  if (const auto channel = AfterWord(topic, "dead-letter-topic")) {
    return NameMatch{Convention::kSmallRye, {std::string(*channel)}};
  }
  if (topic.starts_with("error.")) {
    std::vector<std::string> sources = CloudStreamDestinations(topic.substr(topic.find('.') + 1));
    if (!sources.empty()) return NameMatch{Convention::kCloudStream, std::move(sources)};
  }
  for (const std::string_view word : kWords) {
    if (lower == word) return NameMatch{};
    if (const auto before = BeforeWord(lower, word)) {
      const bool is_spring = topic.ends_with("-dlt") || topic.ends_with(".DLT");
      return NameMatch{is_spring ? Convention::kSpring : Convention::kNone,
                       {std::string(topic.substr(0, before->size()))}};
    }
    if (const auto after = AfterWord(lower, word)) {
      return NameMatch{topic.starts_with("dlq.") ? Convention::kShareGroup : Convention::kNone,
                       {std::string(topic.substr(topic.size() - after->size()))}};
    }
  }
  return std::nullopt;
}

bool IsRetryTopic(std::string_view topic) { return RetriedTopic(topic).has_value(); }

std::vector<std::string> SourcesInName(std::string_view topic) {
  if (std::optional<NameMatch> match = MatchName(topic)) return std::move(match->sources);
  if (const auto retried = RetriedTopic(topic)) return {std::string(*retried)};
  return {};
}

}  // namespace garam::dead_letters
