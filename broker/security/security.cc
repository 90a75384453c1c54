#include "broker/security/security.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "broker/config/dynamic_tls.h"
#include "broker/security/exposed_data.h"
#include "common/check.h"
#include "common/logging.h"
#include "common/status.h"
#include "security/tls/revocation_file.h"

namespace garam {
namespace {

const MetricFamily kCertificateExpiry{
    MetricKind::kGauge,
    {"garam_certificate_expiry_timestamp_seconds", "seconds",
     "When a listener's own certificate expires, and when the last one in its trust store does",
     "garam_certificate_expiry_timestamp_seconds - time() < 14 * 86400"}};

const MetricFamily kRevocationListExpiry{
    MetricKind::kGauge,
    {"garam_revocation_list_expiry_timestamp_seconds", "seconds",
     "When the first of a listener's certificate revocation lists expires",
     "garam_revocation_list_expiry_timestamp_seconds - time() < 6 * 3600"}};

const MetricFamily kReloadFailures{MetricKind::kCounter,
                                   {"garam_security_reload_failures_total", "failures",
                                    "Changed key stores, trust stores, revocation lists, JAAS "
                                    "files and key sets that could not be loaded",
                                    "increase(garam_security_reload_failures_total[1h])"}};

constexpr int kReloadIntervalSeconds = 1;
constexpr int64_t kDayMs = int64_t{24} * 3600 * 1000;
constexpr int64_t kExpiryWarningMs = 14 * kDayMs;

absl::Status InListener(const std::string& name, const absl::Status& error) {
  return MakeError(Errc::kInvalidConfig, absl::StrCat("listener ", name, ": ", error.message()));
}

bool ShareAnAuthority(const tls::Context& a, const tls::Context& b) {
  return std::ranges::any_of(a.trusted(), [&b](const tls::Certificate& each) {
    return std::ranges::contains(b.trusted(), each.der, &tls::Certificate::der);
  });
}

// A trust store may keep an expired authority beside its successor, so the last date counts.
const tls::Certificate* LastToExpire(const std::vector<tls::Certificate>& certificates) {
  const auto last = std::ranges::max_element(certificates, {}, &tls::Certificate::not_after_ms);
  return last == certificates.end() ? nullptr : &*last;
}

}  // namespace

// Logins get at most half as many threads as requests, so they cannot take over the processor.
Security::Security(const BrokerConfig& config, const Clock& clock, ImageFn image)
    : config_(config),
      clock_(clock),
      image_(std::move(image)),
      audit_(clock),
      pool_("garam-login", std::max<size_t>(config.shards / 2, 1)) {}

Security::~Security() { Stop(); }

absl::StatusOr<std::unique_ptr<Security>> Security::Open(const BrokerConfig& config,
                                                         const Clock& clock, ImageFn image) {
  std::unique_ptr<Security> security(new Security(config, clock, std::move(image)));
  if (const absl::Status opened = security->OpenListener(kHttpListenerName); !opened.ok()) {
    security->http_status_ = InListener(kHttpListenerName, opened);
    if (config.http_listener) return security->http_status_;
    security->listeners_[kHttpListenerName] = {.name = kHttpListenerName};
    security->contexts_.clear();
  }
  for (const Listener& listener : config.listeners) {
    if (const absl::Status opened = security->OpenListener(listener.name); !opened.ok()) {
      return InListener(listener.name, opened);
    }
  }
  const bool is_secured = std::ranges::any_of(security->listeners_, [](const auto& entry) {
    return entry.second.settings.protocol != SecurityProtocol::kPlaintext;
  });
  if (is_secured && IsDataExposed(config.data_dir)) {
    WarnAlways("every user of this machine can read data in {0}. Run: chmod -R o-rwx {0}/*",
               config.data_dir);
  }
  return security;
}

absl::Status Security::OpenListener(const std::string& name) {
  ListenerSecurity& listener = listeners_[name];
  listener.name = name;
  const auto settings = config_.security.listeners.find(name);
  if (settings != config_.security.listeners.end()) listener.settings = settings->second;
  const SecurityProtocol protocol = listener.settings.protocol;
  if (protocol != SecurityProtocol::kPlaintext) audit_.AddListener(name);
  if (UsesTls(protocol)) {
    ASSIGN_OR_RETURN(listener.tls,
                     tls::ContextSource::Open(tls::Role::kServer, listener.settings.tls));
    contexts_.push_back({name, listener.tls, listener.settings.tls});
    WarnAboutNames(contexts_.back());
    if (listener.settings.tls.client_auth != tls::ClientAuth::kNone &&
        listener.tls->current()->trusted().empty()) {
      WarnAlways(
          "listener {} accepts client certificates from every public certificate authority. Set "
          "ssl.truststore.location",
          name);
    }
  }
  if (UsesSasl(protocol)) {
    sasl::FindScramCredential find_user = [image = image_](sasl::Mechanism mechanism,
                                                           std::string_view user) {
      return image()->FindScramCredential(mechanism, user);
    };
    std::vector<std::string> warnings;
    ASSIGN_OR_RETURN(listener.sasl, sasl::Authenticator::Open(listener.settings.sasl,
                                                              std::move(find_user), warnings));
    for (const std::string& warning : warnings) WarnAlways("listener {}: {}", name, warning);
  }
  return absl::OkStatus();
}

const ListenerSecurity& Security::listener(const std::string& name) const {
  const auto found = listeners_.find(name);
  GARAM_CHECK(found != listeners_.end(), "listener {} is not configured", name);
  return found->second;
}

void Security::Watch(std::string name, std::shared_ptr<tls::ContextSource> source) {
  GARAM_CHECK(!reloads_.joinable());
  const std::shared_ptr<const tls::Context> context = source->current();
  const auto checking = std::ranges::find_if(contexts_, [&context](const WatchedContext& other) {
    const std::shared_ptr<const tls::Context> others = other.source->current();
    return others->revocations() != nullptr && ShareAnAuthority(*context, *others);
  });
  if (context->revocations() == nullptr && checking != contexts_.end()) {
    WarnAlways(
        "listener {} trusts an authority of listener {}, but does not check its revocation lists. "
        "Set {} without a listener's prefix",
        name, checking->name, tls::kCrlLocationKey);
  }
  contexts_.push_back({std::move(name), std::move(source)});
}

void Security::Start() {
  const auto has_users = [](const auto& entry) { return entry.second.sasl != nullptr; };
  if (contexts_.empty() && std::ranges::none_of(listeners_, has_users)) return;
  reloads_ = std::thread([this] { RunReloads(); });
}

void Security::Stop() {
  if (!stopped_.HasBeenNotified()) stopped_.Notify();
  if (reloads_.joinable()) reloads_.join();
  pool_.Stop();
}

void Security::LoadDynamicStores() {
  const MutexLock lock(reload_mutex_);
  for (WatchedContext& watched : contexts_) {
    if (!watched.settings) continue;
    const absl::StatusOr<tls::Settings> wanted =
        EffectiveTlsSettings(config_, *image_(), watched.name);
    if (!wanted.ok() || *wanted == *watched.settings) continue;
    // A restart accepts any subject and names.
    if (watched.source->Replace(*wanted, tls::Successor::kAny).ok()) {
      watched.settings = *wanted;
      WarnAboutNames(watched);
    } else {
      // An invalid key store must not bring back an authority that was removed.
      tls::Settings next = *watched.settings;
      next.truststore_location = wanted->truststore_location;
      next.truststore_certificates = wanted->truststore_certificates;
      next.truststore_password = wanted->truststore_password;
      if (watched.source->Replace(next).ok()) watched.settings = std::move(next);
    }
    watched.next_expiry_warning = {};
    ReloadContext(watched);
  }
}

void Security::RunReloads() {
  do {
    for (WatchedContext& watched : contexts_) {
      const MutexLock lock(reload_mutex_);
      ReloadRevocations(watched);
      ReloadContext(watched);
    }
    WarnAboutIgnoredKeys();
    for (const auto& [name, listener] : listeners_) ReloadUsers(listener);
  } while (!stopped_.WaitForNotificationWithTimeout(absl::Seconds(kReloadIntervalSeconds)));
}

void Security::ReloadContext(WatchedContext& watched) {
  absl::StatusOr<bool> changed = ApplyDynamicSettings(watched);
  if (changed.ok() && !*changed) changed = watched.source->Reload();
  if (!changed.ok()) {
    reload_failures_.Add();
    WarnAlways("listener {} keeps its previous certificates: {}", watched.name,
               std::string(changed.status().message()));
  } else if (*changed) {
    LogInfo("listener {} has reloaded its certificates", watched.name);
    watched.next_expiry_warning = {};
    WarnAboutNames(watched);
  }
  WarnAboutExpiry(watched);
}

absl::StatusOr<bool> Security::ApplyDynamicSettings(WatchedContext& watched) {
  if (!watched.settings || !config_.security.listeners.contains(watched.name)) return false;
  const absl::StatusOr<tls::Settings> settings =
      EffectiveTlsSettings(config_, *image_(), watched.name);
  const bool differs = settings.ok() && *settings != *watched.settings;
  // A store that fails is tried again, because its file may appear or be corrected later.
  const absl::Status status = differs ? watched.source->Replace(*settings) : settings.status();
  const absl::Status previous = std::exchange(watched.settings_error, status);
  if (!status.ok() && status != previous) return status;
  if (!status.ok() || !differs) return false;
  watched.settings = *settings;
  return true;
}

void Security::ReloadRevocations(WatchedContext& watched) {
  const std::shared_ptr<const tls::Context> context = watched.source->current();
  if (context->revocations() == nullptr) return;
  const absl::StatusOr<bool> changed = context->revocations()->Reload();
  if (!changed.ok()) {
    reload_failures_.Add();
    WarnAlways("listener {} keeps its previous revocation lists: {}", watched.name,
               std::string(changed.status().message()));
  } else if (*changed) {
    LogInfo("listener {} has reloaded its revocation lists", watched.name);
    watched.next_revocation_warning = {};
  }
  if (clock_.Mono() < watched.next_revocation_warning) return;
  const std::optional<tls::RevocationExpiry> expiry = context->revocations()->NextExpiry();
  if (!expiry || expiry->at_ms > clock_.WallMs()) return;
  watched.next_revocation_warning = clock_.Mono() + Millis(kDayMs);
  WarnAlways(
      "listener {}: the revocation list of {} expired on {}, so the certificates of that authority "
      "are refused. Replace {}; the broker reloads it",
      watched.name, expiry->issuer, tls::FormatDate(expiry->at_ms), context->revocations()->path());
}

void Security::WarnAboutIgnoredKeys() {
  const std::vector<std::string> keys = IgnoredDynamicSecurityKeys(config_, *image_());
  if (std::exchange(ignored_keys_, keys) == keys || keys.empty()) return;
  WarnAlways("these dynamic settings have no effect: {}. Set them in the configuration file",
             absl::StrJoin(keys, ", "));
}

void Security::ReloadUsers(const ListenerSecurity& listener) {
  if (listener.sasl == nullptr) return;
  const absl::StatusOr<bool> changed = listener.sasl->Refresh(clock_.WallMs());
  if (!changed.ok()) {
    reload_failures_.Add();
    WarnAlways("listener {} cannot reload its users and keys: {}", listener.name,
               std::string(changed.status().message()));
  } else if (*changed) {
    LogInfo("listener {} has reloaded its users and keys", listener.name);
  }
}

void Security::WarnAboutNames(const WatchedContext& watched) const {
  const auto advertised =
      std::ranges::find(config_.advertised_listeners, watched.name, &Listener::name);
  const std::shared_ptr<const tls::Context> context = watched.source->current();
  if (advertised == config_.advertised_listeners.end() || !context->certificate()) return;
  if (context->is_mistaken_for_self_signed()) {
    LogWarn(
        "listener {}: the certificate {} has the same subject as its authority. Clients that use "
        "OpenSSL, such as librdkafka, will reject it. Issue it with another subject",
        watched.name, context->certificate()->subject);
  }
  const std::string& host = advertised->address.host;
  if (tls::CoversHost(*context->certificate(), host)) return;
  LogWarn(
      "listener {} is advertised as {}, but its certificate is for {}. Clients will reject it "
      "unless their ssl.endpoint.identification.algorithm is empty. Add {} to the certificate's "
      "subject alternative names",
      watched.name, host, absl::StrJoin(context->certificate()->names, ", "), host);
}

void Security::WarnAboutExpiry(WatchedContext& watched) const {
  if (clock_.Mono() < watched.next_expiry_warning) return;
  watched.next_expiry_warning = clock_.Mono() + Millis(kDayMs);
  const std::shared_ptr<const tls::Context> context = watched.source->current();
  const auto warn = [&](const tls::Certificate* certificate, const char* store) {
    if (certificate == nullptr) return;
    const int64_t left_ms = certificate->not_after_ms - clock_.WallMs();
    if (left_ms > kExpiryWarningMs) return;
    LogWarn("listener {}: the certificate {} {} on {}. Replace the {}; the broker reloads it",
            watched.name, certificate->subject, left_ms > 0 ? "expires" : "expired",
            tls::FormatDate(certificate->not_after_ms), store);
  };
  warn(context->certificate() ? &*context->certificate() : nullptr, "key store");
  warn(LastToExpire(context->trusted()), "trust store");
}

void Security::CollectMetrics(MetricSink& sink) const {
  audit_.CollectMetrics(sink);
  sink.Add(kReloadFailures, reload_failures_.value());
  for (const WatchedContext& watched : contexts_) {
    const std::shared_ptr<const tls::Context> context = watched.source->current();
    const auto add = [&](const tls::Certificate& certificate, std::string_view kind) {
      sink.Add(kCertificateExpiry, {{"listener", watched.name}, {"kind", kind}},
               certificate.not_after_ms / 1000);
    };
    if (context->certificate()) add(*context->certificate(), "own");
    if (const tls::Certificate* last = LastToExpire(context->trusted())) add(*last, "trusted");
    if (context->revocations() == nullptr) continue;
    if (const auto expiry = context->revocations()->NextExpiry()) {
      sink.Add(kRevocationListExpiry, {{"listener", watched.name}}, expiry->at_ms / 1000);
    }
  }
}

}  // namespace garam
