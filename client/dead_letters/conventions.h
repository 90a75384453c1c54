// The topic names and record headers with which frameworks describe dead letters
// (docs/dead-letters.md). Any producer can write these headers, so a malformed one counts as
// absent.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/browse/record.h"

namespace garam::dead_letters {

enum class Convention : uint8_t {
  kNone,  // The application writes its dead letters itself.
  kSpring,
  kSpringRetry,
  kCloudStream,
  kConnect,
  kStreams,
  kShareGroup,
  kSmallRye,
};

// The name in the API and in the output of commands, such as spring-cloud-stream.
std::string_view NameOf(Convention convention);

// What the headers of a letter say. A text that they lack is empty.
struct Failure {
  Convention convention = Convention::kNone;
  // The original record. After repeated failures, this is the first one.
  std::string topic{};
  std::optional<int32_t> partition{};
  std::optional<int64_t> offset{};
  std::string group{};
  // The last failure. `exception` is the class of the wrapped exception, if the headers name one.
  std::string exception{};
  std::string message{};
  std::string stack_trace{};
  bool is_value_omitted =
      false;  // The letter's value is empty, because the original's did not fit.

  bool NamesRecord() const { return !topic.empty() && partition && offset; }
};

Failure FailureOf(const std::vector<browse::Header>& headers);

// `headers` without those that `convention` defines. The others keep their bytes and their order.
std::vector<browse::Header> WithoutHeadersOf(Convention convention,
                                             std::vector<browse::Header> headers);

// What the name of a dead-letter topic suggests.
struct NameMatch {
  Convention convention = Convention::kNone;
  // Possible names of the original topic, the most likely first. They need not exist.
  std::vector<std::string> sources{};
};

// Nothing if `topic` is not named like a dead-letter topic.
std::optional<NameMatch> MatchName(std::string_view topic);

// Whether `topic` is named like a topic whose records wait for an automatic retry.
bool IsRetryTopic(std::string_view topic);

// The possible original topics in the name of a dead-letter topic or a retry topic.
std::vector<std::string> SourcesInName(std::string_view topic);

}  // namespace garam::dead_letters
