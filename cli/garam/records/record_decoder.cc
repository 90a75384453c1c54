#include "cli/garam/records/record_decoder.h"

#include <fmt/format.h>

#include <utility>

namespace garam::cli {
namespace {

constexpr int64_t kPrintedReasonsMax = 10;

}  // namespace

RecordDecoder::RecordDecoder(Session& session, SchemaOptions options)
    : session_(session),
      options_(std::move(options)),
      shows_ids_(session.terminal().columns > 0 && !session.wants_json()),
      codec_(options_.ForCodec()) {}

schemas::DecodedRecord RecordDecoder::Decode(const client::Record& record) {
  if (!options_.is_given && !shows_ids_) return {};
  schemas::DecodedRecord decoded = codec_.DecodeRecord(
      record, {options_.of(schemas::Part::kKey).format, options_.of(schemas::Part::kValue).format});
  if (!options_.is_given) {
    if (!decoded.key.has_schema_id()) decoded.key = {};
    if (!decoded.value.has_schema_id()) decoded.value = {};
    return decoded;
  }
  if (!decoded.has_failed() || ++undecoded_ > kPrintedReasonsMax) return decoded;
  for (const schemas::Part part : kRecordParts) {
    const std::string& reason = (part == schemas::Part::kKey ? decoded.key : decoded.value).reason;
    if (reason.empty()) continue;
    session_.EndProgress();
    session_.PrintNote(fmt::format("The {} at {}-{} offset {} cannot be decoded: {}",
                                   PartName(part), record.topic, record.partition, record.offset,
                                   reason));
  }
  if (undecoded_ == kPrintedReasonsMax) session_.PrintNote("Further reasons are not printed.");
  return decoded;
}

std::string_view RecordDecoder::TextOf(const std::optional<std::string_view>& bytes,
                                       const schemas::Decoded& decoded,
                                       std::string& storage) const {
  if (!bytes) return "null";
  if (decoded.state == schemas::Decoded::State::kDecoded) return decoded.json;
  if (!shows_ids_ || !decoded.has_schema_id()) return *bytes;
  storage = decoded.schema_id ? fmt::format("[schema ID {}] {}", *decoded.schema_id, *bytes)
                              : fmt::format("[schema GUID {}] {}", decoded.schema_guid, *bytes);
  return storage;
}

int RecordDecoder::Finish() {
  if (undecoded_ == 0) return 0;
  session_.PrintNote(fmt::format(
      "{} could not be decoded, and stayed as bytes. For a key or a value that has no schema, "
      "choose --key-format or --value-format.",
      Counted(undecoded_, "record")));
  return 1;
}

}  // namespace garam::cli
