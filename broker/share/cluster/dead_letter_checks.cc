#include "broker/share/cluster/dead_letter_checks.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "common/crc32c.h"
#include "common/records/record_batch.h"
#include "common/status.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {
namespace {

// A call between brokers carries at most 64 MiB.
constexpr int64_t kLetterBatchBytesLimit = int64_t{60} << 20;

absl::Status CheckAcceptsLetters(const std::string& topic, const TopicConfig& config) {
  if (IsInternalTopic(topic)) {
    return MakeError(Errc::kInvalidTopicName,
                     absl::StrCat("the internal topic ", topic, " cannot receive dead letters"));
  }
  if (!config.accepts_dead_letters) {
    return MakeError(Errc::kPolicyViolation,
                     absl::StrCat("topic ", topic,
                                  " does not accept dead letters; set "
                                  "errors.deadletterqueue.group.enable=true on it"));
  }
  if (!config.restore_id.empty()) {
    return MakeError(Errc::kPolicyViolation,
                     absl::StrCat("topic ", topic,
                                  " accepts no dead letters until garam restore or garam migrate "
                                  "--cut-over has finished"));
  }
  return absl::OkStatus();
}

// The records are not examined: they come from a broker, and the CRC covers them.
bool IsPlainBatch(std::string_view bytes) {
  if (bytes.size() <= RecordBatchView::kHeaderBytes) return false;
  const RecordBatchView batch(bytes.data());
  constexpr uint16_t kAllowedAttributes =
      RecordBatchView::kCodecBits | RecordBatchView::kLogAppendTimeBit;
  return batch.magic() == RecordBatchView::kMagic && batch.batch_length() > 0 &&
         batch.size_bytes() == bytes.size() && Crc32c(batch.checked_bytes()) == batch.crc() &&
         (batch.attributes() & ~kAllowedAttributes) == 0 &&
         batch.codec_bits() <= static_cast<uint8_t>(Compression::kZstd) &&
         batch.producer_id() == -1 && batch.record_count() > 0 &&
         batch.last_offset_delta() == batch.record_count() - 1;
}

}  // namespace

absl::Status CheckLetterTopic(const std::string& topic, const TopicConfig* config,
                              const DeadLetterPolicy& policy) {
  RETURN_IF_ERROR(CheckDeadLetterTopicName(topic, policy));
  if (config != nullptr) return CheckAcceptsLetters(topic, *config);
  return MakeError(Errc::kUnknownTopic, absl::StrCat("the dead-letter topic ", topic,
                                                     " does not exist; create it with "
                                                     "errors.deadletterqueue.group.enable=true"));
}

size_t LetterBatchBytesMax(const TopicConfig& config) {
  return static_cast<size_t>(
      std::min<int64_t>({config.max_message_bytes, config.segment_bytes, kLetterBatchBytesLimit}));
}

absl::Status CheckLetterBatch(std::string_view batch, const std::string& topic,
                              const TopicConfig& config) {
  RETURN_IF_ERROR(CheckAcceptsLetters(topic, config));
  if (batch.size() > LetterBatchBytesMax(config)) {
    return MakeError(Errc::kRecordTooLarge, "the batch is larger than max.message.bytes");
  }
  if (!IsPlainBatch(batch)) return MakeError(Errc::kCorruptRecord, "the batch is malformed");
  return absl::OkStatus();
}

}  // namespace garam
