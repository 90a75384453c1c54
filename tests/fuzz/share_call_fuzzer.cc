// Any bytes as share calls from another broker, and as their results: whatever decodes must encode
// to bytes that decode and encode to the same bytes.
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/share/cluster/share_call_codec.h"
#include "proto/share.pb.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/require.h"

namespace garam::fuzz {
namespace {

// An empty call of two bytes becomes a protocol buffer and a struct, in a vector that grows.
constexpr size_t kFactor = 256;

template <class Message, class Decode, class Encode>
void CheckRoundTrip(std::string_view bytes, Decode decode, Encode encode) {
  const AllocationLimit limit(bytes.size(), kFactor, FixedBytesOf<Message>(bytes));
  const auto decoded = decode(bytes);
  if (!decoded.ok()) return;
  const std::string encoded = encode(*decoded);
  const auto again = decode(encoded);
  Require(again.ok(), "an encoded message does not decode:", again.status().ToString());
  Require(encode(*again) == encoded, "a message changed in a round trip");
}

}  // namespace
}  // namespace garam::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using garam::fuzz::CheckRoundTrip;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  CheckRoundTrip<garam::share_calls::Request>(bytes, garam::DecodeShareCalls,
                                              garam::EncodeShareCalls);
  CheckRoundTrip<garam::share_calls::Response>(bytes, garam::DecodeShareResults,
                                               garam::EncodeShareResults);
  return 0;
}
