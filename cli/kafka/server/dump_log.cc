// kafka-dump-log.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <ostream>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "cli/kafka/server/dump_log_segment.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

constexpr std::string_view kDumpNotSupported = "Not supported.";
constexpr std::string_view kDumpOfIndexes = "No effect, since Garam has no index files.";
constexpr Option kDumpLogOptions[] = {
    {"files", "REQUIRED: The segment files, separated by commas.", Option::Type::kText,
     "file1, file2, ..."},
    {"deep-iteration", "Print a line for each record, not only for each batch."},
    {"print-data-log", "Print each record with its key and value."},
    {"skip-record-metadata", "Print only the key and value of records, and no control records."},
    {"max-bytes", "Print at most this many bytes of batches from each file.",
     Option::Type::kInteger, "size"},
    {"key-decoder-class", "StringDecoder (the default), IntegerDecoder or LongDecoder.",
     Option::Type::kText, "class"},
    {"value-decoder-class", "The same for values.", Option::Type::kText, "class"},
    {"max-message-size", kDumpOfIndexes, Option::Type::kInteger, "size"},
    {"index-sanity-check", kDumpOfIndexes},
    {"verify-index-only", kDumpOfIndexes},
    {"cluster-metadata-decoder", kDumpNotSupported},
    {"offsets-decoder", kDumpNotSupported},
    {"remote-log-metadata-decoder", kDumpNotSupported},
    {"share-group-state-decoder", kDumpNotSupported},
    {"transaction-log-decoder", kDumpNotSupported},
};
constexpr Syntax kDumpLogSyntax{
    "Prints the record batches in segment files. It only reads them, so the broker may be running.",
    kDumpLogOptions};

absl::StatusOr<DumpSettings::Decoder> DumpDecoderOf(const Options& options,
                                                    std::string_view option) {
  const std::string given = options.Text(option).value_or("StringDecoder");
  const std::string name = given.substr(given.rfind('.') + 1);
  if (name == "StringDecoder") return DumpSettings::Decoder::kString;
  if (name == "IntegerDecoder") return DumpSettings::Decoder::kInteger;
  if (name == "LongDecoder") return DumpSettings::Decoder::kLong;
  return absl::InvalidArgumentError(
      fmt::format("Failed to load decoder class {}: only StringDecoder, IntegerDecoder and "
                  "LongDecoder are built in.",
                  given));
}

absl::StatusOr<DumpSettings> DumpSettingsOf(const Options& options) {
  RETURN_IF_ERROR(CheckRequired(options, {"files"}));
  RETURN_IF_ERROR(options.Check());
  for (const Option& option : kDumpLogOptions) {
    if (option.help != kDumpNotSupported || !options.Has(option.name)) continue;
    return absl::UnimplementedError(
        fmt::format("--{} is not supported. Without it, the command prints the batches and "
                    "records of the file without decoding them.",
                    option.name));
  }
  DumpSettings settings;
  ASSIGN_OR_RETURN(settings.key_decoder, DumpDecoderOf(options, "key-decoder-class"));
  ASSIGN_OR_RETURN(settings.value_decoder, DumpDecoderOf(options, "value-decoder-class"));
  settings.prints_data = options.Has("print-data-log") || options.Has("key-decoder-class") ||
                         options.Has("value-decoder-class");
  settings.prints_records = settings.prints_data || options.Has("deep-iteration");
  settings.skips_record_metadata = options.Has("skip-record-metadata");
  settings.batch_bytes_max = options.Number("max-bytes");
  if (settings.batch_bytes_max.value_or(0) < 0)
    return UsageError("--max-bytes must not be negative");
  return settings;
}

absl::Status CannotReadSegment(const std::string& path, std::string_view reason) {
  return absl::UnavailableError(fmt::format("cannot read {}: {}", path, reason));
}

absl::Status DumpSegmentAt(const std::string& path, const DumpSettings& settings,
                           Invocation& invocation) {
  const std::string name = std::filesystem::path(path).filename();
  int64_t base_offset = 0;
  if (!ParseNumber(name.substr(0, name.find('.')), base_offset)) {
    return CannotReadSegment(path, "the name of a segment begins with its first offset");
  }
  invocation.out << "Log starting offset: " << base_offset << "\n";
  // O_NONBLOCK: opening a pipe would wait for its writer.
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return CannotReadSegment(path, std::strerror(errno));
  const absl::Cleanup close_file = [descriptor] { close(descriptor); };
  struct stat about{};
  if (fstat(descriptor, &about) != 0) return CannotReadSegment(path, std::strerror(errno));
  if (!S_ISREG(about.st_mode)) return CannotReadSegment(path, "it is not a regular file");
  const auto read_at = [&](int64_t position, size_t count) -> absl::StatusOr<std::string> {
    std::string bytes(count, '\0');
    size_t filled = 0;
    while (filled < count) {
      const ssize_t got = pread(descriptor, bytes.data() + filled, count - filled,
                                position + static_cast<int64_t>(filled));
      if (got < 0) return CannotReadSegment(path, std::strerror(errno));
      if (got == 0) break;
      filled += static_cast<size_t>(got);
    }
    bytes.resize(filled);
    return bytes;
  };
  return DumpSegment({path, about.st_size, read_at}, settings, invocation.out, invocation.err);
}

absl::StatusOr<int> DumpFiles(Invocation& invocation, const Options& options) {
  ASSIGN_OR_RETURN(const DumpSettings settings, DumpSettingsOf(options));
  const std::vector<std::string> paths =
      absl::StrSplit(*options.Text("files"), ',', absl::SkipEmpty());
  int code = 0;
  for (const std::string& path : paths) {
    invocation.out << "Dumping " << path << "\n";
    const std::string suffix = std::filesystem::path(path).extension();
    absl::Status status;
    if (suffix == ".log") {
      status = DumpSegmentAt(path, settings, invocation);
    } else if (suffix.ends_with("index") || suffix == ".snapshot" || suffix == ".checkpoint") {
      status =
          CannotReadSegment(path, "Garam keeps indexes and snapshots in RocksDB, not in files");
    } else {
      invocation.err << "Ignoring unknown file " << path << "\n";
    }
    if (status.ok()) continue;
    invocation.err << status.message() << "\n";
    code = 1;
  }
  // A shell pattern expands to several words, of which --files takes only the first.
  for (const std::string& word : options.words()) {
    invocation.err << "Ignoring " << word << ": separate the files with commas\n";
  }
  return invocation.out.flush() ? code : 1;
}

}  // namespace

int RunKafkaDumpLog(Invocation& invocation) {
  return RunWithOptions(invocation, kDumpLogSyntax,
                        [&](const Options& options) { return DumpFiles(invocation, options); });
}

}  // namespace garam::cli
