// Computes the shell completions of a partial command line.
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
  std::vector<Suggestion> suggestions;  // Commands and options that start with the last word.
  std::string_view names{};  // A placeholder such as TOPIC, if the caller must fetch such names.
  ParsedArgs parsed;         // The arguments before the last word.
};

// `words` excludes "garam". The last word is the one being typed, and may be empty.
Completion CompleteLine(std::span<const CommandGroup> groups, std::vector<std::string> words);

}  // namespace garam::cli
