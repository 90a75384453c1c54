#include "cli/garam/arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "cli/client/numbers.h"
#include "cli/commands.h"
#include "cli/garam/advice.h"
#include "common/edit_distance.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

std::string HelpOf(const Line& line) {
  std::string words = "garam";
  if (line.area != nullptr) words += fmt::format(" {}", line.area->name);
  if (line.action != nullptr && !line.action->name.empty()) {
    words += fmt::format(" {}", line.action->name);
  }
  return fmt::format("`{} --help` shows what there is.", words);
}

absl::Status Unknown(std::string_view what, std::string_view word,
                     std::span<const std::string_view> names, const Line& line) {
  const std::string_view meant = Nearest(word, names);
  return Refuse(fmt::format("there is no {} '{}'", what, word),
                meant.empty() ? HelpOf(line) : fmt::format("Did you mean '{}'?", meant));
}

template <class Row>
std::vector<std::string_view> NamesOf(std::span<const Row> rows) {
  std::vector<std::string_view> names;
  for (const Row& row : rows) names.push_back(row.name);
  return names;
}

template <class Row>
const Row* Find(std::span<const Row> rows, std::string_view name) {
  const auto found =
      std::find_if(rows.begin(), rows.end(), [&](const Row& row) { return row.name == name; });
  return found == rows.end() ? nullptr : &*found;
}

const Option* FindLetter(const Action* action, char letter) {
  const std::span<const Option> own =
      action == nullptr ? std::span<const Option>() : action->options;
  for (const std::span<const Option> options : {own, CommonOptions()}) {
    for (const Option& option : options) {
      if (option.letter == letter) return &option;
    }
  }
  return nullptr;
}

bool IsGood(const Option& option, std::string_view value) {
  int32_t integer = 0;
  int64_t number = 0;
  if (option.type == Type::kInteger) return client::ParseNumber(value, integer);
  return option.type != Type::kLong || client::ParseNumber(value, number);
}

// Reads the option at `at`, and moves on to its value where that is a word of its own.
absl::Status TakeOption(Line& line, const std::vector<std::string>& arguments, size_t& at,
                        Options::Values& given) {
  const std::string& word = arguments[at];
  const bool is_long = word.starts_with("--");
  const size_t equals = word.find('=');
  const std::string name = word.substr(is_long ? 2 : 1, equals - (is_long ? 2 : 1));
  const Option* const option =
      is_long ? FindOption(line.action, name) : FindLetter(line.action, word[1]);
  if (option == nullptr) {
    std::vector<std::string_view> names = NamesOf(CommonOptions());
    if (line.action != nullptr) {
      const std::vector<std::string_view> own = NamesOf(line.action->options);
      names.insert(names.end(), own.begin(), own.end());
    }
    std::vector<std::string> dashed;
    for (const std::string_view each : names) dashed.push_back(fmt::format("--{}", each));
    return Unknown("option", word.substr(0, equals),
                   std::vector<std::string_view>(dashed.begin(), dashed.end()), line);
  }
  std::vector<std::string>& values = given[std::string(option->name)];
  if (option->type == Type::kFlag) return absl::OkStatus();
  if (is_long ? equals != std::string::npos : word.size() > 2) {
    values.push_back(word.substr(is_long ? equals + 1 : (word[2] == '=' ? 3 : 2)));
  } else if (at + 1 < arguments.size()) {
    values.push_back(arguments[++at]);
  } else {
    line.open = option;
    return absl::OkStatus();
  }
  if (!IsGood(*option, values.back())) {
    return Refuse(fmt::format("--{} is a whole number, not '{}'", option->name, values.back()),
                  HelpOf(line));
  }
  if (!option->is_repeatable && values.size() > 1) values.erase(values.begin());
  return absl::OkStatus();
}

absl::Status TakeName(std::span<const Area> areas, const std::string& word, Line& line) {
  if (line.area == nullptr) {
    line.area = Find(areas, word);
    if (line.area == nullptr) {
      std::vector<std::string_view> names = NamesOf(areas);
      for (const Command& command : Commands()) names.push_back(command.name);
      return Unknown("command", word, names, line);
    }
    if (line.area->actions[0].name.empty()) line.action = &line.area->actions[0];
    return absl::OkStatus();
  }
  line.action = Find(line.area->actions, word);
  if (line.action != nullptr) return absl::OkStatus();
  return Unknown(fmt::format("command {}", line.area->name), word, NamesOf(line.area->actions),
                 line);
}

absl::Status CheckWords(const Line& line, size_t count) {
  size_t least = 0;
  size_t most = 0;
  const std::vector<std::string> wanted =
      absl::StrSplit(std::string(line.action->words), ' ', absl::SkipEmpty());
  for (const std::string& word : wanted) {
    if (!word.starts_with('[') && least++ == count) {
      return Refuse(fmt::format("{} is missing", word.substr(0, word.find('.'))), HelpOf(line));
    }
    most = absl::StrContains(word, "...") ? std::numeric_limits<size_t>::max() : most + 1;
  }
  return count <= most ? absl::OkStatus()
                       : Refuse("there are more words than the command takes", HelpOf(line));
}

}  // namespace

const Option* FindOption(const Action* action, std::string_view name) {
  const Option* const own = action == nullptr ? nullptr : Find(action->options, name);
  return own != nullptr ? own : Find(CommonOptions(), name);
}

std::string_view Nearest(std::string_view word, std::span<const std::string_view> names) {
  std::string_view nearest;
  size_t distance = 1 + word.size() / 3;  // More than that is another word.
  for (const std::string_view name : names) {
    const size_t here = EditDistance(word, name);
    if (here > distance || (here == distance && !nearest.empty())) continue;
    nearest = name;
    distance = here;
  }
  return nearest;
}

absl::StatusOr<Line> ReadLine(std::span<const Area> areas,
                              const std::vector<std::string>& arguments) {
  Line line;
  Options::Values given;
  std::vector<std::string> words;
  bool has_ended = false;  // By "--".
  for (size_t at = 0; at < arguments.size(); ++at) {
    const std::string& word = arguments[at];
    if (word == "--" && !has_ended) {
      has_ended = true;
    } else if (!has_ended && word.size() > 1 && word[0] == '-') {
      RETURN_IF_ERROR(TakeOption(line, arguments, at, given));
    } else if (line.action == nullptr) {
      RETURN_IF_ERROR(TakeName(areas, word, line));
    } else {
      words.push_back(word);
    }
  }
  line.options = Options(std::move(given), std::move(words));
  return line;
}

absl::StatusOr<Line> ParseLine(std::span<const Area> areas,
                               const std::vector<std::string>& arguments) {
  ASSIGN_OR_RETURN(Line line, ReadLine(areas, arguments));
  if (line.options.Has("help")) return line;
  if (line.open != nullptr) {
    return Refuse(fmt::format("--{} needs a value", line.open->name),
                  fmt::format("Write --{} {}.", line.open->name, line.open->value));
  }
  if (line.action != nullptr) RETURN_IF_ERROR(CheckWords(line, line.options.words().size()));
  return line;
}

}  // namespace garam::cli
