#include "client/rdkafka/handle.h"

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <vector>

#include "client/core/errors.h"
#include "client/rdkafka/security.h"
#include "client/rdkafka/warning_text.h"
#include "common/clock.h"
#include "common/status.h"

namespace garam::rdkafka {
namespace {

struct DestroyConf {
  void operator()(rd_kafka_conf_t* conf) const { rd_kafka_conf_destroy(conf); }
};
using Conf = std::unique_ptr<rd_kafka_conf_t, DestroyConf>;

constexpr std::chrono::seconds kRepeatWarningAfter{30};

// A file without a name in any directory.
class MemoryFile {
 public:
  MemoryFile() = default;
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;
  ~MemoryFile() {
    if (descriptor_ >= 0) close(descriptor_);
  }

  // Returns a path that is valid as long as this object. Call it once.
  absl::StatusOr<std::string> Create(std::string_view text) {
    descriptor_ = memfd_create("certificates", MFD_CLOEXEC);
    if (descriptor_ < 0 || write(descriptor_, text.data(), text.size()) != std::ssize(text)) {
      return absl::InternalError(
          fmt::format("cannot pass the certificate to librdkafka: {}", std::strerror(errno)));
    }
    return fmt::format("/proc/self/fd/{}", descriptor_);
  }

 private:
  int descriptor_ = -1;
};

bool IsLoopback(const sockaddr* address) {
  if (address->sa_family == AF_INET6) {
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr);
  }
  const in_addr_t host = ntohl(reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr);
  return address->sa_family == AF_INET && host >> 24 == IN_LOOPBACKNET;
}

bool Refuses(const addrinfo& address) {
  const int probe = socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool failed = probe < 0 || connect(probe, address.ai_addr, address.ai_addrlen) != 0;
  if (probe >= 0) close(probe);
  return failed;
}

// localhost often has two addresses, of which a broker listens on one. librdkafka picks one at
// random and reports each refused connection, so give it only an address that accepts.
int ResolveName(const char* node, const char* service, const addrinfo* hints, addrinfo** found,
                void* /*opaque*/) {
  if (node == nullptr) {  // librdkafka releases an earlier result.
    freeaddrinfo(*found);
    return 0;
  }
  const int error = getaddrinfo(node, service, hints, found);
  if (error != 0) return error;
  while ((*found)->ai_next != nullptr && IsLoopback((*found)->ai_addr) && Refuses(**found)) {
    addrinfo* const refused = *found;
    *found = refused->ai_next;
    refused->ai_next = nullptr;
    freeaddrinfo(refused);
  }
  if (IsLoopback((*found)->ai_addr) && (*found)->ai_next != nullptr) {
    freeaddrinfo((*found)->ai_next);
    (*found)->ai_next = nullptr;
  }
  return 0;
}

void SetCallbacks(rd_kafka_conf_t* conf, Role role, HandleOwner& owner) {
  rd_kafka_conf_set_opaque(conf, &owner);
  rd_kafka_conf_set_resolve_cb(conf, ResolveName);
  rd_kafka_conf_set_log_cb(conf, [](const rd_kafka_t*, int, const char*, const char*) {});
  rd_kafka_conf_set_error_cb(conf, [](rd_kafka_t*, int error, const char* reason, void* opaque) {
    static_cast<HandleOwner*>(opaque)->OnError(static_cast<rd_kafka_resp_err_t>(error), reason);
  });
  // librdkafka calls this only with OAUTHBEARER. After a failure, it reports that and calls again.
  rd_kafka_conf_set_oauthbearer_token_refresh_cb(
      conf, [](rd_kafka_t* handle, const char*, void* opaque) {
        const absl::Status status = static_cast<HandleOwner*>(opaque)->RefreshToken(handle);
        if (status.ok()) return;
        rd_kafka_oauthbearer_set_token_failure(handle, std::string(status.message()).c_str());
      });
  if (role == Role::kProducer) {
    rd_kafka_conf_set_dr_msg_cb(conf,
                                [](rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
                                  static_cast<HandleOwner*>(opaque)->OnDelivery(*message);
                                });
  } else {
    rd_kafka_conf_set_rebalance_cb(
        conf, [](rd_kafka_t* handle, rd_kafka_resp_err_t kind,
                 rd_kafka_topic_partition_list_t* partitions, void* opaque) {
          static_cast<HandleOwner*>(opaque)->OnRebalance(handle, kind, partitions);
        });
    rd_kafka_conf_set_offset_commit_cb(conf, [](rd_kafka_t*, rd_kafka_resp_err_t error,
                                                rd_kafka_topic_partition_list_t*, void* opaque) {
      if (error != RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE) return;
      static_cast<HandleOwner*>(opaque)->OnError(
          error, "Offset commit failed: the coordinator is not available, or is read-only.");
    });
  }
}

// The defaults of Kafka's producer, except for linger.ms.
Translation ProducerSettings(const client::Properties& properties) {
  const std::string acks = client::TextProperty(properties, "acks", "all");
  Translation translation;
  translation.native = {{"acks", acks},
                        {"batch.size", "16384"},
                        {"delivery.timeout.ms", "120000"},
                        {"enable.idempotence", acks == "all" || acks == "-1" ? "true" : "false"},
                        {"linger.ms", "0"},
                        {"max.in.flight.requests.per.connection", "5"},
                        {"queue.buffering.max.kbytes", "32768"},
                        {"queue.buffering.max.messages", "0"},
                        {"reconnect.backoff.max.ms", "1000"},
                        {"reconnect.backoff.ms", "50"},
                        {"topic.metadata.propagation.max.ms", "60000"}};
  return translation;
}

absl::StatusOr<Handle> Make(Role role, const client::Properties& properties,
                            client::Network& network, HandleOwner& owner) {
  ASSIGN_OR_RETURN(const client::ClientSettings checked, client::SettingsOf(properties, network));
  ASSIGN_OR_RETURN(Translation translation,
                   role == Role::kProducer ? ProducerSettings(properties) : Translate(properties));
  // The pause after a full queue is a second by default. Version 2.2 added this key.
  if (role == Role::kConsumer && rd_kafka_version() >= 0x02020000) {
    translation.native["fetch.queue.backoff.ms"] = "10";
  }
  std::string servers;
  for (const client::Endpoint& endpoint : checked.bootstrap) {
    servers += (servers.empty() ? "" : ",") + endpoint.ToString();
  }
  translation.native["bootstrap.servers"] = servers;
  ASSIGN_OR_RETURN(NativeSecurity security, TranslateSecurity(checked.security));
  translation.native.merge(security.settings);
  MemoryFile chain;
  if (!security.chain_pem.empty()) {
    ASSIGN_OR_RETURN(translation.native["ssl.certificate.location"],
                     chain.Create(security.chain_pem));
  }
  char reason[512];
  const Conf conf(rd_kafka_conf_new());
  for (const auto& [key, value] : translation.native) {
    if (rd_kafka_conf_set(conf.get(), key.c_str(), value.c_str(), reason, sizeof(reason)) !=
        RD_KAFKA_CONF_OK) {
      return absl::InvalidArgumentError(reason);
    }
  }
  SetCallbacks(conf.get(), role, owner);
  const auto type = role == Role::kProducer ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER;
  rd_kafka_conf_t* const taken = rd_kafka_conf_dup(conf.get());
  Handle handle(rd_kafka_new(type, taken, reason, sizeof(reason)));
  if (handle == nullptr) {
    rd_kafka_conf_destroy(taken);
    return absl::InvalidArgumentError(reason);
  }
  if (const auto& login = checked.security.login;
      login && login->mechanism == sasl::Mechanism::kOAuthBearer) {
    owner.UseTokens(*login);
    // The callback runs only in a poll, and some calls need a connection before the first one.
    RETURN_IF_ERROR(owner.RefreshToken(handle.get()));
  }
  for (const std::string& line : translation.warnings) owner.OnError({}, line);
  return handle;
}

}  // namespace

