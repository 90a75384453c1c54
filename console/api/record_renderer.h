// Renders the records of one request as JSON, with the schema Decoded of openapi/records.json.
//
// Threads: one.
// Errors:  as Input's. A record that cannot be decoded is no error.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "client/browse/filter.h"
#include "client/browse/record.h"
#include "client/schemas/record_codec.h"
#include "console/api/route.h"

namespace garam::console {

// The member `name` of `input`. The default is auto.
absl::StatusOr<schemas::Format> FormatIn(const Input& input, std::string_view name);
// The members key_format and value_format.
absl::StatusOr<schemas::RecordFormats> FormatsIn(const Input& input);

// Adds the members decoded_key and decoded_value, with at most `bytes_max` of JSON each.
void AddDecodedJson(schemas::DecodedRecord decoded, size_t bytes_max, boost::json::object& json);

class RecordRenderer {
 public:
  RecordRenderer(const Call& call, std::string topic, schemas::RecordFormats formats = {});

  // A part that `parts` leaves out is kPlain.
  schemas::DecodedRecord Decode(const browse::Contents& contents, const browse::Parts& parts = {});
  // Adds the parts that Decode has left out for `parts`.
  schemas::DecodedRecord DecodeRest(const browse::Contents& contents, const browse::Parts& parts,
                                    schemas::DecodedRecord decoded);

  // RecordJson with the members of AddDecodedJson.
  boost::json::object Json(const browse::Record& record, size_t bytes_max);

  // Whether the request will run again (RegistryAccess), so that further work is wasted.
  bool is_abandoned() const { return call_.registry.is_wanted(); }
  // Whether a later request may decode a record that this one could not.
  bool awaits_schemas() const { return awaits_schemas_; }
  // The monotonic time, without the waits for the registry. The codec bounds those.
  client::Time WorkingTime() const { return call_.network.Now() - codec_.waited(); }

 private:
  const Call& call_;
  const std::string topic_;
  const schemas::RecordFormats formats_;
  schemas::RecordCodec codec_;
  bool awaits_schemas_ = false;
};

}  // namespace garam::console
