#include "cli/garam/records/record_encoder.h"

#include <fmt/format.h>

#include <utility>

#include "cli/garam/hints.h"
#include "client/schemas/framing.h"
#include "common/status.h"

namespace garam::cli {
namespace {

absl::Status EncodingError(schemas::Part part, const absl::Status& error) {
  std::string_view hint = "Give JSON as `garam consume` prints it for this schema or format.";
  if (absl::IsNotFound(error)) {
    hint = "Check the subject or the ID. This command does not register schemas.";
  } else if (absl::IsUnavailable(error) || absl::IsFailedPrecondition(error)) {
    hint = "Check --schema-registry, and the registry's login in the --command-config file.";
  }
  return ErrorWithHint(
      fmt::format("cannot encode the {}: {}", PartName(part), std::string(error.message())), hint);
}

}  // namespace

RecordEncoder::RecordEncoder(SchemaOptions options, Note note)
    : options_(std::move(options)), note_(std::move(note)), codec_(options_.ForCodec()) {}

void RecordEncoder::NoteUnvalidated() {
  if (std::exchange(has_noted_unvalidated_, true)) return;
  note_("Records are not validated against their JSON Schema. Only the JSON's syntax is checked.");
}

absl::StatusOr<std::string> RecordEncoder::EncodePart(schemas::Part part, std::string_view json) {
  const PartOptions& options = options_.of(part);
  if (options.is_primitive()) {
    absl::StatusOr<std::string> bytes = schemas::EncodePrimitive(options.format, json);
    if (!bytes.ok()) return EncodingError(part, bytes.status());
    return bytes;
  }
  absl::StatusOr<schemas::Encoded> encoded = codec_.Encode(options.choice, json);
  if (!encoded.ok()) return EncodingError(part, encoded.status());
  if (!encoded->is_validated) NoteUnvalidated();
  return std::move(encoded->bytes);
}

absl::Status RecordEncoder::Encode(client::Record& record) {
  for (const schemas::Part part : kRecordParts) {
    auto& field = part == schemas::Part::kKey ? record.key : record.value;
    if (!options_.of(part).encodes() || !field) continue;
    std::string& bytes = bytes_[static_cast<size_t>(part)];
    ASSIGN_OR_RETURN(bytes, EncodePart(part, *field));
    field = bytes;
    std::erase_if(record.headers, [part](const client::Header& header) {
      return header.key == schemas::SchemaHeaderOf(part);
    });
  }
  return absl::OkStatus();
}

absl::Status RecordEncoder::Replace(schemas::Part part, const std::string& text,
                                    browse::Contents& contents) {
  using State = schemas::Decoded::State;
  const PartOptions& options = options_.of(part);
  const std::string name = PartName(part);
  std::optional<std::string>& field = part == schemas::Part::kKey ? contents.key : contents.value;
  if (options.names_schema() || options.format != schemas::Format::kAuto ||
      (options.encodes() && !field)) {
    field = text;
    if (options.encodes()) {
      ASSIGN_OR_RETURN(field, EncodePart(part, text));
    }
    std::erase_if(contents.headers, [part](const browse::Header& header) {
      return header.name == schemas::SchemaHeaderOf(part);
    });
    return absl::OkStatus();
  }
  const schemas::Decoded old =
      field ? codec_.Decode(schemas::PayloadOf("", contents, part)) : schemas::Decoded{};
  if (old.state == State::kDecoded) {
    auto corrected = codec_.Correct(schemas::PayloadOf("", contents, part), text);
    if (!corrected.ok()) {
      return ErrorWithHint(
          fmt::format("cannot correct the {}: {}", name, std::string(corrected.status().message())),
          "Edit the JSON that `garam dlq show TOPIC LETTER` prints with the same options.");
    }
    if (!corrected->is_validated) NoteUnvalidated();
    field = std::move(corrected->bytes);
    return absl::OkStatus();
  }
  if (old.state == State::kFailed && options_.is_given) {
    return ErrorWithHint(
        fmt::format("cannot correct the {}, because it cannot be decoded: {}", name, old.reason),
        fmt::format("To replace it, add --{0}-subject or --{0}-schema-id for JSON, or "
                    "--{0}-format bytes for text.",
                    name));
  }
  if (old.state == State::kFailed) {
    note_(
        fmt::format("The old {0} seems to have a schema, but the new {0} is plain text. "
                    "--schema-registry would encode it.",
                    name));
  }
  if (!field && part == schemas::Part::kValue && options_.registry != nullptr) {
    note_(
        "There is no old value with a schema, so the new value is plain text. --value-subject "
        "would encode it.");
  }
  field = text;
  return absl::OkStatus();
}

}  // namespace garam::cli
