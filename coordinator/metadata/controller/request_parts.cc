#include "coordinator/metadata/controller/request_parts.h"

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <utility>
#include <variant>

namespace garam {
namespace {

auto& ItemsOf(CreateTopics& request) { return request.topics; }
auto& ItemsOf(DeleteTopics& request) { return request.topics; }
auto& ItemsOf(CreatePartitions& request) { return request.topics; }
auto& ItemsOf(MoveReplicas& request) { return request.moves; }
auto& ItemsOf(AlterConfigs& request) { return request.changes; }
auto& ItemsOf(AlterQuotas& request) { return request.changes; }
auto& ItemsOf(RecoverPartitions& request) { return request.groups; }
auto& ItemsOf(CreateAcls& request) { return request.acls; }
auto& ItemsOf(DeleteAcls& request) { return request.acls; }
auto& ItemsOf(AlterScramUsers& request) { return request.changes; }

// Such a request needs an ItemsOf above.
template <class Request>
concept HasItems = requires(const Request& request) { request.size(); };

template <class Request>
Request TakePart(Request& request, size_t& sent) {
  if constexpr (HasItems<Request>) {
    auto items = std::exchange(ItemsOf(request), {});
    Request part = request;
    constexpr size_t kPartItems = std::is_same_v<decltype(items), std::vector<Acl>>
                                      ? RequestParts::kAclsPerPartMax
                                      : RequestParts::kItemsMax;
    const size_t end = std::min(items.size(), sent + kPartItems);
    for (; sent < end; ++sent) ItemsOf(part).push_back(std::move(items[sent]));
    ItemsOf(request) = std::move(items);
    return part;
  } else {
    return request;
  }
}

void CountPartitions(const CreateTopics::Reply& reply, CreateTopics& request) {
  for (const absl::StatusOr<CreatedTopic>& topic : reply) {
    if (topic.ok()) request.partitions_before += static_cast<uint32_t>(topic->num_partitions);
  }
}

template <class Request>
std::optional<absl::StatusOr<ControllerResult>> JoinReply(Request& request, size_t sent,
                                                          absl::StatusOr<ControllerResult> reply,
                                                          ControllerResult& joined) {
  if constexpr (HasItems<Request>) {
    using Reply = typename Request::Reply;
    if (!std::holds_alternative<Reply>(joined)) {
      if (!reply.ok()) return reply;
      joined.emplace<Reply>();
    }
    auto& all = std::get<Reply>(joined);
    if (!reply.ok()) {
      all.resize(request.size(), reply.status());
      return std::move(joined);
    }
    auto& part = std::get<Reply>(*reply);
    if constexpr (std::is_same_v<Request, CreateTopics>) CountPartitions(part, request);
    std::move(part.begin(), part.end(), std::back_inserter(all));
    if (sent < request.size()) return std::nullopt;
    return std::move(joined);
  } else {
    return reply;
  }
}

}  // namespace

RequestParts::RequestParts(ControllerRequest request) : request_(std::move(request)) {}

ControllerRequest RequestParts::Next() {
  return std::visit([this](auto& request) { return ControllerRequest(TakePart(request, sent_)); },
                    request_);
}

std::optional<absl::StatusOr<ControllerResult>> RequestParts::Add(
    absl::StatusOr<ControllerResult> reply) {
  return std::visit(
      [&](auto& request) { return JoinReply(request, sent_, std::move(reply), joined_); },
      request_);
}

}  // namespace garam
