#include "cli/garam/security/password.h"

#include <termios.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <istream>
#include <ostream>

#include "absl/strings/escaping.h"
#include "cli/garam/hints.h"
#include "cli/shared/record_lines.h"
#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/scram_keys.h"

namespace garam::cli {
namespace {

// Turns off the echo of standard input for its lifetime, and turns it on if a signal ends the
// process meanwhile. At most one object exists at a time.
class HiddenInput {
 public:
  HiddenInput() : is_terminal_(tcgetattr(STDIN_FILENO, &before_) == 0) {
    if (!is_terminal_) return;
    for (size_t i = 0; i < kEndingSignals.size(); ++i) {
      handlers_[i] = std::signal(kEndingSignals[i], RestoreAndEnd);
    }
    termios hidden = before_;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
  }
  ~HiddenInput() {
    if (!is_terminal_) return;
    tcsetattr(STDIN_FILENO, TCSANOW, &before_);
    for (size_t i = 0; i < kEndingSignals.size(); ++i) std::signal(kEndingSignals[i], handlers_[i]);
  }
  HiddenInput(const HiddenInput&) = delete;
  HiddenInput& operator=(const HiddenInput&) = delete;

 private:
  static constexpr std::array<int, 3> kEndingSignals = {SIGINT, SIGQUIT, SIGTERM};

  static void RestoreAndEnd(int number) {
    tcsetattr(STDIN_FILENO, TCSANOW, &before_);
    std::signal(number, SIG_DFL);
    std::raise(number);
  }

  static inline termios before_{};
  const bool is_terminal_;
  std::array<void (*)(int), 3> handlers_{};
};

absl::StatusOr<std::string> PromptTwice(Invocation& invocation) {
  const HiddenInput hidden;
  const auto prompt = [&](std::string_view text) {
    invocation.err << text << std::flush;
    std::string line;
    std::getline(invocation.in, line);
    invocation.err << "\n";
    return line;
  };
  std::string password = prompt("New password: ");
  if (password.empty() || prompt("Repeat the password: ") == password) return password;
  return ErrorWithHint("the two passwords differ", "Run the command again.");
}

// Returns text whose first line is the password.
absl::StatusOr<std::string> ReadPasswordText(Session& session) {
  const std::string file = session.options().Text("password-file").value_or("-");
  if (file != "-") return ReadTextFile(file);
  std::string line;
  if (session.environment().is_input_a_terminal) {
    ASSIGN_OR_RETURN(line, PromptTwice(session.invocation()));
  } else {
    LineSplitter lines(session.invocation().in);
    RETURN_IF_ERROR(lines.ReadByteOrderMark());
    lines.Next(line);
    RETURN_IF_ERROR(lines.status());
  }
  absl::StatusOr<std::string> text = DecodeText(line);
  if (text.ok()) return text;
  return ErrorWithHint("the password is not valid UTF-8",
                       "Convert it to UTF-8, or give it with --password-file.");
}

}  // namespace

std::string GeneratePassword() { return absl::BytesToHexString(sasl::SecureRandomBytes(16)); }

absl::StatusOr<std::string> ObtainNewPassword(Session& session) {
  if (session.options().Has("generate")) {
    if (!session.options().Has("password-file")) return GeneratePassword();
    return ErrorWithHint("--generate and --password-file are mutually exclusive",
                         "Omit one of them.");
  }
  ASSIGN_OR_RETURN(const std::string text, ReadPasswordText(session));
  std::string password = text.substr(0, text.find('\n'));
  if (password.empty()) {
    return ErrorWithHint(
        "the password is empty",
        "Give it on the first line of standard input or of --password-file, or use --generate.");
  }
  return password;
}

}  // namespace garam::cli
