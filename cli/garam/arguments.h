// Reads a command line of Garam's own commands: `topic create orders -p 3 --brokers b:9092`.
//
// Errors say what to do (cli/garam/advice.h). Threads: any.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/action.h"

namespace garam::cli {

struct Line {
  const Area* area = nullptr;      // Null where none is named.
  const Action* action = nullptr;  // Null where the area has several and none is named.
  const Option* open = nullptr;    // The words end before its value.
  Options options;                 // Its words() are those behind the action.
};

// What a line says so far; words may be missing, for completion.
absl::StatusOr<Line> ReadLine(std::span<const Area> areas,
                              const std::vector<std::string>& arguments);

// Options may stand anywhere. Nothing else is looked at once --help is there.
absl::StatusOr<Line> ParseLine(std::span<const Area> areas,
                               const std::vector<std::string>& arguments);

// The option of that name, of the action or of all, null where there is none.
const Option* FindOption(const Action* action, std::string_view name);

// The one of `names` that somebody who typed `word` may have meant; empty where none is near.
std::string_view Nearest(std::string_view word, std::span<const std::string_view> names);

}  // namespace garam::cli
