// garam completion.
#include <algorithm>
#include <ostream>

#include "absl/strings/str_replace.h"
#include "cli/garam/commands.h"
#include "cli/garam/completion_words.h"
#include "cli/garam/hints.h"
#include "cli/garam/session.h"
#include "client/admin/cluster_view.h"
#include "client/requests/groups.h"
#include "client/requests/users.h"
#include "common/escape.h"
#include "common/status.h"

namespace garam::cli {
namespace {

struct Shell {
  std::string_view name;
  std::string_view script;
  char separator;  // Between a candidate and its description; 0 if the shell shows none.
};

// Each script gets its candidates from `garam completion SHELL -- WORD...`.
constexpr Shell kShells[] = {
    {"bash",
     R"(_garam() {
  # COMP_WORDS is not used, because Bash splits it at colons.
  local line=${COMP_LINE:0:COMP_POINT} words
  read -ra words <<<"$line"
  [[ $line != *' ' ]] || words+=('')
  local IFS=$'\n'
  COMPREPLY=($(garam completion bash -- "${words[@]:1}" 2>/dev/null))
}
complete -o default -F _garam garam
)",
     0},
    {"zsh",
     R"(#compdef garam
_garam() {
  local -a found
  found=("${(@f)$(garam completion zsh -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n ${found[1]} ]]; then _describe garam found; else _files; fi
}
if [[ ${funcstack[1]} == _garam ]]; then _garam "$@"; else compdef _garam garam; fi
)",
     ':'},
    {"fish",
     R"(function __garam_complete
  set -l words (commandline -opc) (commandline -ct)
  garam completion fish -- $words[2..-1] 2>/dev/null
end
complete -c garam -f -a '(__garam_complete)'
)",
     '\t'},
};

absl::StatusOr<std::vector<std::string>> NamesOf(std::string_view kind, client::Client& client) {
  std::vector<std::string> names;
  if (kind == "USER") {
    ASSIGN_OR_RETURN(const std::vector<client::User> users, client::DescribeUsers(client));
    for (const client::User& user : users) names.push_back(user.name);
    return names;
  }
  if (kind == "RESOURCE") {
    ASSIGN_OR_RETURN(const std::vector<std::string> topics, NamesOf("TOPIC", client));
    ASSIGN_OR_RETURN(const std::vector<std::string> groups, NamesOf("GROUP", client));
    names.emplace_back("cluster");
    for (const std::string& topic : topics) names.push_back("topic:" + topic);
    for (const std::string& group : groups) names.push_back("group:" + group);
    return names;
  }
  if (kind == "GROUP") {
    ASSIGN_OR_RETURN(const std::vector<client::GroupListing> groups, client::ListGroups(client));
    for (const client::GroupListing& group : groups) names.push_back(group.id);
    return names;
  }
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCluster(client));
  if (kind == "BROKER") {
    for (const auto& broker : view.brokers) names.push_back(std::to_string(broker.broker_id));
  } else {
    for (const admin::Topic& topic : view.topics) names.push_back(*topic.name);
  }
  return names;
}

std::string EscapeForBash(std::string_view text) {
  constexpr std::string_view kSpecial = " !\"#$&'()*;<>?[\\]^`{|}~";
  std::string escaped;
  for (const char each : text) {
    if (kSpecial.contains(each)) escaped += '\\';
    escaped += each;
  }
  return escaped;
}

absl::StatusOr<int> Complete(Session& session) {
  std::vector<std::string> words = session.words();
  const auto* const shell = std::find_if(std::begin(kShells), std::end(kShells),
                                         [&](const Shell& each) { return each.name == words[0]; });
  if (shell == std::end(kShells)) {
    return ErrorWithHint("unsupported shell '" + words[0] + "'", "Choose bash, zsh or fish.");
  }
  std::ostream& out = session.invocation().out;
  words.erase(words.begin());
  if (words.empty()) {
    out << shell->script;
    return 0;
  }
  const std::string typed = words.back();
  const Completion completion = CompleteLine(CommandGroups(), std::move(words));
  for (const Suggestion& each : completion.suggestions) {
    out << each.word;
    if (shell->separator != 0) out << shell->separator << each.summary;
    out << "\n";
  }
  if (completion.names.empty()) return 0;
  // Connect to the brokers that the command line being completed specifies.
  Session target(session.invocation(), session.environment(), completion.parsed.options);
  ASSIGN_OR_RETURN(client::Client* const client, target.Connect());
  ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesOf(completion.names, *client));
  for (const std::string& name : names) {
    // The shell shows these names and types them into its command line.
    if (!name.starts_with(typed) || EscapeControls(name) != name) continue;
    if (shell->name == "bash") {
      // Bash replaces only the text after the last colon, and does not quote it.
      out << EscapeForBash(name.substr(typed.rfind(':') + 1)) << "\n";
    } else {
      // In zsh, a description follows the first colon that is not escaped.
      out << (shell->name == "zsh" ? absl::StrReplaceAll(name, {{":", "\\:"}}) : name) << "\n";
    }
  }
  return 0;
}

}  // namespace

std::span<const Action> CompletionActions() {
  static constexpr Action kActions[] = {
      {.name = "",
       .words = "SHELL [WORD...]",
       .summary = "Print a bash, zsh or fish script that completes commands, topics and groups.",
       .examples = "echo 'source <(garam completion bash)' >> ~/.bashrc\n"
                   "echo 'source <(garam completion zsh)' >> ~/.zshrc  # below compinit\n"
                   "garam completion fish > ~/.config/fish/completions/garam.fish",
       .run = Complete,
       .details =
           "With WORDs, prints the completions of the last WORD. The scripts use this form."},
  };
  return kActions;
}

}  // namespace garam::cli
