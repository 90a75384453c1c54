#include "bench/load/tail_reader.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "client/async/cluster.h"
#include "common/records/record_batch.h"

namespace garam::experiment {

absl::StatusOr<std::unique_ptr<TailReader>> TailReader::Open(async::Poller& poller,
                                                             const async::Endpoint& leader,
                                                             std::string topic, int32_t partition,
                                                             ArrivalMatcher* matcher) {
  ASSIGN_OR_RETURN(const int64_t end, async::EndOffset(leader, topic, partition));
  std::unique_ptr<TailReader> reader(new TailReader(std::move(topic), partition, end, matcher));
  ASSIGN_OR_RETURN(reader->connection_, async::Connection::Open(poller, leader, reader.get()));
  reader->Ask();
  return reader;
}

TailReader::TailReader(std::string topic, int32_t partition, int64_t next_offset,
                       ArrivalMatcher* matcher)
    : topic_(std::move(topic)),
      partition_(partition),
      matcher_(matcher),
      next_offset_(next_offset) {}

void TailReader::Ask() {
  connection_->SendOwned(
      async::FetchRequest(topic_, {{partition_, next_offset_}}, async::FetchLimits{}), 0);
}

void TailReader::OnAnswer(async::Connection&, int64_t, std::string_view body) {
  const int64_t now = async::NowNs();
  const absl::StatusOr<std::vector<async::FetchedPartition>> fetched = async::ParseFetch(body);
  status_ = fetched.status();
  if (!status_.ok()) return;
  for (const async::FetchedPartition& partition : *fetched) {
    if (partition.error != 0) {
      status_ = MakeError(Errc::kUnknown, absl::StrCat("fetch returned error ", partition.error));
      return;
    }
    std::string_view left = partition.records;
    while (left.size() >= RecordBatchView::kHeaderBytes) {
      const RecordBatchView batch(left.data());
      if (batch.batch_length() < 0 || batch.size_bytes() > left.size()) break;
      // The producer knows a batch by its first offset.
      matcher_->OnSeen(batch.base_offset().value(), batch.base_offset().value() + 1, now);
      next_offset_ = batch.next_offset().value();
      left.remove_prefix(batch.size_bytes());
    }
  }
  Ask();
}

void TailReader::OnClosed(async::Connection&) {
  status_ = MakeError(Errc::kUnknown, "the consumer's connection was closed");
}

}  // namespace garam::experiment
