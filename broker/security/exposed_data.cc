#include "broker/security/exposed_data.h"

#include <sys/stat.h>

#include <filesystem>

namespace garam {
namespace {

bool EverybodyCanEnter(const std::filesystem::path& path) {
  struct stat facts{};
  return ::stat(path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode) &&
         (facts.st_mode & S_IXOTH) != 0;
}

}  // namespace

bool IsDataExposed(const std::string& data_directory) {
  std::error_code error;  // The broker reports an unusable directory when it opens it.
  std::filesystem::path path;
  for (const std::filesystem::path& part : std::filesystem::canonical(data_directory, error)) {
    path /= part;
    if (!EverybodyCanEnter(path)) return false;
  }
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error)) {
    if (EverybodyCanEnter(entry->path())) return true;
  }
  return false;
}

}  // namespace garam
