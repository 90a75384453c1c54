#include "security/tls/revocation_file.h"

#include "common/escape.h"
#include "common/text/text_file.h"
#include "security/tls/key_material.h"
#include "security/tls/revocation_lists.h"

namespace garam::tls {

absl::StatusOr<std::shared_ptr<RevocationFile>> RevocationFile::Open(std::string path) {
  std::shared_ptr<RevocationFile> file(new RevocationFile(std::move(path)));
  RETURN_IF_ERROR(file->Reload().status());
  return file;
}

absl::StatusOr<bool> RevocationFile::Reload() {
  const MutexLock load_lock(load_mutex_);
  absl::StatusOr<std::string> bytes = ReadStoreFile(kCrlLocationKey, path_);
  if (version_ > 0 && bytes == last_read_) return false;
  last_read_ = std::move(bytes);
  RETURN_IF_ERROR(last_read_.status());
  auto lists = RevocationLists::Parse(*last_read_);
  if (!lists.ok()) {
    return ErrorAt(fmt::format("{} {} ", kCrlLocationKey, EscapeControls(path_)), lists.status());
  }
  const MutexLock lock(lists_mutex_);
  lists_.swap(*lists);  // The previous lists are freed outside the lock.
  ++version_;
  return true;
}

std::shared_ptr<const RevocationLists> RevocationFile::lists() const {
  const MutexLock lock(lists_mutex_);
  return lists_;
}

std::optional<RevocationExpiry> RevocationFile::NextExpiry() const { return lists()->NextExpiry(); }

}  // namespace garam::tls
