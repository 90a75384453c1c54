#include "cli/kafka/records/console_properties.h"

#include <fmt/format.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "cli/shared/command.h"
#include "cli/shared/topic_filter.h"
#include "client/core/settings.h"
#include "common/status.h"

namespace garam::cli {

absl::Status CheckNotTogether(const Options& options, std::string_view one,
                              std::string_view other) {
  if (!options.Has(one) || !options.Has(other)) return absl::OkStatus();
  return UsageError(fmt::format("Options --{} and --{} cannot be specified together.", one, other));
}

std::string_view GivenName(const Options& options, const Renamed& renamed) {
  return options.Has(renamed.old_name) ? renamed.old_name : renamed.name;
}

void AddPairs(const std::vector<std::string>& pairs, client::Properties& properties) {
  for (const std::string& pair : pairs) {
    const size_t end = pair.find('=');
    properties[pair.substr(0, end)] = end == std::string::npos ? "" : pair.substr(end + 1);
  }
}

absl::StatusOr<client::Properties> ReadPropertiesOf(const Options& options,
                                                    std::string_view file_option,
                                                    std::string_view pairs_option) {
  const std::optional<std::string> file = options.Text(file_option);
  ASSIGN_OR_RETURN(client::Properties properties,
                   file ? client::ReadPropertyMap(*file) : client::Properties());
  AddPairs(options.Texts(pairs_option), properties);
  return client::ResolveReferences(std::move(properties));
}

absl::Status SubscribeFromOptions(const Options& options, rdkafka::Consumer& consumer) {
  if (const auto topic = options.Text("topic")) return consumer.Subscribe({*topic});
  ASSIGN_OR_RETURN(const TopicFilter filter, TopicFilter::CompilePattern(*options.Text("include")));
  return consumer.SubscribeMatching(
      [filter](const std::string& name) { return filter.Matches(name); });
}

absl::Status CheckAddresses(const Options& options) {
  const std::string servers = options.Text("bootstrap-server").value_or("");
  if (absl::StripAsciiWhitespace(servers).empty()) {
    return UsageError("Error while validating the bootstrap address\n");
  }
  const std::vector<std::string> parts = absl::StrSplit(servers, ',');
  const bool is_good = std::all_of(parts.begin(), parts.end(), [](const std::string& part) {
    const size_t colon = part.rfind(':');
    return colon != std::string::npos && colon + 1 < part.size() &&
           std::all_of(part.begin() + static_cast<ptrdiff_t>(colon) + 1, part.end(),
                       absl::ascii_isdigit);
  });
  if (is_good) return absl::OkStatus();
  return UsageError("Please provide valid host:port like host1:9091,host2:9092\n");
}

}  // namespace garam::cli
