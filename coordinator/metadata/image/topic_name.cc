#include <string>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/text/topic_name.h"
#include "coordinator/metadata/image/topic_name.h"

namespace garam {
namespace {

absl::Status Invalid(const std::string& reason) {
  return MakeError(Errc::kInvalidTopicName, absl::StrCat("Topic name is invalid: ", reason));
}

}  // namespace

absl::Status CheckTopicName(std::string_view name) {
  if (name.empty()) return Invalid("the empty string is not allowed");
  if (name == "." || name == "..") return Invalid("'" + std::string(name) + "' is not allowed");
  if (name.size() > kTopicNameMax) {
    return Invalid(absl::StrCat("the length of '", std::string(name),
                                "' is longer than the max allowed length ", kTopicNameMax));
  }
  if (!HasOnlyTopicNameCharacters(name)) {
    return Invalid("'" + std::string(name) +
                   "' contains one or more characters other than ASCII alphanumerics, '.', '_' "
                   "and '-'");
  }
  return absl::OkStatus();
}

}  // namespace garam
