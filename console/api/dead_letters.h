// The handlers of /dead-letters that dead_letters.cc does not define itself.
//
// Threads, errors: see route.h.
#pragma once

#include <boost/json/array.hpp>
#include <string_view>
#include <vector>

#include "client/browse/reader.h"
#include "client/dead_letters/letters.h"
#include "console/api/route.h"

namespace garam::console {

// The topic in the request's path.
absl::StatusOr<browse::Topic> DeadLetterTopicOf(const Call& call);

// The letters that the member `name` lists as PARTITION:OFFSET.
absl::StatusOr<std::vector<dead_letters::LetterId>> LetterIdsOf(const Input& input,
                                                                std::string_view name);

boost::json::array UnavailableLettersJson(const dead_letters::Extent& extent);

Result PreviewDeadLetters(const Call& call);
Result SendDeadLetters(const Call& call);

}  // namespace garam::console
