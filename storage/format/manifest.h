// For a member that lacks entries which its leader no longer has: the leader's sealed segments, and
// where the log goes on behind them. All of it is committed.
//
// Bytes: a format byte, fields big-endian, CRC-32C of all before it.
//
// Threads: any; values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/types/configuration_rows.h"
#include "common/types/term_rows.h"
#include "storage/format/frame.h"
#include "storage/format/tier_state.h"

namespace garam::storage {

struct ManifestSegment {
  SegmentHeader header;
  SegmentFooter footer;
  int64_t size_bytes = 0;  // With the footer.

  friend bool operator==(const ManifestSegment&, const ManifestSegment&) = default;
};

struct Manifest {
  std::vector<ManifestSegment>
      segments;         // In order, without a gap. None: a snapshot stands for it.
  SegmentHeader next;   // The header of the following segment.
  Offset start_offset;  // The local one.
  std::optional<TierState> tier;
  TermRows terms;  // The terms of the indexes [first index - 1, next.base_index - 1].
  // The newest committed one that its maker knew. Without it the founders are all members still.
  std::optional<ConfigurationRow> configuration;

  LogIndex last_index() const { return next.base_index - 1; }
  friend bool operator==(const Manifest&, const Manifest&) = default;
};

// The manifest of an empty log that begins where the log of `manifest` does.
Manifest WithoutSegments(Manifest manifest);

std::string EncodeManifest(const Manifest& manifest);
// kStorage when the bytes are damaged or do not hang together, kUnsupportedVersion when they are of
// a newer format.
absl::StatusOr<Manifest> DecodeManifest(std::string_view bytes);

}  // namespace garam::storage
