// The command-line parser of Garam's own programs: garamd, garam, garam-bench and the simulator.
// The kafka-* commands imitate Kafka's parsers instead (cli/shared/options.h,
// cli/shared/subcommands.h).
//
// A value is written as `--name value`, `--name=value`, `-n value`, `-nvalue` or `-n=value`. An
// option may appear anywhere after the subcommand that adds it, and any number of times. The
// arguments after `--` are not options.
//
// Short flags may be combined, and may precede one option with a value: `-evn5` is `-e -v -n 5`.
// A flag's own name is not a combination: if `-e` is `--end`, so is `-end`.
//
// Threads:   one.
// Ownership: texts and bound variables must outlive the parser.
// Errors:    parsing stops at the first error. Hint() then says how to correct it.
#pragma once

#include <concepts>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "common/text/numbers.h"

namespace garam {

struct OptionSpec {
  std::string_view name;
  std::string_view value{};  // The placeholder in the help text, such as FILE. Empty for a flag.
  std::string_view help{};
  char letter = 0;
  bool takes_several = false;  // `--set a=1 b=2`: takes all arguments up to the next option.
};

class ArgumentParser {
 public:
  // Called for each value in command-line order; a flag's value is usually empty. Returns
  // kInvalidArgument for a malformed value, and kOutOfRange for one that is not allowed.
  using Handler = std::function<absl::Status(const std::string& value)>;

  explicit ArgumentParser(std::string_view program, std::string_view summary = {})
      : command_(program), summary_(summary) {}

  // An option hides any earlier one with the same name or letter.
  void Add(const OptionSpec& spec, Handler handler) {
    options_.push_back({spec, std::move(handler)});
  }
  // Adds an option that stores its last value in `target`. A vector collects all values.
  template <class Target>
  void Bind(OptionSpec spec, Target& target) {
    spec.takes_several = std::is_same_v<Target, std::vector<std::string>>;
    Add(spec, [&target](const std::string& value) { return Store(value, target); });
  }
  // `select` runs when the subcommand is read. It may add options and nested subcommands.
  void AddSubcommand(std::string_view name, std::string_view summary,
                     std::function<void()> select) {
    subcommands_.push_back({name, summary, std::move(select)});
  }
  // Without this call, a positional argument that is not a subcommand is an error.
  void BindPositional(std::vector<std::string>& target) { positional_ = &target; }
  // Accepts any unambiguous prefix of an option's name.
  void AllowAbbreviations() { allows_abbreviations_ = true; }
  // For handlers: Parse ignores the remaining arguments.
  void Stop() { is_stopped_ = true; }

  // `arguments` excludes the program name. Does not require a subcommand. Call it once.
  absl::Status Parse(std::span<const std::string> arguments);
  // Parse for a main(): adds --help, requires a subcommand if any exist, and prints the help or the
  // error. Returns the exit code if the program must exit.
  std::optional<int> ParseMain(int count, const char* const* arguments);

  // The help text of the program, or of the subcommand that Parse has selected.
  std::string Help() const;
  // A correction of the last error if one is known, otherwise a pointer to --help.
  std::string Hint() const;
  // The name of the option whose value was missing at the end of the arguments, or empty.
  std::string_view incomplete_option() const { return incomplete_option_; }

 private:
  // ParseMain's exit codes. Scripts may depend on them.
  enum ExitCode {
    kMalformedValue = 104,
    kValueNotAllowed = 105,
    kNoSubcommand = 106,
    kUnexpectedArgument = 109,
    kMissingValue = 114,
  };
  struct BoundOption {
    OptionSpec spec;
    Handler handler;
  };
  struct BoundSubcommand {
    std::string_view name;
    std::string_view summary;
    std::function<void()> select;
  };

  static absl::Status Store(const std::string& text, std::string& target);
  static absl::Status Store(const std::string& text, std::vector<std::string>& target);
  static absl::Status Store(const std::string& text, bool& target);
  static absl::Status Store(const std::string& text, double& target);
  template <std::integral Integer>
  static absl::Status Store(std::string_view text, Integer& target) {
    const bool is_hex = text.starts_with("0x");
    if (is_hex) text.remove_prefix(2);
    const bool sign_after_prefix = is_hex && (text.starts_with('+') || text.starts_with('-'));
    if (!sign_after_prefix && ParseNumber(text, target, is_hex ? 16 : 10)) return absl::OkStatus();
    return absl::InvalidArgumentError("expected an integer within the option's range");
  }

  // `dashed` is "--name" or "-n". Null if no option matches, or if an abbreviation is ambiguous.
  const BoundOption* Find(std::string_view dashed) const;
  // Consumes the option or the combined options at the front of `rest`, and their values.
  absl::Status ReadOptions(std::span<const std::string>& rest);
  // Handles the single option in `argument`, and consumes its values from `rest`.
  absl::Status ReadOption(const std::string& argument, std::span<const std::string>& rest);
  absl::Status Handle(const BoundOption& option, const std::string& value);
  absl::Status ReadPositional(const std::string& argument);
  absl::Status Fail(ExitCode code, const std::string& message, std::string hint = {});

  std::string command_;  // The program and the selected subcommands.
  std::string_view summary_;
  std::deque<BoundOption> options_;
  std::vector<BoundSubcommand> subcommands_;  // The choices for the next positional argument.
  std::vector<std::string>* positional_ = nullptr;
  bool allows_abbreviations_ = false;
  bool is_stopped_ = false;
  bool wants_help_ = false;
  std::string_view incomplete_option_;
  std::string hint_;
  int exit_code_ = 0;
};

// "Did you mean 'topic'?" if one of `names` is a plausible correction of `word`, otherwise empty.
std::string DidYouMean(std::string_view word, std::span<const std::string_view> names);

// Formats names and descriptions as two columns, and wraps the descriptions.
using HelpRow = std::pair<std::string, std::string_view>;
std::string FormatHelpRows(std::span<const HelpRow> rows);
HelpRow HelpRowOf(const OptionSpec& option);

}  // namespace garam
