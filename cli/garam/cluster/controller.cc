#include "cli/garam/cluster/controller.h"

#include <ostream>

namespace garam::cli {

absl::StatusOr<kafka::DescribeQuorumResponse> DescribeQuorumPromptly(client::Client& client) {
  constexpr client::milliseconds kElectionWait{3'000};
  const client::ScopedApiTimeout timeout(client, kElectionWait);
  return client::DescribeMetadataQuorum(client);
}

std::string ReadClusterProblem(client::Client& client) {
  constexpr client::milliseconds kResponseWait{1'000};
  const client::ScopedApiTimeout timeout(client, kResponseWait);
  const auto response = client.Send<kafka::DescribeQuorumResponse>(client::Target::Any(),
                                                                   kafka::DescribeQuorumRequest());
  return response.ok() ? std::string(response->error_message.value_or("")) : "";
}

std::optional<int32_t> ConfirmController(Session& session, client::Client& client, int32_t named) {
  const auto quorum = DescribeQuorumPromptly(client);
  if (quorum.ok()) return quorum->topics[0].partitions[0].leader_id;
  if (!kafka::IsRetriable(client::CodeOf(quorum.status()))) return named;
  session.invocation().err
      << session.environment().err.Paint("warning:", Colour::kWarning)
      << " no controller responds, so this is one broker's view and may be out of date. A "
         "controller needs a majority of the brokers.\n";
  return std::nullopt;
}

}  // namespace garam::cli
