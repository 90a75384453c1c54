#include "broker/peers/wire/stream_codec.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/peers/wire/frame_codec.h"
#include "common/byte_codec.h"
#include "common/crc32c.h"
#include "common/endian.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr uint16_t kMagic = 0x4752;
constexpr size_t kProtocolAt = 2;
constexpr size_t kHeadBytesAt = 4;
constexpr size_t kEntryBytesAt = 8;
constexpr size_t kCrcAt = 12;
// Whoever speaks first does not know what the other one understands.
constexpr uint16_t kHelloProtocol = 1;

absl::Status CorruptFrame(std::string_view what) { return MakeError(Errc::kCorruptRecord, what); }

}  // namespace

size_t OpenFrame(FrameKind kind, uint16_t protocol, std::string& out) {
  const size_t at = out.size();
  ByteWriter writer(out);
  writer.Put(kMagic);
  writer.Put(static_cast<uint8_t>(protocol));
  writer.Put(static_cast<uint8_t>(kind));
  out.append(kFrameHeaderBytes - kHeadBytesAt, '\0');
  return at;
}

void CloseFrame(size_t at, size_t entry_bytes, std::string& out) {
  const size_t head_bytes = out.size() - at - kFrameHeaderBytes;
  char* const header = out.data() + at;
  StoreBigEndian(header + kHeadBytesAt, static_cast<uint32_t>(head_bytes));
  StoreBigEndian(header + kEntryBytesAt, static_cast<uint32_t>(entry_bytes));
  const uint32_t crc = Crc32c({header + kFrameHeaderBytes, head_bytes}, Crc32c({header, kCrcAt}));
  StoreBigEndian(header + kCrcAt, crc);
}

bool BeginsFrame(std::string_view bytes) {
  return bytes.size() >= sizeof(kMagic) && LoadBigEndian<uint16_t>(bytes.data()) == kMagic;
}

uint16_t ProtocolOf(std::string_view frame) { return static_cast<uint8_t>(frame[kProtocolAt]); }

absl::StatusOr<std::string_view> CheckedHead(std::string_view frame, FrameKind kind) {
  ASSIGN_OR_RETURN(const FrameHeader header, ParseFrameHeader(frame, frame.size()));
  if (header.kind != kind || header.frame_bytes() != frame.size()) {
    return CorruptFrame("a frame of an unexpected kind or size");
  }
  const std::string_view head = frame.substr(kFrameHeaderBytes, header.head_bytes);
  if (Crc32c(head, Crc32c(frame.substr(0, kCrcAt))) != LoadBigEndian<uint32_t>(&frame[kCrcAt])) {
    return CorruptFrame("the checksum of a frame header does not match");
  }
  return head;
}

absl::StatusOr<FrameHeader> ParseFrameHeader(std::string_view bytes, size_t frame_bytes_max) {
  ByteReader reader(bytes);
  const auto magic = reader.Get<uint16_t>();
  const uint16_t protocol = reader.Get<uint8_t>();
  FrameHeader header;
  header.kind = static_cast<FrameKind>(reader.Get<uint8_t>());
  header.head_bytes = reader.Get<uint32_t>();
  header.entry_bytes = reader.Get<uint32_t>();
  reader.Get<uint32_t>();
  if (!reader.ok() || magic != kMagic) return CorruptFrame("not a frame of a Garam broker");
  const ProtocolRange ours;
  if (protocol < ours.min || protocol > ours.max) {
    return MakeError(Errc::kUnsupportedVersion,
                     absl::StrCat("a frame of peer protocol version ", protocol,
                                  ", but this broker supports ", ours.min, " to ", ours.max));
  }
  if (header.kind < FrameKind::kHello || header.kind > FrameKind::kShare) {
    return CorruptFrame("a frame of an unknown kind");
  }
  if (header.frame_bytes() > frame_bytes_max) {
    return CorruptFrame(
        absl::StrCat("a frame of ", header.frame_bytes(), " bytes, limit ", frame_bytes_max));
  }
  return header;
}

FrameKind FrameKindOf(std::string_view frame) { return static_cast<FrameKind>(frame[3]); }

void EncodeHello(const StreamHello& hello, std::string& out) {
  const size_t at = OpenFrame(FrameKind::kHello, kHelloProtocol, out);
  ByteWriter writer(out);
  writer.Put(hello.protocol.min);
  writer.Put(hello.protocol.max);
  writer.Put(hello.self.node.value());
  writer.Put(hello.self.incarnation.value());
  writer.Put(hello.self.start_id.value());
  writer.PutText(hello.self.cluster_id);
  writer.Put(hello.to.value());
  writer.Put(hello.shard);
  writer.PutText(hello.refusal);
  if (hello.self.formation_id != 0) writer.Put(hello.self.formation_id);
  CloseFrame(at, 0, out);
}

absl::StatusOr<StreamHello> DecodeHello(std::string_view frame) {
  ASSIGN_OR_RETURN(const std::string_view head, CheckedHead(frame, FrameKind::kHello));
  ByteReader reader(head);
  StreamHello hello;
  hello.protocol.min = reader.Get<uint16_t>();
  hello.protocol.max = reader.Get<uint16_t>();
  hello.self.node = NodeId(reader.Get<int32_t>());
  hello.self.incarnation = Incarnation(reader.Get<uint64_t>());
  hello.self.start_id = StartId(reader.Get<uint64_t>());
  hello.self.cluster_id = std::string(reader.GetText());
  hello.to = NodeId(reader.Get<int32_t>());
  hello.shard = reader.Get<uint32_t>();
  hello.refusal = std::string(reader.GetText());
  if (reader.left() >= sizeof(uint64_t)) hello.self.formation_id = reader.Get<uint64_t>();
  // A later protocol may say more after this; what it must not do is say less.
  if (!reader.ok()) return CorruptFrame("a truncated handshake");
  return hello;
}

void EncodeShareMessage(const ShareMessage& message, uint16_t protocol, std::string& out) {
  const size_t at = OpenFrame(FrameKind::kShare, protocol, out);
  ByteWriter writer(out);
  writer.Put(static_cast<uint8_t>(message.is_response));
  writer.Put(message.shard);
  writer.Put(message.number);
  out.append(message.body);
  CloseFrame(at, 0, out);
}

absl::StatusOr<ShareMessage> DecodeShareMessage(std::string_view frame) {
  ASSIGN_OR_RETURN(const std::string_view head, CheckedHead(frame, FrameKind::kShare));
  ByteReader reader(head);
  ShareMessage message;
  message.is_response = reader.Get<uint8_t>() != 0;
  message.shard = reader.Get<uint32_t>();
  message.number = reader.Get<uint64_t>();
  if (!reader.ok()) return CorruptFrame("a truncated message of share groups");
  message.body = reader.GetBytes(reader.left());
  return message;
}

}  // namespace garam
