// Converts between ACLs and the arguments of `garam acl`: USER OPERATION RESOURCE, as in
// `alice read,write topic:orders`.
//
// Threads: any. Pure.
// Errors:  each has a hint (cli/garam/hints.h).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/table.h"
#include "security/acl.h"

namespace garam::cli {

// `word` without the optional type "User:".
std::string UserNameOf(std::string_view word);

// "describe-configs", "transactional-id", "prefixed", "allow".
std::string WordOfName(std::string_view enumerator);
template <class Enum>
std::string AclWord(Enum value) {
  return WordOfName(NameOf(value));
}

// The values of OPERATION, for completion.
std::vector<std::string> OperationWords();

// The meaning of '*' at the end of a longer name.
enum class FinalStar { kPrefix, kLetter };

// Parses TYPE:NAME, "cluster" or the name of a topic. Only the resource of the result is set.
absl::StatusOr<Acl> ParseResourceWord(const std::string& word, FinalStar star);
// "topic:orders", "group:app-*", "cluster".
std::string ResourceWord(const Acl& acl);

// Fails unless `word` is one operation that applies to `type`.
absl::StatusOr<AclOperation> ParseOperationWord(const std::string& word, AclResourceType type);

// Returns the sorted ACLs for each of the comma-separated `operations` on each of `resources`. The
// operations may include "producer" and "consumer". The other values are those of `entry`.
absl::StatusOr<std::vector<Acl>> AclsOfWords(const Acl& entry, const std::string& operations,
                                             std::span<const std::string> resources,
                                             FinalStar star);

// The arguments that name `acl`, quoted for a shell. They do not include its permission.
std::string ArgumentsOfAcl(const Acl& acl);

// "allow User:alice read on topic:orders from any host".
std::string SentenceOfAcl(const Acl& acl);

Table AclTable(const std::vector<Acl>& acls);

}  // namespace garam::cli
