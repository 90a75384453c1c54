// Encodes and decodes the keys and values of coordinator records in Kafka's format: an int16 (the
// record type for a key, the version for a value), followed by a message from the schemas.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "common/bytes.h"
#include "common/check.h"
#include "common/status.h"
#include "proto/kafka/reader.h"
#include "proto/kafka/writer.h"

namespace garam::kafka {

template <class Message>
Bytes EncodeRecordPart(int16_t number, const Message& message, int16_t version) {
  Writer writer;
  writer.Int<int16_t>(number);
  // Only a string over 32767 bytes could fail to encode, and the reader rejects such requests.
  const absl::Status status = message.Encode(writer, version);
  GARAM_CHECK(status.ok(), "{}", status.ToString());
  return writer.FinishContiguous();
}

inline absl::Status CorruptRecord(std::string_view what, const absl::Status& why) {
  return MakeError(Errc::kCorruptRecord,
                   absl::StrCat(std::string(what), ": ", std::string(why.message())));
}

// Decodes the part of a key that follows the record type. Fails with kCorruptRecord.
template <class Key>
absl::StatusOr<Key> DecodeRecordKey(Reader& reader) {
  absl::StatusOr<Key> key = Key::Decode(reader, 0);
  if (!key.ok()) return CorruptRecord(Key::kName, key.status());
  return key;
}

// Fails with kCorruptRecord or kUnsupportedVersion.
template <class Message>
absl::StatusOr<Message> DecodeRecordValue(const Bytes& value) {
  Reader reader(value);
  const auto version = reader.Int<int16_t>("version");
  if (version < Message::kMinVersion || version > Message::kMaxVersion) {
    return MakeError(Errc::kUnsupportedVersion,
                     absl::StrCat(std::string(Message::kName), " version ", version,
                                  " is not supported by this broker: upgrade the broker"));
  }
  absl::StatusOr<Message> message = Message::Decode(reader, version);
  if (!message.ok()) return CorruptRecord(Message::kName, message.status());
  return message;
}

}  // namespace garam::kafka
