#include "cli/garam/completion_words.h"

#include <algorithm>

#include "absl/strings/str_split.h"
#include "cli/garam/acl_words.h"
#include "cli/kafka/command_table.h"

namespace garam::cli {
namespace {

constexpr std::string_view kPlaceholders[] = {"TOPIC", "GROUP", "BROKER", "USER", "RESOURCE"};

// Returns TOPIC for "TOPIC..." or "[TOPIC...]", and so on. Empty if it cannot be completed.
std::string_view KnownName(std::string_view placeholder) {
  const auto* const known =
      std::find_if(std::begin(kPlaceholders), std::end(kPlaceholders), [&](std::string_view name) {
        return placeholder.substr(placeholder.starts_with('[') ? 1 : 0).starts_with(name);
      });
  return known == std::end(kPlaceholders) ? std::string_view() : *known;
}

// The placeholder of the positional argument at `index`. The last placeholder repeats.
std::string_view PlaceholderAt(std::string_view words, size_t index) {
  while (index-- > 0 && words.contains(' ')) {
    words.remove_prefix(words.find(' ') + 1);
  }
  return words.substr(0, words.find(' '));
}

template <class Row>
void Suggest(std::span<const Row> rows, std::string_view dashes, std::string_view typed,
             std::vector<Suggestion>& to) {
  for (const Row& row : rows) {
    std::string word = std::string(dashes) + std::string(row.name);
    std::string_view summary;
    if constexpr (requires { row.summary; }) summary = row.summary;
    if constexpr (requires { row.help; }) summary = row.help;
    if (word.starts_with(typed)) to.push_back({std::move(word), summary});
  }
}

}  // namespace

Completion CompleteLine(std::span<const CommandGroup> groups, std::vector<std::string> words) {
  Completion completion;
  const std::string typed = words.empty() ? "" : words.back();
  if (!words.empty()) words.pop_back();
  const absl::StatusOr<ParsedArgs> parsed = ParsePartialArgs(groups, words);
  if (!parsed.ok()) return completion;
  completion.parsed = *parsed;
  std::vector<Suggestion>& suggestions = completion.suggestions;
  if (parsed->incomplete_option != nullptr) {
    completion.names = KnownName(parsed->incomplete_option->value);
  } else if (typed.starts_with('-')) {
    if (parsed->action != nullptr) Suggest(parsed->action->options, "--", typed, suggestions);
    Suggest(CommonOptions(), "--", typed, suggestions);
  } else if (parsed->group == nullptr) {
    Suggest(groups, "", typed, suggestions);
    Suggest(Commands(), "", typed, suggestions);
  } else if (parsed->action == nullptr) {
    Suggest(parsed->group->actions, "", typed, suggestions);
  } else {
    const std::string_view placeholder =
        PlaceholderAt(parsed->action->words, parsed->options.words().size());
    completion.names = KnownName(placeholder);
    if (!placeholder.contains("OPERATION")) return completion;
    for (const std::string& word : OperationWords()) {
      if (word.starts_with(typed)) suggestions.push_back({word});
    }
  }
  return completion;
}

}  // namespace garam::cli
