#include "cli/shared/old_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "common/escape.h"

namespace garam::cli {
namespace {

struct OldOption {
  std::string_view name;
  std::string_view replacement;  // Empty: the option has no effect.
  std::string_view command{};    // Empty: every command that has the replacement.
  bool has_value = true;
  bool names_zookeeper = false;  // The value is a ZooKeeper address, which cannot be used.
};

constexpr OldOption kOldOptions[] = {
    {"broker-list", "bootstrap-server"},
    {"bootstrap-servers", "bootstrap-server"},
    {"whitelist", "include"},
    {"zookeeper", "bootstrap-server", "", true, true},
    {"authorizer-properties", "bootstrap-server", "kafka-acls", true, true},
    {"new-consumer", "", "kafka-console-consumer", false},
    {"new-consumer", "", "kafka-consumer-groups", false},
    {"new-consumer", "", "kafka-consumer-perf-test", false},
    {"threads", "", "kafka-consumer-perf-test"},
    {"num-fetch-threads", "", "kafka-consumer-perf-test"},
    {"max-wait-ms", "", "kafka-get-offsets"},
    {"offsets", "", "kafka-get-offsets"},
    {"execute", "", "kafka-streams-application-reset", false},
};

// An option with its value, or a positional argument.
struct Argument {
  std::string name{};
  std::vector<std::string> words{};
  const OldOption* old = nullptr;
};

const Option* OptionNamed(std::span<const Option> options, std::string_view name) {
  const auto found = std::ranges::find(options, name, &Option::name);
  return found == options.end() ? nullptr : &*found;
}

const OldOption* OldOptionNamed(std::string_view name, std::string_view command,
                                std::span<const Option> options) {
  for (const OldOption& old : kOldOptions) {
    const bool applies = old.command.empty() ? OptionNamed(options, old.replacement) != nullptr
                                             : old.command == command;
    if (old.name == name && applies) return &old;
  }
  return nullptr;
}

std::vector<Argument> SplitArguments(const Invocation& invocation,
                                     std::span<const Option> options) {
  const std::vector<std::string>& words = invocation.arguments;
  std::vector<Argument> arguments;
  for (size_t at = 0; at < words.size(); ++at) {
    const std::string& word = words[at];
    Argument& argument = arguments.emplace_back(Argument{.words = {word}});
    if (word == "--") {
      argument.words.assign(words.begin() + static_cast<ptrdiff_t>(at), words.end());
      break;
    }
    if (!word.starts_with('-')) continue;
    argument.name = word.substr(0, word.find('=')).substr(word.starts_with("--") ? 2 : 1);
    const Option* const own = OptionNamed(options, argument.name);
    if (own == nullptr) argument.old = OldOptionNamed(argument.name, invocation.name, options);
    if (word.contains('=') || at + 1 == words.size()) continue;
    const bool takes_next = own != nullptr
                                ? own->type != Option::Type::kFlag && !own->is_value_optional
                                : argument.old != nullptr && argument.old->has_value &&
                                      !words[at + 1].starts_with("--");
    if (takes_next) argument.words.push_back(words[++at]);
  }
  return arguments;
}

}  // namespace

bool ReplaceOldOptions(Invocation& invocation, std::span<const Option> options) {
  std::vector<Argument> arguments = SplitArguments(invocation, options);
  std::vector<std::string> words;
  std::string notes;
  std::string_view zookeeper_option;
  for (Argument& argument : arguments) {
    const OldOption* const old = argument.old;
    if (old != nullptr) {
      // A broker address takes precedence over a ZooKeeper address, in any order.
      const bool is_overruled = std::ranges::any_of(arguments, [&](const Argument& other) {
        return other.name == old->replacement ||
               (old->names_zookeeper && other.old != nullptr && !other.old->names_zookeeper &&
                other.old->replacement == old->replacement);
      });
      if (old->replacement.empty() || is_overruled) {
        notes += fmt::format("Note: Kafka 4 has no option --{}. It is ignored.\n", old->name);
        continue;
      }
      std::string& first = argument.words.front();
      first.replace(0, first.find('='), fmt::format("--{}", old->replacement));
      notes += fmt::format("Note: Kafka 4 has no option --{}. Using --{} instead.\n", old->name,
                           old->replacement);
      if (old->names_zookeeper) {
        zookeeper_option = old->name;
        argument.words = {"--bootstrap-server", "localhost:9092"};
      }
    }
    words.insert(words.end(), argument.words.begin(), argument.words.end());
  }
  if (zookeeper_option.empty()) {
    invocation.err << notes;
    invocation.arguments = std::move(words);
    return true;
  }
  const auto sets_password = [](const std::string& word) { return word.contains("SCRAM-SHA-"); };
  if (std::ranges::any_of(words, sets_password)) {
    invocation.err
        << "If nobody can log in yet, give the first user to a broker: set garam.initial.users "
           "(KAFKA_GARAM_INITIAL_USERS) to MECHANISM=[name=NAME,password=PASSWORD].\n";
  }
  invocation.err << fmt::format(
      "Kafka 4 has no option --{}: commands connect to a broker, not to ZooKeeper. Run this, with "
      "your broker's address:\n  {}",
      zookeeper_option, invocation.name);
  for (const std::string& word : words) invocation.err << " " << ShellWord(HideSecret(word));
  invocation.err << "\n";
  return false;
}

void PrintDeprecatedOption(std::string_view old_name, std::string_view name, std::ostream& out) {
  out << fmt::format(
      "Option --{} has been deprecated and will be removed in a future version. Use --{} "
      "instead.\n",
      old_name, name);
}

}  // namespace garam::cli
