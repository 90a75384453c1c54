#include "storage/stores/directory_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <iterator>
#include <memory>
#include <set>
#include <system_error>

namespace garam::storage {
namespace {

// The path of a directory ends with a slash, so that it sorts as its keys do.
class FileLister {
 public:
  FileLister(int root, const std::string& prefix, const std::string& after, size_t count)
      : root_(root), prefix_(prefix), after_(after), count_(count) {}

  absl::Status AddFilesOf(const std::string& directory) {
    for (std::string last; found_.size() < count_;) {
      ASSIGN_OR_RETURN(const std::set<std::string> paths, FirstPaths(directory, last));
      for (const std::string& path : paths) {
        if (found_.size() == count_) break;
        RETURN_IF_ERROR(path.ends_with('/') ? AddFilesOf(path) : AddFile(path));
      }
      // Otherwise some of the paths were empty directories, or have been deleted.
      if (paths.size() < count_) break;
      last = *paths.rbegin();
    }
    return absl::OkStatus();
  }

  std::vector<ObjectInfo> TakeFound() { return std::move(found_); }

 private:
  // The first `count_` paths after `last` that can belong to the page.
  absl::StatusOr<std::set<std::string>> FirstPaths(const std::string& directory,
                                                   const std::string& last) const {
    std::set<std::string> paths;
    std::string path;
    RETURN_IF_ERROR(VisitDirectory(root_, directory, [&](std::string_view name, bool is_directory) {
      path.assign(directory).append(name).append(is_directory ? "/" : "");
      const bool is_later = path > after_ || (is_directory && after_.starts_with(path));
      if (name.starts_with('.') || !is_later || path <= last || !path.starts_with(prefix_) ||
          (paths.size() == count_ && path > *paths.rbegin())) {
        return true;
      }
      paths.insert(path);
      if (paths.size() > count_) paths.erase(std::prev(paths.end()));
      return true;
    }));
    return paths;
  }

  absl::Status AddFile(const std::string& path) {
    struct stat facts{};
    if (fstatat(root_, path.c_str(), &facts, 0) != 0) {
      return IsPathMissing() ? absl::OkStatus() : LastSystemError();
    }
    if (S_ISREG(facts.st_mode)) found_.push_back({path, facts.st_size});
    return absl::OkStatus();
  }

  const int root_;
  const std::string& prefix_;
  const std::string& after_;
  const size_t count_;
  std::vector<ObjectInfo> found_;
};

bool IsDirectoryEntry(DIR* directory, const dirent& entry) {
  if (entry.d_type != DT_UNKNOWN && entry.d_type != DT_LNK) return entry.d_type == DT_DIR;
  struct stat facts{};
  return fstatat(dirfd(directory), entry.d_name, &facts, 0) == 0 && S_ISDIR(facts.st_mode);
}

}  // namespace

OpenedPath::OpenedPath(int directory, const std::string& path, int flags)
    : descriptor_(openat(directory, path.empty() ? "." : path.c_str(), flags | O_CLOEXEC, 0660)) {}

OpenedPath::~OpenedPath() {
  if (is_open()) close(descriptor_);
}

absl::Status LastSystemError() { return StoreError(std::generic_category().message(errno)); }

bool IsPathMissing() { return errno == ENOENT || errno == ENOTDIR; }

absl::Status VisitDirectory(
    int root, const std::string& path,
    const std::function<bool(std::string_view name, bool is_directory)>& visit) {
  const int descriptor =
      openat(root, path.empty() ? "." : path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return IsPathMissing() ? absl::OkStatus() : LastSystemError();
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(fdopendir(descriptor), &closedir);
  if (directory == nullptr) {
    absl::Status error = LastSystemError();
    close(descriptor);
    return error;
  }
  while (true) {
    errno = 0;
    const dirent* const entry = readdir(directory.get());
    if (entry == nullptr) return errno == 0 ? absl::OkStatus() : LastSystemError();
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;
    if (!visit(name, IsDirectoryEntry(directory.get(), *entry))) return absl::OkStatus();
  }
}

absl::StatusOr<ObjectPage> ListFiles(int root, const std::string& prefix, const std::string& after,
                                     size_t keys_max) {
  FileLister lister(root, prefix, after, keys_max + 1);
  RETURN_IF_ERROR(lister.AddFilesOf(prefix.substr(0, prefix.rfind('/') + 1)));
  ObjectPage page{.objects = lister.TakeFound()};
  page.has_more = page.objects.size() > keys_max;
  if (page.has_more) page.objects.pop_back();
  return page;
}

}  // namespace garam::storage
