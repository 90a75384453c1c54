#include "security/tls/key_material.h"

#include <sys/stat.h>

#include "common/escape.h"
#include "common/text/text_file.h"
#include "security/tls/credentials.h"

namespace garam::tls {
namespace {

// Java's store of all public certificate authorities is a hundred times smaller.
constexpr off_t kStoreBytesMax = 16 << 20;

}  // namespace

absl::StatusOr<std::string> ReadStoreFile(std::string_view key, const std::string& path) {
  if (path.empty()) return std::string();
  struct stat file{};
  if (::stat(path.c_str(), &file) == 0) {
    // Docker creates a directory in place of a mounted file that does not exist.
    if (!S_ISREG(file.st_mode)) {
      return ConfigError("{} {} is {}", key, EscapeControls(path),
                         S_ISDIR(file.st_mode) ? "a directory, not a file" : "not a regular file");
    }
    if (file.st_size == 0) return ConfigError("{} {} is empty", key, EscapeControls(path));
    if (file.st_size > kStoreBytesMax) {
      return ConfigError("{} {} is larger than {} MiB", key, EscapeControls(path),
                         kStoreBytesMax >> 20);
    }
  }
  absl::StatusOr<std::string> bytes = ReadFileBytes(path);
  if (bytes.ok()) return bytes;
  return ConfigError("{}: {}", key, EscapeControls(std::string(bytes.status().message())));
}

absl::StatusOr<StoreFiles> ReadStoreFiles(const Settings& settings) {
  StoreFiles files;
  ASSIGN_OR_RETURN(files.keystore,
                   ReadStoreFile("ssl.keystore.location", settings.keystore_location));
  ASSIGN_OR_RETURN(files.key, ReadStoreFile("ssl.key.location", settings.key_location));
  ASSIGN_OR_RETURN(files.truststore,
                   ReadStoreFile("ssl.truststore.location", settings.truststore_location));
  return files;
}

absl::StatusOr<KeyMaterial> ParseKeyMaterial(const Settings& settings, const StoreFiles& files) {
  ASSIGN_OR_RETURN(const Credentials credentials, ParseCredentials(settings, files));
  return ToKeyMaterial(credentials);
}

absl::StatusOr<KeyMaterial> LoadKeyMaterial(const Settings& settings) {
  ASSIGN_OR_RETURN(const StoreFiles files, ReadStoreFiles(settings));
  return ParseKeyMaterial(settings, files);
}

}  // namespace garam::tls
