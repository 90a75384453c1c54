#include "storage/stores/basic_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/escape.h"

namespace garam::storage {

void TransferPace::SetRate(std::optional<int64_t> bytes_per_second) {
  const int64_t rate = bytes_per_second.value_or(first_rate_);
  const MutexLock lock(mutex_);
  if (bytes_per_second_.exchange(rate) != rate) free_at_ = MonoTime::min();
}

MonoTime TransferPace::Reserve(size_t bytes, MonoTime now) {
  // A thread that wakes late may catch up by this much.
  constexpr Duration kCredit = Millis(100);
  const MutexLock lock(mutex_);
  const std::chrono::duration<double> cost(static_cast<double>(bytes) /
                                           static_cast<double>(bytes_per_second_));
  const MonoTime begin = std::max(free_at_, now - kCredit);
  const auto bounded = std::min<std::chrono::duration<double>>(cost, kForever);
  free_at_ = std::min(begin + std::chrono::duration_cast<Duration>(bounded), now + kForever);
  return begin;
}

absl::Status TransferPace::Await(size_t bytes, const http_client::Cancellation& cancellation) {
  constexpr Duration kRateCheckInterval = Millis(200);
  int64_t reserved_at_rate = 0;
  MonoTime begin;
  while (true) {
    const MonoTime now = SystemClock().Mono();
    const int64_t rate = bytes_per_second_;
    if (std::exchange(reserved_at_rate, rate) != rate) begin = Reserve(bytes, now);
    if (begin <= now + kRateCheckInterval) return cancellation.SleepUntil(begin);
    RETURN_IF_ERROR(cancellation.SleepUntil(now + kRateCheckInterval));
  }
}

size_t TransferPace::slice_bytes() const {
  constexpr int64_t kSlicesPerSecond = 16;
  return static_cast<size_t>(std::clamp<int64_t>(bytes_per_second_ / kSlicesPerSecond, 1, 1 << 20));
}

absl::Status Upload::Scan(const Sink& sink) {
  int64_t left = body_.size();
  for (size_t index = 0; index < body_.piece_count(); ++index) {
    RETURN_IF_ERROR(cancellation_.Check());
    const absl::StatusOr<Bytes> piece = body_.Piece(index);
    if (!piece.ok()) return body_status_ = piece.status();
    left -= static_cast<int64_t>(piece->size());
    if (left < 0) break;
    RETURN_IF_ERROR(sink(piece->view()));
  }
  return left == 0 ? absl::OkStatus() : StoreError("the contents do not have the stated size");
}

absl::Status Upload::Send(const Sink& sink) {
  return Scan([&](std::string_view bytes) {
    while (!bytes.empty()) {
      const std::string_view slice = bytes.substr(0, pace_.slice_bytes());
      RETURN_IF_ERROR(pace_.Await(slice.size(), cancellation_));
      RETURN_IF_ERROR(sink(slice));
      bytes.remove_prefix(slice.size());
    }
    return absl::OkStatus();
  });
}

BasicStore::BasicStore(std::string location, const StoreSettings& settings)
    : location_(std::move(location)),
      prefix_(settings.prefix),
      put_pace_(settings.put_bytes_per_second),
      get_pace_(settings.get_bytes_per_second) {}

std::string BasicStore::name() const {
  if (prefix_.empty()) return location_;
  return fmt::format("{}/{}", location_, prefix_.substr(0, prefix_.size() - 1));
}

absl::Status BasicStore::CheckCall(std::string_view key) const {
  return IsValidObjectKey(key) ? cancellation_.Check() : StoreError("the key is not valid");
}

absl::Status BasicStore::Explain(std::string_view verb, std::string_view key,
                                 const absl::Status& status) const {
  if (status.ok()) return status;
  const std::string message = EscapeControls(
      fmt::format("cannot {} {}/{}: {}", verb, name(), key, std::string(status.message())));
  // A failed lookup of the host has the code kNotFound too.
  const bool is_missing = absl::IsNotFound(status) && ErrcOf(status) == Errc::kStorage;
  return is_missing ? NoSuchObject(message) : StoreError(message);
}

absl::Status BasicStore::Put(const std::string& key, ObjectBody& body) {
  Upload upload(body, put_pace_, cancellation_);
  absl::Status status = CheckCall(key);
  if (status.ok()) status = Write(prefix_ + key, upload);
  RETURN_IF_ERROR(upload.body_status());
  return Explain("write", key, status);
}

// It waits for the rate before its request, so it holds no connection meanwhile.
absl::StatusOr<Bytes> BasicStore::Get(const std::string& key, int64_t position, size_t size) {
  RETURN_IF_ERROR(Explain("read", key, get_pace_.Await(size, cancellation_)));
  return GetUnpaced(key, position, size);
}

absl::StatusOr<Bytes> BasicStore::GetUnpaced(const std::string& key, int64_t position,
                                             size_t size) {
  absl::Status status = CheckCall(key);
  if (position < 0 || size == 0 || size > static_cast<size_t>(INT64_MAX - position)) {
    status = StoreError("the range is not valid");
  }
  if (!status.ok()) return Explain("read", key, status);
  absl::StatusOr<Bytes> bytes = Read(prefix_ + key, position, size);
  return bytes.ok() ? bytes : Explain("read", key, bytes.status());
}

absl::StatusOr<ObjectPage> BasicStore::List(const std::string& prefix, const std::string& after,
                                            size_t keys_max) {
  // A prefix is valid if a valid key can begin with it.
  RETURN_IF_ERROR(Explain("list", prefix, CheckCall(prefix + "a")));
  // No key can qualify, and SeaweedFS would respond with keys that lack the prefix.
  if (after > prefix && !after.starts_with(prefix)) return ObjectPage{};
  absl::StatusOr<ObjectPage> page =
      ListKeys(prefix_ + prefix, after < prefix || after.empty() ? "" : prefix_ + after,
               std::clamp<size_t>(keys_max, 1, kPageKeysMax));
  if (!page.ok()) return Explain("list", prefix, page.status());
  for (ObjectInfo& object : page->objects) object.key.erase(0, prefix_.size());
  return page;
}

absl::Status BasicStore::Delete(const std::string& key) {
  const absl::Status status = CheckCall(key);
  return Explain("delete", key, status.ok() ? Remove(prefix_ + key) : status);
}

void BasicStore::SetRates(const TransferRates& rates) {
  put_pace_.SetRate(rates.put);
  get_pace_.SetRate(rates.get);
}

absl::Status ObjectEndsEarly() { return StoreError("the object is shorter than expected"); }

}  // namespace garam::storage
