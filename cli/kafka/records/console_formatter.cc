#include "cli/kafka/records/console_formatter.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "cli/kafka/records/console_deserializers.h"
#include "cli/kafka/records/console_internal_topics.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using client::Properties;
using std::string_view;
using Warn = std::function<void(string_view)>;

class DefaultFormatter final : public Formatter {
 public:
  DefaultFormatter(const Properties& properties, const Warn& warn) {
    for (const auto& [name, field] : kFlags) {
      if (const auto found = properties.find(name); found != properties.end()) {
        this->*field = absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(found->second), "true");
      }
    }
    for (const auto& [name, field] : kTexts) {
      if (const auto found = properties.find(name); found != properties.end()) {
        this->*field = found->second;
      }
    }
    for (const auto& [name, field] : kDeserializers) {
      const auto found = properties.find(name);
      if (found == properties.end()) continue;
      this->*field = FindDeserializer(found->second);
      if (this->*field == nullptr) {
        warn(
            fmt::format("Unable to instantiate a deserializer from {}: only Kafka's deserializers "
                        "for numbers and text are built in. The raw bytes are printed instead.",
                        found->second));
      }
    }
  }

  absl::Status Write(const client::Record& record, std::string& out) override {
    // key.separator goes between the columns, and line.separator after the last one.
    std::vector<std::string> columns;
    if (timestamp_) columns.push_back(Timestamp(record));
    if (partition_) columns.push_back(fmt::format("Partition:{}", record.partition));
    if (offset_) columns.push_back(fmt::format("Offset:{}", record.offset));
    if (delivery_) {
      columns.push_back(record.delivery_count ? fmt::format("Delivery:{}", *record.delivery_count)
                                              : "Delivery:NOT_PRESENT");
    }
    if (epoch_) columns.emplace_back("Epoch:NOT_PRESENT");
    if (headers_) {
      ASSIGN_OR_RETURN(columns.emplace_back(), Headers(record.headers));
    }
    if (key_) {
      ASSIGN_OR_RETURN(columns.emplace_back(), Text(record.key, key_deserializer_));
    }
    if (value_) {
      ASSIGN_OR_RETURN(columns.emplace_back(), Text(record.value, value_deserializer_));
    }
    for (size_t i = 0; i < columns.size(); ++i) {
      out += columns[i];
      out += i + 1 < columns.size() ? separator_ : line_separator_;
    }
    return absl::OkStatus();
  }

 private:
  template <class Field>
  struct Property {
    string_view name;
    Field DefaultFormatter::* field;
  };
  static const Property<bool> kFlags[8];
  static const Property<std::string> kTexts[4];
  static const Property<Deserializer> kDeserializers[3];

  static std::string Timestamp(const client::Record& record) {
    switch (record.timestamp_type) {
      case client::Record::TimestampType::kCreateTime:
        return fmt::format("CreateTime:{}", record.timestamp_ms);
      case client::Record::TimestampType::kLogAppendTime:
        return fmt::format("LogAppendTime:{}", record.timestamp_ms);
      case client::Record::TimestampType::kNone:
        break;
    }
    return "NO_TIMESTAMP";
  }

  // A null is replaced by null.literal before the deserializer runs.
  absl::StatusOr<std::string> Text(const std::optional<string_view>& bytes,
                                   Deserializer deserializer) const {
    const string_view text = bytes.value_or(null_literal_);
    return deserializer == nullptr ? std::string(text) : deserializer(text);
  }

  absl::StatusOr<std::string> Headers(const std::vector<client::Header>& headers) const {
    if (headers.empty()) return "NO_HEADERS";
    std::string all;
    for (const client::Header& header : headers) {
      ASSIGN_OR_RETURN(const std::string value, Text(header.value, headers_deserializer_));
      if (!all.empty()) all += headers_separator_;
      all += fmt::format("{}:{}", header.key, value);
    }
    return all;
  }

  bool timestamp_ = false;
  bool partition_ = false;
  bool offset_ = false;
  bool delivery_ = false;
  bool epoch_ = false;
  bool headers_ = false;
  bool key_ = false;
  bool value_ = true;
  std::string separator_ = "\t";
  std::string line_separator_ = "\n";
  std::string headers_separator_ = ",";
  std::string null_literal_ = "null";
  Deserializer key_deserializer_ = nullptr;
  Deserializer value_deserializer_ = nullptr;
  Deserializer headers_deserializer_ = nullptr;
};

const DefaultFormatter::Property<bool> DefaultFormatter::kFlags[] = {
    {"print.timestamp", &DefaultFormatter::timestamp_},
    {"print.partition", &DefaultFormatter::partition_},
    {"print.offset", &DefaultFormatter::offset_},
    {"print.delivery", &DefaultFormatter::delivery_},
    {"print.epoch", &DefaultFormatter::epoch_},
    {"print.headers", &DefaultFormatter::headers_},
    {"print.key", &DefaultFormatter::key_},
    {"print.value", &DefaultFormatter::value_},
};
const DefaultFormatter::Property<std::string> DefaultFormatter::kTexts[] = {
    {"key.separator", &DefaultFormatter::separator_},
    {"line.separator", &DefaultFormatter::line_separator_},
    {"headers.separator", &DefaultFormatter::headers_separator_},
    {"null.literal", &DefaultFormatter::null_literal_},
};
const DefaultFormatter::Property<Deserializer> DefaultFormatter::kDeserializers[] = {
    {"key.deserializer", &DefaultFormatter::key_deserializer_},
    {"value.deserializer", &DefaultFormatter::value_deserializer_},
    {"headers.deserializer", &DefaultFormatter::headers_deserializer_},
};

class NoOpFormatter final : public Formatter {
 public:
  absl::Status Write(const client::Record&, std::string&) override { return absl::OkStatus(); }
};

}  // namespace

absl::StatusOr<std::unique_ptr<Formatter>> Formatter::Make(string_view name,
                                                           const Properties& properties,
                                                           const Warn& warn) {
  if (auto formatter = MakeInternalTopicFormatter(name)) return formatter;
  // The package since Kafka 4.0, and the package before it.
  string_view plain = name;
  for (const string_view package : {"org.apache.kafka.tools.consumer.", "kafka.tools."}) {
    if (plain.starts_with(package)) plain.remove_prefix(package.size());
  }
  if (plain.size() < name.size()) {
    // LoggingMessageFormatter logs each record too, at a level that Kafka's commands do not show.
    if (plain == "DefaultMessageFormatter" || plain == "LoggingMessageFormatter") {
      return std::make_unique<DefaultFormatter>(properties, warn);
    }
    if (plain == "NoOpMessageFormatter") return std::make_unique<NoOpFormatter>();
  }
  // A shell replaces $OffsetsMessageFormatter with nothing.
  const bool is_truncated =
      name.ends_with(".GroupMetadataManager") || name.ends_with(".TransactionLog");
  return absl::InvalidArgumentError(fmt::format(
      "{} is not available: this command cannot load Java classes. The built-in formatters are "
      "DefaultMessageFormatter, LoggingMessageFormatter, NoOpMessageFormatter, "
      "OffsetsMessageFormatter, GroupMetadataMessageFormatter, ConsumerGroupMessageFormatter and "
      "TransactionLogMessageFormatter in org.apache.kafka.tools.consumer.{}",
      name, is_truncated ? " Put a class name that contains $ in single quotes." : ""));
}

}  // namespace garam::cli
