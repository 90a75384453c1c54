#include "tests/sim/transactions/committed_reader.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam::sim {
namespace {

constexpr Duration kCommittedReadTimeout = Millis(500);
constexpr Duration kReadIntervalMax = Millis(2000);  // The end of a simulation waits for it.
constexpr size_t kReadBytesMax = 2000;
constexpr size_t kFinalReadBytesMax = 100'000;
constexpr double kRereadChance = 0.01;

}  // namespace

void CommittedReader::Stop() {
  stopped_ = true;
  next_.reset();
  ++request_;
}

bool CommittedReader::settled() const {
  return next_ && group_ != RaftGroupId(0) && *next_ >= oracle_.end_offset(group_);
}

std::string CommittedReader::ToString() const {
  return absl::StrCat("the reader of ", options_.target.topic, "-", options_.target.partition,
                      " is at ", next_.value_or(Offset(-1)).value(), " of ",
                      oracle_.end_offset(group_).value(), ", last response: ", last_response_);
}

void CommittedReader::Tick() {
  const Duration wait =
      stopped_ ? Millis(1)
               : std::min(world_.Around(options_.every) + Micros(100), kReadIntervalMax);
  world_.After(wait, [this] { Tick(); });
  if (world_.now() >= retry_at_) Read();
}

void CommittedReader::Read() {
  if (!stopped_ && world_.Chance(kRereadChance)) next_.reset();
  SimNode* node = workload_.BelievedLeader(options_.target);
  if (node == nullptr || (stopped_ && settled())) return;
  retry_at_ = world_.now() + kCommittedReadTimeout;
  workload_.OnPartition(
      *node, options_.target,
      [this, request = ++request_, next = next_](SimNode&, const auto& partition) {
        const Offset start = dynamic_cast<const DataPartition&>(*partition).start_offset();
        ReadSpec spec;
        spec.from = next.value_or(start);
        spec.isolation = Isolation::kReadCommitted;
        spec.bytes_max = stopped_ ? kFinalReadBytesMax : kReadBytesMax;
        spec.accepts_range = workload_.AcceptsRange();
        partition->Read(spec, [this, request, source = SourceOf(*partition),
                               from = spec.from](absl::StatusOr<ReadResult> result) {
          workload_.LoadRange(result);
          world_.After(Micros(10), [this, request, source, from, result = std::move(result)] {
            OnResponse(request, source, from, result);
          });
        });
      });
}

void CommittedReader::OnResponse(uint64_t request, const Source& source, Offset from,
                                 const absl::StatusOr<ReadResult>& result) {
  if (result.ok()) oracle_.OnReadCommitted(source, *result);
  if (request != request_) return;
  retry_at_ = world_.now();
  last_response_ = !result.ok() ? result.status().ToString()
                                : absl::StrCat(result->batches.size(), " batches, stable up to ",
                                               result->last_stable_offset.value());
  group_ = source.group;
  if (ErrcOf(result.status()) == Errc::kOffsetOutOfRange) next_.reset();  // The log start moved.
  if (!result.ok()) return;
  next_ = from;
  for (const Bytes& bytes : result->batches) {
    const RecordBatchView batch(bytes.data());
    if (batch.base_offset() > *next_ && !options_.compacted) {
      world_.Fail(
          absl::StrCat(ToString(), ": the response skips to offset ", batch.base_offset().value()));
    }
    next_ = batch.next_offset();
  }
}

}  // namespace garam::sim
