// The security state of a broker process: each listener's TLS context and SASL users, the threads
// for handshakes and password hashing, and the audit log. A thread of its own reloads changed
// files.
//
// Threads:   Open and Stop on the owner's thread; the rest on any.
// Ownership: stop the listeners first, then this object, then the event loops.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "broker/config/broker_config.h"
#include "broker/security/audit_log.h"
#include "broker/security/fair_pool.h"
#include "common/executor.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/thread_pool.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "security/sasl/server.h"
#include "security/tls/context.h"

namespace garam {

struct ListenerSecurity {
  std::string name{};
  ListenerSecuritySettings settings{};
  std::shared_ptr<tls::ContextSource> tls{};    // Null without TLS.
  std::shared_ptr<sasl::Authenticator> sasl{};  // Null without SASL.
};

class Security {
 public:
  using ImageFn = std::function<std::shared_ptr<const MetadataImage>()>;

  // Reads every store and JAAS file of the Kafka listeners and the HTTP listener. `config` and
  // `clock` outlive the result. `image` is first called after Start.
  static absl::StatusOr<std::unique_ptr<Security>> Open(const BrokerConfig& config,
                                                        const Clock& clock, ImageFn image);

  ~Security();
  Security(const Security&) = delete;
  Security& operator=(const Security&) = delete;

  // Call it before Start. `source` is then reloaded and reported as a listener's context is.
  void Watch(std::string name, std::shared_ptr<tls::ContextSource> source);
  void Start();
  // Applies the stores that AlterConfigs has set. Call it once the metadata is loaded, before
  // clients connect.
  void LoadDynamicStores();
  void Stop();

  // `name` is a Kafka listener, or kHttpListenerName.
  const ListenerSecurity& listener(const std::string& name) const;
  // Without garam.http.listener, Open tolerates an error in the HTTP listener's files. No port may
  // use that listener then.
  const absl::Status& http_status() const { return http_status_; }
  // For the TLS handshakes and SASL steps of the clients at `address`.
  BlockingPool& pool(std::string_view address) { return fair_pool_.For(address); }
  AuditLog& audit() { return audit_; }
  void CollectMetrics(MetricSink& sink) const;

 private:
  struct WatchedContext {
    std::string name{};
    std::shared_ptr<tls::ContextSource> source{};
    // Set for a listener: the settings that `source` uses.
    std::optional<tls::Settings> settings{};
    absl::Status settings_error{};  // An error in the dynamic settings is reported once.
    MonoTime next_expiry_warning{};
    MonoTime next_revocation_warning{};
  };

  Security(const BrokerConfig& config, const Clock& clock, ImageFn image);
  absl::Status OpenListener(const std::string& name);
  void RunReloads();
  void ReloadContext(WatchedContext& watched);
  absl::StatusOr<bool> ApplyDynamicSettings(WatchedContext& watched);
  void ReloadRevocations(WatchedContext& watched);
  void WarnAboutIgnoredKeys();
  void ReloadUsers(const ListenerSecurity& listener);
  void WarnAboutNames(const WatchedContext& watched) const;
  void WarnAboutExpiry(WatchedContext& watched) const;

  const BrokerConfig& config_;
  const Clock& clock_;
  const ImageFn image_;
  AuditLog audit_;
  std::map<std::string, ListenerSecurity> listeners_;
  absl::Status http_status_;
  Mutex reload_mutex_;  // Guards the elements of `contexts_`, except `name` and `source`.
  std::vector<WatchedContext> contexts_;
  std::vector<std::string> ignored_keys_;  // These were reported last.
  Counter reload_failures_;
  absl::Notification stopped_;
  std::thread reloads_;
  ThreadPool pool_;
  FairPool fair_pool_{pool_};
};

}  // namespace garam
