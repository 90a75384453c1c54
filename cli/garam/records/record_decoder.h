// Decodes the records that a command shows, and reports those that it cannot decode. Unless the
// options ask for decoding, it only finds the schema IDs for a terminal.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/garam/records/schema_options.h"
#include "cli/garam/session.h"
#include "client/core/record.h"
#include "client/schemas/record_codec.h"

namespace garam::cli {

class RecordDecoder {
 public:
  // `session` outlives the decoder.
  RecordDecoder(Session& session, SchemaOptions options);

  // Prints the reasons for the first few records that cannot be decoded.
  schemas::DecodedRecord Decode(const client::Record& record);

  // A key or a value as text that still has to be escaped. It may refer to `decoded` or `storage`.
  std::string_view TextOf(const std::optional<std::string_view>& bytes,
                          const schemas::Decoded& decoded, std::string& storage) const;

  // Prints how many records could not be decoded, if any. Returns the exit code.
  int Finish();

 private:
  Session& session_;
  const SchemaOptions options_;
  const bool shows_ids_;
  schemas::RecordCodec codec_;
  int64_t undecoded_ = 0;
};

}  // namespace garam::cli
