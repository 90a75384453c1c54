// All stores share this: the prefix, the checks of keys, the rate limits, the cancellation and the
// form of errors. A subclass only moves bytes.
//
// Threads and errors: as in ObjectStore.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/mutex.h"
#include "security/http/cancellation.h"
#include "storage/remote/object_store.h"
#include "storage/stores/store_settings.h"

namespace garam::storage {

// Spaces the transfers of all threads so that together they keep a rate.
class TransferPace {
 public:
  explicit TransferPace(int64_t bytes_per_second)
      : first_rate_(bytes_per_second), bytes_per_second_(bytes_per_second) {}

  // Without a rate, the constructor's applies again. A change discards all reservations.
  void SetRate(std::optional<int64_t> bytes_per_second);
  // Returns the time at which a transfer of `bytes` may begin.
  MonoTime Reserve(size_t bytes, MonoTime now);
  // Blocks until a transfer of `bytes` may begin.
  absl::Status Await(size_t bytes, const http_client::Cancellation& cancellation);
  // An upload waits after this many bytes, so that its connection is never silent for long.
  size_t slice_bytes() const;

 private:
  const int64_t first_rate_;
  std::atomic<int64_t> bytes_per_second_;
  Mutex mutex_;
  MonoTime free_at_ ABSL_GUARDED_BY(mutex_) = MonoTime::min();
};

// The contents of one Put.
class Upload {
 public:
  using Sink = std::function<absl::Status(std::string_view bytes)>;

  Upload(ObjectBody& body, TransferPace& pace, const http_client::Cancellation& cancellation)
      : body_(body), pace_(pace), cancellation_(cancellation) {}

  int64_t size() const { return body_.size(); }
  // These pass exactly size() bytes to the sink, or fail. Only Send keeps the rate.
  absl::Status Scan(const Sink& sink);
  absl::Status Send(const Sink& sink);
  // The error of ObjectBody::Piece, if it has failed.
  const absl::Status& body_status() const { return body_status_; }

 private:
  ObjectBody& body_;
  TransferPace& pace_;
  const http_client::Cancellation& cancellation_;
  absl::Status body_status_;
};

class BasicStore : public ObjectStore {
 public:
  std::string name() const final;
  absl::Status Put(const std::string& key, ObjectBody& body) final;
  absl::StatusOr<Bytes> Get(const std::string& key, int64_t position, size_t size) final;
  absl::StatusOr<Bytes> GetUnpaced(const std::string& key, int64_t position, size_t size) final;
  absl::StatusOr<ObjectPage> List(const std::string& prefix, const std::string& after,
                                  size_t keys_max) final;
  absl::Status Delete(const std::string& key) final;
  void SetRates(const TransferRates& rates) final;
  void Cancel() final { cancellation_.Cancel(); }

 protected:
  // `location` is the name without the prefix.
  BasicStore(std::string location, const StoreSettings& settings);

  const http_client::Cancellation& cancellation() const { return cancellation_; }

 private:
  // Their keys include the store's prefix. An error may have any code, and its message is only the
  // cause. Read returns NoSuchObject for a missing key. `after` may be empty.
  virtual absl::Status Write(const std::string& key, Upload& upload) = 0;
  virtual absl::StatusOr<Bytes> Read(const std::string& key, int64_t position, size_t size) = 0;
  virtual absl::StatusOr<ObjectPage> ListKeys(const std::string& prefix, const std::string& after,
                                              size_t keys_max) = 0;
  virtual absl::Status Remove(const std::string& key) = 0;

  absl::Status CheckCall(std::string_view key) const;
  absl::Status Explain(std::string_view verb, std::string_view key,
                       const absl::Status& status) const;

  const std::string location_;
  const std::string prefix_;
  TransferPace put_pace_;
  TransferPace get_pace_;
  http_client::Cancellation cancellation_;
};

// The cause of a Get beyond the object's end.
absl::Status ObjectEndsEarly();

}  // namespace garam::storage
