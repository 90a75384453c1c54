// ListGroups: those that this broker coordinates, and no others.
#include "proto/kafka/list_groups.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/coordinator_listing.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

using kafka::ListGroupsRequest;
using kafka::ListGroupsResponse;
using Listings = std::vector<GroupListing>;
using Filter = std::set<std::string>;  // In lower case.

Filter ToFilter(const std::vector<std::string_view>& wanted) {
  Filter filter;
  for (const std::string_view value : wanted)
    filter.insert(absl::AsciiStrToLower({value.data(), value.size()}));
  return filter;
}

// Whether `filter` lets `value` through; an empty one lets everything.
bool Lets(const Filter& filter, const std::string& value) {
  return filter.empty() || filter.contains(absl::AsciiStrToLower(value));
}

}  // namespace

void HandleListGroups(RequestPtr request) {
  const auto message = request->Decode<ListGroupsRequest>();
  if (!message.has_value()) return;
  auto groups = std::make_shared<Listings>();
  ListCoordinators(
      request, kOffsetsTopic,
      [request, groups](std::shared_ptr<Partition> partition, ListingDone listed) {
        CallCoordinatorOf<Listings>(
            *request, std::move(partition),
            [](GroupCoordinator& coordinator, DoneWith<Listings> done) {
              std::move(done)(coordinator.List());
            },
            [groups, listed = std::move(listed)](absl::StatusOr<Listings> found) mutable {
              if (found.ok()) std::move(found->begin(), found->end(), std::back_inserter(*groups));
              std::move(listed)(found.status());
            });
      },
      [request, groups, states = ToFilter(message->states_filter),
       types = ToFilter(message->types_filter)](const absl::Status& status) {
        ListGroupsResponse response;
        response.error_code = ToErrorCode(status);
        if (!status.ok()) return request->Answer(response);
        std::sort(groups->begin(), groups->end(),
                  [](const auto& a, const auto& b) { return a.group < b.group; });
        const bool sees_all =
            AllowedQuietly(*request, AclOperation::kDescribe, AclResource::Cluster());
        for (const GroupListing& group : *groups) {
          if (!sees_all &&
              !AllowedQuietly(*request, AclOperation::kDescribe, AclResource::Group(group.group))) {
            continue;
          }
          if (!Lets(states, group.state) || !Lets(types, group.type)) continue;
          response.groups.push_back({group.group, group.protocol_type, group.state, group.type});
        }
        request->Answer(response);
      });
}

}  // namespace garam
