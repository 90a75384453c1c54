// Builds the client configuration of the console commands and the perf tests from their options.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/shared/options.h"
#include "client/core/settings.h"
#include "client/rdkafka/consumer.h"

namespace garam::cli {

// The options of a command that shares some of them with another.
template <size_t kOwn, size_t kShared>
constexpr std::array<Option, kOwn + kShared> JoinOptions(const Option (&own)[kOwn],
                                                         const Option (&shared)[kShared]) {
  std::array<Option, kOwn + kShared> all{};
  std::ranges::copy(shared, std::ranges::copy(own, all.begin()).out);
  return all;
}

// An option that has a deprecated name and a current name.
struct Renamed {
  std::string_view old_name;
  std::string_view name;
};

// Fails if both options are given.
absl::Status CheckNotTogether(const Options& options, std::string_view one, std::string_view other);

// Returns the old name if the command line uses it, and otherwise the current name.
std::string_view GivenName(const Options& options, const Renamed& renamed);

// Adds key=value pairs, as given to --command-property. A pair without '=' has an empty value.
void AddPairs(const std::vector<std::string>& pairs, client::Properties& properties);

// Reads the file named by `file_option`, and overrides it with the values of `pairs_option`.
absl::StatusOr<client::Properties> ReadPropertiesOf(const Options& options,
                                                    std::string_view file_option,
                                                    std::string_view pairs_option);

// Subscribes to --topic, or to the topics that match --include.
absl::Status SubscribeFromOptions(const Options& options, rdkafka::Consumer& consumer);

// Returns a usage error unless --bootstrap-server is a list of host:port. Kafka's console commands
// check this before they connect.
absl::Status CheckAddresses(const Options& options);

}  // namespace garam::cli
