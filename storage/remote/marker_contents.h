// The contents of a start marker (docs/disk-format.md#objects). With these leader epochs, a restore
// tells the objects of the log from those that an unclean election has left.
//
// Threads: any; pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/types/term_rows.h"

namespace garam::storage {

std::string EncodeMarkerContents(const TermRows& epochs);
// Nothing if `bytes` are damaged. The rows have no indexes.
std::optional<TermRows> DecodeMarkerContents(std::string_view bytes);

}  // namespace garam::storage
