#include "storage/stores/directory_store.h"

#include <fmt/format.h>

#include <filesystem>
#include <type_traits>
#include <utility>

#include "common/logging.h"
#include "security/http/run_on_thread.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/text.h"
#include "storage/stores/basic_store.h"
#include "storage/stores/store_directory.h"

namespace garam::storage {
namespace {

// Each step that hangs keeps its thread, and up to a block of memory.
constexpr int kDirectoryStepsMax = 64;
// After a cancellation, a working file system has this long to delete an unfinished upload.
constexpr Duration kCancelledStepTimeout = Millis(500);
constexpr Duration kDirectoryOpenTimeout = std::chrono::seconds(2);

absl::Status DirectoryHangs() { return StoreError("the store's file system does not respond"); }

class DirectoryStore final : public BasicStore {
 public:
  explicit DirectoryStore(const StoreSettings& settings)
      : BasicStore(settings.root, settings),
        timeout_(settings.timeout),
        directory_(std::make_shared<StoreDirectory>(settings.root)) {}

  // Fails only if the root cannot be created. A volume may be mounted or may respond later, so each
  // call reports those problems.
  absl::Status Open(const StoreSettings& settings);

 private:
  absl::Status Write(const std::string& key, Upload& upload) override;
  absl::StatusOr<Bytes> Read(const std::string& key, int64_t position, size_t size) override {
    return Run([=](StoreDirectory& directory) { return directory.Read(key, position, size); });
  }
  absl::StatusOr<ObjectPage> ListKeys(const std::string& prefix, const std::string& after,
                                      size_t keys_max) override {
    return Run(
        [=](StoreDirectory& directory) { return directory.ListKeys(prefix, after, keys_max); });
  }
  absl::Status Remove(const std::string& key) override {
    return Run([=](StoreDirectory& directory) { return directory.Remove(key); });
  }

  template <class Step>
  std::invoke_result_t<Step&, StoreDirectory&> Run(Step step) {
    if (directory_.use_count() > kDirectoryStepsMax) return DirectoryHangs();
    return RunWithin(timeout_, std::move(step));
  }
  // Runs `step` on another thread, so that a hung file system causes a timeout.
  template <class Step>
  std::invoke_result_t<Step&, StoreDirectory&> RunWithin(Duration timeout, Step step) {
    const MonoTime begin = SystemClock().Mono();
    return http_client::RunOnThread(
        [directory = directory_, step = std::move(step)]() mutable { return step(*directory); },
        [&] {
          const Duration waited = SystemClock().Mono() - begin;
          if (waited >= timeout) return DirectoryHangs();
          return waited < kCancelledStepTimeout ? absl::OkStatus() : cancellation().Check();
        });
  }

  const Duration timeout_;
  const std::shared_ptr<StoreDirectory> directory_;  // Each running step has a reference.
};

absl::Status DirectoryStore::Open(const StoreSettings& settings) {
  const auto open = [root = settings.root,
                     creates = settings.creates_root](StoreDirectory& directory) {
    std::error_code error;
    if (creates) std::filesystem::create_directories(root, error);
    directory.OpenRoot().IgnoreError();  // It records the root's identity.
    return absl::StatusOr<std::error_code>(error);
  };
  const absl::StatusOr<std::error_code> opened = RunWithin(kDirectoryOpenTimeout, open);
  if (!opened.ok()) {
    LogWarn("cannot open {}, and will retry: {}", sasl::Excerpt(settings.root),
            std::string(opened.status().message()));
  }
  const std::error_code error = opened.value_or(std::error_code());
  if (!error) return absl::OkStatus();
  return sasl::InvalidSetting(fmt::format("cannot create the store's directory {}: {}",
                                          sasl::Excerpt(settings.root), error.message()));
}

absl::Status DirectoryStore::Write(const std::string& key, Upload& upload) {
  const auto begin = [name = sasl::EncodeBase64Url(sasl::SecureRandomBytes(15))](
                         StoreDirectory& directory) { return directory.BeginUpload(name); };
  ASSIGN_OR_RETURN(std::shared_ptr<UnfinishedUpload> file, Run(begin));
  const absl::Status sent = upload.Send([&](std::string_view bytes) {
    return Run([file, copy = std::string(bytes)](StoreDirectory&) { return file->Append(copy); });
  });
  // The last step destroys the file, because that can hang too.
  const absl::Status published =
      RunWithin(timeout_, [file = std::move(file), key, sent](StoreDirectory&) {
        return sent.ok() ? file->Publish(key) : sent;
      });
  return sent.ok() ? published : sent;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenDirectoryStore(const StoreSettings& settings) {
  auto store = std::make_unique<DirectoryStore>(settings);
  RETURN_IF_ERROR(store->Open(settings));
  return store;
}

}  // namespace garam::storage
