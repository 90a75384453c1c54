// The routes that list and change client quotas.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <cmath>
#include <deque>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "console/api/json_values.h"
#include "console/api/route.h"
#include "proto/kafka/alter_client_quotas.h"
#include "proto/kafka/describe_client_quotas.h"

namespace garam::console {
namespace {

constexpr size_t kListedQuotasMax = 1'000;
// The types of entities, in the API and in Kafka's protocol.
constexpr std::pair<const char*, const char*> kQuotaEntityTypes[] = {
    {"user", "user"}, {"client_id", "client-id"}, {"ip", "ip"}};

using DescribedQuota = kafka::DescribeClientQuotasResponse::EntryData;

boost::json::object QuotaJson(const DescribedQuota& quota) {
  boost::json::object json;
  for (const auto& entity : quota.entity) {
    const std::string name = entity.entity_name.value_or("");
    for (const auto& [member, type] : kQuotaEntityTypes) {
      if (entity.entity_type != type) continue;
      json[member] = boost::json::object{{"name", name}, {"ref", PercentEncoded(name)}};
    }
  }
  boost::json::object values;
  for (const auto& value : quota.values) values[value.key] = fmt::format("{}", value.value);
  json["values"] = std::move(values);
  return json;
}

Result ListQuotas(const Call& call) {
  ASSIGN_OR_RETURN(auto search, call.input.Or<std::string>("search", ""));
  absl::AsciiStrToLower(&search);
  ASSIGN_OR_RETURN(const auto response,
                   call.client.Send<kafka::DescribeClientQuotasResponse>(
                       client::Target::Any(), kafka::DescribeClientQuotasRequest()));
  RETURN_IF_ERROR(client::ErrorOf(response));
  if (!response.entries) return client::IncompleteResponse();
  boost::json::array quotas;
  size_t count = 0;
  for (const DescribedQuota& quota : *response.entries) {
    const bool matches = std::ranges::any_of(quota.entity, [&](const auto& entity) {
      return absl::StrContains(absl::AsciiStrToLower(entity.entity_name.value_or("")), search);
    });
    if (matches && ++count <= kListedQuotasMax) quotas.push_back(QuotaJson(quota));
  }
  return boost::json::object{{"quotas", std::move(quotas)}, {"matching_count", count}};
}

Result PatchQuotas(const Call& call) {
  std::deque<std::string> names;  // The request refers to them.
  kafka::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [member, type] : kQuotaEntityTypes) {
    ASSIGN_OR_RETURN(auto name, call.input.Optional<std::string>(member));
    if (!name) continue;
    auto& entity = entry.entity.emplace_back();
    entity.entity_type = type;
    entity.entity_name.reset();
    if (!name->empty()) entity.entity_name = names.emplace_back(*std::move(name));
  }
  ASSIGN_OR_RETURN(const std::vector<Input> items, call.input.List<Input>("set"));
  for (const Input& item : items) {
    ASSIGN_OR_RETURN(auto name, item.Required<std::string>("name"));
    ASSIGN_OR_RETURN(const auto text, item.Required<std::string>("value"));
    double value = 0;
    if (!absl::SimpleAtod(text, &value) || !std::isfinite(value)) {
      return item.Invalid("value", "a number");
    }
    entry.ops.push_back({names.emplace_back(std::move(name)), value, /*remove=*/false});
  }
  ASSIGN_OR_RETURN(const auto resets, call.input.List<std::string>("reset"));
  for (const std::string& name : resets) entry.ops.push_back({name, 0, /*remove=*/true});
  if (entry.ops.empty()) return absl::InvalidArgumentError("set or reset is required");
  ASSIGN_OR_RETURN(const auto response, call.client.Send<kafka::AlterClientQuotasResponse>(
                                            client::Target::Any(), request));
  RETURN_IF_ERROR(client::FirstError(response.entries));
  return boost::json::object();
}

}  // namespace

std::vector<Route> QuotaRoutes() {
  using enum ConsoleMode;
  return {{"GET", "/quotas", kMetadata, ListQuotas}, {"PATCH", "/quotas", kReadWrite, PatchQuotas}};
}

}  // namespace garam::console
