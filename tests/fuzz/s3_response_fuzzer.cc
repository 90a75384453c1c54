// The bodies that an S3 server sends: listings and errors.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/stores/s3_responses.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/require.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace garam;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const fuzz::AllocationLimit limit(size, 30, 64 << 10);
  if (const auto listing = storage::ParseS3Listing(text, "p/", "p/a"); listing.ok()) {
    std::string previous = "p/a";
    for (const storage::ObjectInfo& object : listing->objects) {
      fuzz::Require(object.key > previous && object.key.starts_with("p/") && object.size >= 0,
                    "a listing has a key that was not requested");
      previous = object.key;
    }
  }
  const std::string message(
      storage::AwsFailure({.status = 403, .body = Bytes::Copy(text)}, {.secret = "hunter2"})
          .message());
  fuzz::Require(message.size() < 2000 && message.find_first_of("\r\n\x1b") == std::string::npos &&
                    !message.contains("hunter2"),
                "a server's text is not safe for the log:", message);
  return 0;
}
