#include "storage/testing/fake_object_store.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace garam::storage {

void FakeObjectStore::Bucket::ApplyLateWrites() {
  for (const std::function<void()>& write : std::exchange(late_writes, {})) write();
}

// `write` is null for a read.
absl::Status FakeObjectStore::Apply(Call call, const std::string& key,
                                    std::function<void()> write) {
  if (is_cancelled_) return StoreError("the request was cancelled");
  ++bucket_.calls[call];
  const Fault fault = bucket_.fault ? bucket_.fault(call, key) : Fault::kNone;
  if (write && fault == Fault::kDelayEffect) {
    bucket_.late_writes.push_back(std::move(write));
  } else if (write && fault != Fault::kFail) {
    write();
  }
  return fault == Fault::kNone ? absl::OkStatus() : StoreError("the fake store has failed");
}

absl::Status FakeObjectStore::Put(const std::string& key, ObjectBody& body) {
  std::string bytes;
  for (size_t i = 0; i < body.piece_count(); ++i) {
    ASSIGN_OR_RETURN(const Bytes piece, body.Piece(i));
    bytes += piece.view();
  }
  GARAM_CHECK(std::ssize(bytes) == body.size(), "{}", key);
  return Apply(Call::kPut, key, [&objects = bucket_.objects, key, bytes] { objects[key] = bytes; });
}

absl::StatusOr<Bytes> FakeObjectStore::Get(const std::string& key, int64_t position, size_t size) {
  RETURN_IF_ERROR(Apply(Call::kGet, key, nullptr));
  const auto found = bucket_.objects.find(key);
  if (found == bucket_.objects.end()) return NoSuchObject(key + " does not exist");
  const auto from = static_cast<size_t>(position);
  if (from + size > found->second.size()) return StoreError(key + " is too short");
  return Bytes::Copy(std::string_view(found->second).substr(from, size));
}

absl::StatusOr<ObjectPage> FakeObjectStore::List(const std::string& prefix,
                                                 const std::string& after, size_t keys_max) {
  RETURN_IF_ERROR(Apply(Call::kList, prefix, nullptr));
  ObjectPage page;
  const auto& objects = bucket_.objects;
  for (auto at = after < prefix ? objects.lower_bound(prefix) : objects.upper_bound(after);
       at != objects.end() && at->first.starts_with(prefix) && !page.has_more; ++at) {
    page.has_more = page.objects.size() == std::min(keys_max, kPageKeysMax);
    if (!page.has_more) page.objects.push_back({at->first, std::ssize(at->second)});
  }
  return page;
}

absl::Status FakeObjectStore::Delete(const std::string& key) {
  return Apply(Call::kDelete, key, [&objects = bucket_.objects, key] { objects.erase(key); });
}

}  // namespace garam::storage
