#include "common/text/config_providers.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/status.h"
#include "common/text/properties.h"
#include "common/text/text_file.h"

namespace garam {
namespace {

namespace fs = std::filesystem;

constexpr char kFileProvider[] = "org.apache.kafka.common.config.provider.FileConfigProvider";
constexpr char kDirectoryProvider[] =
    "org.apache.kafka.common.config.provider.DirectoryConfigProvider";
constexpr char kVariableProvider[] = "org.apache.kafka.common.config.provider.EnvVarConfigProvider";
constexpr char kAllowedClassesProperty[] = "org.apache.kafka.automatic.config.providers";
// Limits a file, and the text that is inserted into one value.
constexpr size_t kProvidedBytesMax = 4 << 20;
constexpr size_t kDynamicReferencesMax = 16;

template <class... Parts>
absl::Status Unresolved(const Parts&... parts) {
  return MakeError(Errc::kInvalidConfig, absl::StrCat(parts...));
}

absl::Status CheckVariableIsAllowed(const std::string& name, const std::string& pattern) {
  int error = 0;
  PCRE2_SIZE offset = 0;
  const std::unique_ptr<pcre2_code, void (*)(pcre2_code*)> code(
      pcre2_compile(reinterpret_cast<PCRE2_SPTR>(pattern.data()), pattern.size(),
                    PCRE2_ANCHORED | PCRE2_ENDANCHORED, &error, &offset, nullptr),
      pcre2_code_free);
  if (code == nullptr) return Unresolved("allowlist.pattern is not a valid regular expression");
  const std::unique_ptr<pcre2_match_data, void (*)(pcre2_match_data*)> match(
      pcre2_match_data_create(1, nullptr), pcre2_match_data_free);
  const int result = pcre2_match(code.get(), reinterpret_cast<PCRE2_SPTR>(name.data()), name.size(),
                                 0, 0, match.get(), nullptr);
  return result >= 0 ? absl::OkStatus() : Unresolved("the name does not match allowlist.pattern");
}

absl::StatusOr<std::string> ProvideVariable(const ConfigReference& reference,
                                            const std::optional<std::string>& pattern,
                                            const Variables& variables) {
  if (!reference.path.empty()) return Unresolved("a variable has no path and no default value");
  if (pattern) RETURN_IF_ERROR(CheckVariableIsAllowed(reference.key, *pattern));
  std::optional<std::string> value = FindVariable(variables, reference.key);
  if (!value) return Unresolved("the environment variable is not set");
  return *std::move(value);
}

// `file` has no symbolic links and no "..". It is empty if it does not exist.
absl::Status CheckFileIsAllowed(const fs::path& file, const std::string& allowed_paths) {
  bool is_allowed = false;
  for (const std::string& item : ConfigList(allowed_paths)) {
    std::error_code error;
    const fs::path root = fs::canonical(item, error);
    if (error || !item.starts_with('/')) {
      return Unresolved(item, " in allowed.paths must be an absolute path that exists");
    }
    is_allowed |=
        std::mismatch(root.begin(), root.end(), file.begin(), file.end()).first == root.end();
  }
  return is_allowed ? absl::OkStatus() : Unresolved("there is no such file in allowed.paths");
}

// Returns the real path of a file that a provider may read.
absl::StatusOr<std::string> ProvidedFile(const fs::path& path, const std::string& allowed_paths) {
  std::error_code error;
  const fs::path file = fs::canonical(path, error);
  if (!allowed_paths.empty()) RETURN_IF_ERROR(CheckFileIsAllowed(file, allowed_paths));
  if (error) return Unresolved(error.message());
  if (fs::file_size(file, error) > kProvidedBytesMax || error) {
    return Unresolved("it must name a regular file of at most ", kProvidedBytesMax, " bytes");
  }
  return file.string();
}

absl::StatusOr<std::string> ProvideProperty(const ConfigReference& reference,
                                            const std::string& allowed_paths) {
  ASSIGN_OR_RETURN(const std::string file, ProvidedFile(reference.path, allowed_paths));
  ASSIGN_OR_RETURN(const std::vector<Property> properties, ReadProperties(file));
  const auto found =
      std::ranges::find(properties.rbegin(), properties.rend(), reference.key, &Property::key);
  if (found == properties.rend()) return Unresolved("the file has no such key");
  return found->value;
}

absl::StatusOr<std::string> ProvideFile(const ConfigReference& reference,
                                        const std::string& allowed_paths) {
  if (absl::StrContains(reference.key, '/')) return Unresolved("a file name cannot contain '/'");
  ASSIGN_OR_RETURN(const std::string file,
                   ProvidedFile(fs::path(reference.path) / reference.key, allowed_paths));
  ASSIGN_OR_RETURN(std::string text, ReadTextFile(file));
  while (text.ends_with('\n')) text.pop_back();
  return text;
}

// A reference that lacks its '}', or has another one inside, would stay in the value as text.
absl::Status CheckReferencesAreComplete(std::string_view value, const std::string& provider) {
  const std::string opening = absl::StrCat("${", provider, ":");
  for (size_t at = 0; (at = value.find(opening, at)) != std::string_view::npos; ++at) {
    if (value.find('}', at) < value.find("${", at + 1)) continue;
    return Unresolved("cannot resolve ", opening,
                      "...: a reference must end with '}' and cannot contain another one");
  }
  return absl::OkStatus();
}

bool IsBuiltInProvider(const std::string& type) {
  return type == kFileProvider || type == kDirectoryProvider || type == kVariableProvider;
}

const char* AllowListOf(const std::string& type) {
  return type == kVariableProvider ? "param.allowlist.pattern" : "param.allowed.paths";
}

// Whether `key` belongs to a provider with a class. A Java class may have any parameter.
bool IsKnownProviderKey(const std::map<std::string, std::string>& settings,
                        const std::string& key) {
  for (size_t dot = 0; (dot = key.find('.', dot + 1)) != std::string::npos;) {
    const auto found = settings.find(key.substr(0, dot + 1) + "class");
    if (found == settings.end()) continue;
    const std::string type(absl::StripAsciiWhitespace(found->second));
    const std::string name = key.substr(dot + 1);
    if (!IsBuiltInProvider(type) || name == "class" || name == AllowListOf(type)) return true;
  }
  return false;
}

// Kafka ignores an unknown key, so a mistyped allow list allows everything there. The mistake may
// also be in the prefix or in the provider's name.
absl::Status CheckNoMistypedAllowList(const std::map<std::string, std::string>& settings,
                                      const std::string& list_key) {
  for (const auto& [key, value] : settings) {
    const bool is_unknown = key.starts_with("config.providers.")
                                ? !IsKnownProviderKey(settings, key)
                                : key.starts_with("config.provider.");
    if (!is_unknown) continue;
    return Unresolved(key, " may be a mistyped allow list: remove it, or set ", list_key);
  }
  return absl::OkStatus();
}

}  // namespace

bool IsConfigProviderKey(std::string_view key) {
  return key == "config.providers" || key.starts_with("config.providers.");
}

std::vector<ConfigReference> ConfigReferencesIn(std::string_view value) {
  std::vector<ConfigReference> references;
  for (size_t end = 0; (end = value.find('}', value.find("${", end))) != std::string_view::npos;) {
    // A "${" in an earlier password must not hide this reference.
    const size_t begin = value.rfind("${", end);
    ConfigReference reference{.offset = begin,
                              .text = std::string(value.substr(begin, end + 1 - begin))};
    const std::vector<std::string> parts =
        absl::StrSplit(reference.text.substr(2, end - begin - 2), absl::MaxSplits(':', 2));
    if (parts.size() > 1) reference.provider = parts[0];
    if (parts.size() > 2) reference.path = parts[1];
    reference.key = parts.back();
    references.push_back(std::move(reference));
  }
  return references;
}

ConfigProviders::ConfigProviders(std::map<std::string, std::string> settings, Variables variables,
                                 JavaProgram program)
    : settings_(std::move(settings)),
      variables_(std::move(variables)),
      allowed_classes_(JavaOptions(variables_, program).SystemProperty(kAllowedClassesProperty)) {}

bool ConfigProviders::IsDeclared(const std::string& provider) const {
  return std::ranges::contains(ConfigList(Setting("config.providers").value_or("")), provider);
}

absl::StatusOr<std::string> ConfigProviders::Resolve(std::string_view value, Origin origin,
                                                     EmptyText empty) const {
  const std::vector<ConfigReference> references = ConfigReferencesIn(value);
  if (origin == Origin::kNetwork && references.size() > kDynamicReferencesMax) {
    return Unresolved("a dynamic value can have at most ", kDynamicReferencesMax, " references");
  }
  for (const std::string& provider : ConfigList(Setting("config.providers").value_or(""))) {
    RETURN_IF_ERROR(CheckReferencesAreComplete(value, provider));
  }
  std::string resolved;
  size_t copied = 0;
  for (const ConfigReference& reference : references) {
    if (!IsDeclared(reference.provider)) continue;
    const absl::StatusOr<std::string> text = Read(reference, origin);
    if (!text.ok()) {
      // In the shell's form ${NAME:-DEFAULT}, the default may be a password.
      return Unresolved("cannot resolve ", reference.text.substr(0, reference.text.find(":-")),
                        ": ", text.status().message());
    }
    if (empty == EmptyText::kRefused && absl::StripAsciiWhitespace(*text).empty()) {
      return Unresolved("the value from the config provider is empty");
    }
    resolved.append(value.substr(copied, reference.offset - copied)).append(*text);
    copied = reference.offset + reference.text.size();
    if (resolved.size() > copied + kProvidedBytesMax) {
      return Unresolved("config providers add more than ", kProvidedBytesMax,
                        " bytes to the value");
    }
  }
  return resolved.append(value.substr(copied));
}

absl::StatusOr<std::string> ConfigProviders::Read(const ConfigReference& reference,
                                                  Origin origin) const {
  const std::string prefix = absl::StrCat("config.providers.", reference.provider, ".");
  const std::string type = Setting(prefix + "class").value_or("");
  if (!IsBuiltInProvider(type)) {
    return Unresolved("Garam does not run Java classes: set ", prefix, "class to ", kFileProvider,
                      ", ", kDirectoryProvider, " or ", kVariableProvider);
  }
  if (allowed_classes_ && !std::ranges::contains(ConfigList(*allowed_classes_), type)) {
    return Unresolved("-D", kAllowedClassesProperty, " does not list ", type);
  }
  const std::string list_key = prefix + AllowListOf(type);
  const std::optional<std::string> list = Setting(list_key);
  if (origin == Origin::kNetwork && list.value_or("").empty()) {
    return Unresolved("a dynamic value needs ", list_key, " in the broker's configuration");
  }
  if (list.value_or("").empty()) {
    RETURN_IF_ERROR(CheckNoMistypedAllowList(settings_, list_key));
  }
  if (type == kVariableProvider) return ProvideVariable(reference, list, variables_);
  if (reference.path.empty()) return Unresolved("write it as ${", reference.provider, ":PATH:KEY}");
  return type == kFileProvider ? ProvideProperty(reference, list.value_or(""))
                               : ProvideFile(reference, list.value_or(""));
}

std::optional<std::string> ConfigProviders::Setting(const std::string& key) const {
  const auto found = settings_.find(key);
  if (found == settings_.end()) return std::nullopt;
  return std::string(absl::StripAsciiWhitespace(found->second));
}

}  // namespace garam
