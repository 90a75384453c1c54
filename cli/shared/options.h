// The option syntax of most kafka-* commands: `--name value` or `--name=value`, with one or two
// dashes. Garam's own commands share Option and Options, but are parsed by common/text/arguments.h.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace garam::cli {

struct Option {
  enum class Type { kFlag, kText, kInteger, kLong };

  std::string_view name;
  std::string_view help;
  Type type = Type::kFlag;
  std::string_view value{};  // The placeholder of the value in the usage text.
  bool is_repeatable = false;
  // Options::Parse ignores is_required, letter and takes_several (see cli/shared/subcommands.h).
  bool is_required = false;
  char letter = 0;  // -b
  bool is_value_optional = false;
  bool takes_several = false;  // --command-property a=1 b=2
};

// Formats a name and its description for a usage text, wrapped at 100 columns.
std::string UsageRow(std::string_view heading, std::string_view help);

// The syntax of a command. --help and --version are added automatically.
struct Syntax {
  std::string_view summary;
  std::span<const Option> options;
  std::string_view error_prefix{};  // Precedes errors that are printed without the usage text.
  bool explains_unknown = false;    // Print the usage text after an error of Options::Parse.

  const Option* Find(std::string_view name) const;
  // One row per option, sorted by name.
  std::string Usage() const;
};

class Options {
 public:
  using Values = std::map<std::string, std::vector<std::string>, std::less<>>;

  Options() = default;
  // For values that another parser has already validated.
  Options(Values given, std::vector<std::string> words)
      : given_(std::move(given)), words_(std::move(words)) {}

  // Fails for an option that is not in `syntax`, and for one without its value.
  static absl::StatusOr<Options> Parse(const Syntax& syntax,
                                       const std::vector<std::string>& arguments);

  bool Has(std::string_view name) const { return given_.contains(name); }
  // Checks the options in `names`, or all options if it is empty. Fails for an invalid number, and
  // for a repeated option that is not repeatable.
  absl::Status Check(std::initializer_list<std::string_view> names = {}) const;

  // Only for options that have passed Check.
  std::optional<std::string> Text(std::string_view name) const;
  std::optional<int64_t> Number(std::string_view name) const;
  std::vector<std::string> Texts(std::string_view name) const;

  // The option names in command-line order, including repetitions.
  const std::vector<std::string>& order() const { return order_; }
  // The positional arguments.
  const std::vector<std::string>& words() const { return words_; }

 private:
  Syntax syntax_;
  Values given_;
  std::vector<std::string> order_;
  std::vector<std::string> words_;
};

// Returns "[hidden]" for an argument that sets a password or a key, and otherwise the argument.
std::string HideSecret(const std::string& argument);

}  // namespace garam::cli