void HandleOwner::OnError(rd_kafka_resp_err_t error, std::string_view reason) {
  if (const absl::Status rejected = RejectedAuthentication(error, reason); !rejected.ok()) {
    return OnAuthenticationFailed(rejected);
  }
  const auto now = std::chrono::steady_clock::now();
  const std::string line = WarningText(error, reason);
  if (line.empty()) return;
  const auto [known, is_new] = last_warned_.try_emplace(line, now);
  if (!is_new && now - known->second < kRepeatWarningAfter) return;
  known->second = now;
  Warn(line);
}

absl::Status HandleOwner::RefreshToken(rd_kafka_t* handle) {
  ASSIGN_OR_RETURN(const sasl::BearerToken token,
                   sasl::ObtainToken(login_, SystemClock().WallMs()));
  std::vector<const char*> extensions;
  for (const auto& [name, value] : token.extensions) {
    extensions.push_back(name.c_str());
    extensions.push_back(value.c_str());
  }
  char reason[512];
  const rd_kafka_resp_err_t error = rd_kafka_oauthbearer_set_token(
      handle, token.value.c_str(), token.expires_at_ms, token.principal.c_str(), extensions.data(),
      extensions.size(), reason, sizeof(reason));
  return error == RD_KAFKA_RESP_ERR_NO_ERROR ? absl::OkStatus()
                                             : absl::InvalidArgumentError(reason);
}

absl::StatusOr<Handle> MakeHandle(Role role, const client::Properties& properties,
                                  client::Network& network, HandleOwner& owner) {
  absl::StatusOr<Handle> handle = Make(role, properties, network, owner);
  if (handle.ok()) return handle;
  return absl::InvalidArgumentError(fmt::format("Failed to construct kafka {}\n{}",
                                                role == Role::kProducer ? "producer" : "consumer",
                                                std::string(handle.status().message())));
}

absl::Status StatusOf(rd_kafka_resp_err_t error, std::string_view reason) {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  if (error > 0) return client::KafkaError(static_cast<kafka::ErrorCode>(error), reason);
  const std::string text = reason.empty() ? rd_kafka_err2str(error) : std::string(reason);
  if (error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT || error == RD_KAFKA_RESP_ERR__TIMED_OUT) {
    return client::KafkaError(kafka::ErrorCode::kRequestTimedOut, text);
  }
  return absl::UnavailableError(text);
}

}  // namespace garam::rdkafka
