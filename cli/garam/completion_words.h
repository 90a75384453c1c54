// What may come next on an unfinished command line.
//
// Threads: any.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/garam/action.h"
#include "cli/garam/arguments.h"

namespace garam::cli {

struct Suggestion {
  std::string word;
  std::string_view summary{};
};

struct Completion {
  std::vector<Suggestion> suggestions;  // Commands and options that begin as the last word does.
  std::string_view names{};             // Or names of the cluster: TOPIC, GROUP or BROKER.
  Line line;                            // What stands before the last word.
};

// `words` are those behind "garam"; the last one is being typed, and may be empty.
Completion CompleteLine(std::span<const Area> areas, std::vector<std::string> words);

}  // namespace garam::cli
