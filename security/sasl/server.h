// The broker's side of SASL.
//
// Threads: any. Open, Refresh and Next may read files, hash passwords or verify signatures, so do
//          not call them on an event loop. An exchange is used by one thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/server_settings.h"

namespace garam::sasl {

// Looks up a user in the cluster metadata.
using FindScramCredential =
    std::function<std::optional<ScramCredential>(Mechanism mechanism, std::string_view user)>;

// The result of one token from the client.
struct Step {
  enum class Kind { kChallenge, kSuccess, kFailure };
  Kind kind = Kind::kFailure;
  // The token for the client. After a failure, Kafka's error message.
  std::string response{};
  // The user's name. After a failure, the name that the client claimed, if any.
  std::string user{};
  // After a failure, the cause for the audit log. The client must not see it. It is also set, with
  // `user`, in the challenge by which OAUTHBEARER rejects a token: the next step is a failure with
  // the same cause, but some clients disconnect instead.
  std::string cause{};
  std::optional<int64_t> expires_at_ms{};  // Set if the credential expires; after `now_ms`.
};

class ServerExchange {
 public:
  virtual ~ServerExchange() = default;
  // `now_ms` is the wall clock. Do not call it again after a success or a failure.
  virtual Step Next(std::string_view token, int64_t now_ms) = 0;
};

// The mechanisms and users of one listener.
class Authenticator {
 public:
  // Reads the JAAS file and the JSON Web Key Set. Appends lines for the log to `warnings`,
  // including those of `settings`.
  static absl::StatusOr<std::shared_ptr<Authenticator>> Open(ServerSettings settings,
                                                             FindScramCredential find_scram,
                                                             std::vector<std::string>& warnings);

  struct State;
  explicit Authenticator(std::unique_ptr<State> state);  // Use Open.
  ~Authenticator();

  const std::vector<Mechanism>& mechanisms() const;
  // `mechanism` must be among mechanisms(). The exchange may outlive this object.
  std::unique_ptr<ServerExchange> Begin(Mechanism mechanism) const;

  // Call it about once a second. Reads a changed JAAS file, and the key set when that is due.
  // Returns whether anything changed. After an error, which is reported once, the old users remain.
  // It waits for at most 4 seconds for an identity provider, and does not delay exchanges.
  absl::StatusOr<bool> Refresh(int64_t now_ms);

 private:
  const std::unique_ptr<State> state_;
};

}  // namespace garam::sasl
