// The keys, certificates and options with which TLS sessions begin.
//
// Threads: any. Open, Reload and Replace read files, so do not call them on an event loop.
// Errors:  kInvalidConfig. After an error, the previous context stays in force.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "security/tls/certificate.h"
#include "security/tls/key_material.h"
#include "security/tls/settings.h"

struct ssl_ctx_st;

namespace garam::tls {

class RevocationFile;

enum class Role { kServer, kClient };

// Immutable. A session keeps its context alive.
class Context {
 public:
  // Use ContextSource, which also checks the certificate's dates.
  // The result shares the revocation file of `previous`, if the settings name the same one.
  static absl::StatusOr<std::shared_ptr<const Context>> Make(Role role, const Settings& settings,
                                                             const StoreFiles& files,
                                                             const Context* previous = nullptr);

  Role role() const { return role_; }
  // Empty for a client without a key store.
  const std::optional<Certificate>& certificate() const { return certificate_; }
  // Empty if the system's certificate authorities are trusted.
  const std::vector<Certificate>& trusted() const { return trusted_; }
  // For libraries that make their own connections.
  const KeyMaterial& material() const { return material_; }
  // Null without garam.ssl.crl.location. Its Reload also affects the sessions that are open.
  RevocationFile* revocations() const { return revocations_.get(); }
  // Whether other programs that use OpenSSL reject certificate() for having its authority's
  // subject.
  bool is_mistaken_for_self_signed() const { return is_mistaken_for_self_signed_; }

 private:
  friend class Session;

  Role role_ = Role::kServer;
  bool verify_host_name_ = true;
  bool is_mistaken_for_self_signed_ = false;
  std::shared_ptr<RevocationFile> revocations_;
  std::shared_ptr<ssl_ctx_st> native_;
  std::optional<Certificate> certificate_;
  std::vector<Certificate> trusted_;
  KeyMaterial material_;
};

// Whether a new certificate is compared with the current one.
enum class Successor { kChecked, kAny };

// Holds the current context of a listener or a client.
//
// A certificate must be valid when it is loaded. Unless the settings allow changes, a new
// certificate must keep the subject and the alternative names of the current one.
class ContextSource {
 public:
  // `clock` outlives the result. Null stands for the system's clock.
  static absl::StatusOr<std::shared_ptr<ContextSource>> Open(Role role, Settings settings,
                                                             const Clock* clock = nullptr);

  // Never waits for a file, so an event loop may call it.
  std::shared_ptr<const Context> current() const;
  // Returns whether the stores had changed. Invalid content is reported once, not at every call.
  // A certificate that is not yet valid is loaded by the first call after its start date.
  absl::StatusOr<bool> Reload();
  // For settings that were altered at run time.
  absl::Status Replace(Settings settings, Successor successor = Successor::kChecked);

 private:
  ContextSource(Role role, const Clock* clock) : role_(role), clock_(clock) {}

  int64_t WallMs() const;
  absl::Status Install(std::shared_ptr<const Context> context, const Settings& settings,
                       Successor successor) ABSL_EXCLUSIVE_LOCKS_REQUIRED(load_mutex_);

  const Role role_;
  const Clock* const clock_;

  Mutex load_mutex_;  // It is held while files are read.
  Settings settings_ ABSL_GUARDED_BY(load_mutex_);
  StoreFiles loaded_ ABSL_GUARDED_BY(load_mutex_);
  // The content, or the read error, that Reload has reported as invalid.
  std::optional<absl::StatusOr<StoreFiles>> rejected_ ABSL_GUARDED_BY(load_mutex_);
  // Set if `rejected_` becomes valid later.
  std::optional<int64_t> retry_at_ms_ ABSL_GUARDED_BY(load_mutex_);

  mutable Mutex current_mutex_;
  std::shared_ptr<const Context> current_ ABSL_GUARDED_BY(current_mutex_);
};

}  // namespace garam::tls
