#include "storage/stores/aws_profile.h"

#include <fmt/format.h>
#include <unistd.h>

#include <string>

#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/text.h"

namespace garam::storage {
namespace {

// A service's user often has another user's HOME, so an inaccessible directory counts as missing.
absl::StatusOr<std::string> ReadAwsFile(const StoreTexts& environment, const char* variable,
                                        std::string_view name) {
  std::string path = StoreText(environment, variable);
  const std::string home = StoreText(environment, "HOME");
  if (path.empty() && !home.empty()) path = fmt::format("{}/.aws/{}", home, name);
  if (path.empty() || access(path.c_str(), F_OK) != 0) return std::string();
  ASSIGN_OR_RETURN(const std::string bytes, ReadFileBytes(path));
  absl::StatusOr<std::string> text = DecodeLines(bytes);
  return text.ok() ? text : ErrorAt(path + " ", text.status());
}

// A comment after a value begins with white space.
std::string_view WithoutIniComment(std::string_view line) {
  for (const char* const mark : {" #", "\t#", " ;", "\t;"}) line = line.substr(0, line.find(mark));
  return sasl::Trimmed(line);
}

}  // namespace

void AddAwsSection(std::string_view text, std::string_view section, StoreTexts& profile) {
  bool is_inside = false;
  std::string parent;  // The previous name without a value.
  for (const std::string_view raw : sasl::SplitAt(text, '\n')) {
    const std::string_view line = WithoutIniComment(raw);
    if (line.starts_with('[')) {
      is_inside = sasl::Trimmed(line.substr(1, line.find(']') - 1)) == section;
      parent.clear();
      continue;
    }
    const size_t equals = line.find('=');
    if (!is_inside || equals == std::string_view::npos || line.starts_with('#') ||
        line.starts_with(';')) {
      continue;
    }
    std::string name = sasl::LowerCase(sasl::Trimmed(line.substr(0, equals)));
    const std::string_view value = sasl::Trimmed(line.substr(equals + 1));
    if (!parent.empty() && (raw.starts_with(' ') || raw.starts_with('\t'))) {
      name = fmt::format("{}.{}", parent, name);
    } else {
      parent = value.empty() ? name : "";
    }
    profile[name] = value;
  }
}

absl::StatusOr<StoreTexts> ReadAwsProfile(const StoreTexts& environment) {
  std::string name = StoreText(environment, "AWS_PROFILE");
  if (name.empty()) name = "default";
  StoreTexts profile;
  ASSIGN_OR_RETURN(const std::string config, ReadAwsFile(environment, "AWS_CONFIG_FILE", "config"));
  if (name == "default") AddAwsSection(config, name, profile);
  AddAwsSection(config, "profile " + name, profile);
  // This section has the endpoints of single services, such as s3.endpoint_url.
  if (const std::string services = StoreText(profile, "services"); !services.empty()) {
    AddAwsSection(config, "services " + services, profile);
  }
  ASSIGN_OR_RETURN(const std::string credentials,
                   ReadAwsFile(environment, "AWS_SHARED_CREDENTIALS_FILE", "credentials"));
  AddAwsSection(credentials, name, profile);
  return profile;
}

}  // namespace garam::storage
