#include "broker/partition/tiering/remote_blocks.h"

#include <algorithm>
#include <utility>

#include "broker/partition/tiering/read_ahead.h"

namespace garam {
namespace {

constexpr size_t kJoinedBytesMax = 12 << 20;
constexpr Duration kBlockTrimInterval = Millis(250);
// How long a block stays unused, before and after a reader has reached its end.
constexpr Duration kBlockIdleMax = std::chrono::seconds(30);
constexpr Duration kFinishedBlockIdleMax = std::chrono::seconds(5);
// A consumer that got other records instead may process them for minutes.
constexpr Duration kUnreadBlockIdleMax = std::chrono::minutes(10);
// How long a block stays while downloads wait for memory: until its reader returns, and otherwise.
constexpr Duration kAwaitedBlockTurn = std::chrono::seconds(5);
constexpr Duration kBlockTurn = std::chrono::seconds(1);

}  // namespace

RemoteBlocks::RemoteBlocks(const TierContext& context, RemoteIndex& index)
    : context_(context), index_(index), trim_(context.executor(), [this] { Trim(); }) {}

RemoteBlocks::Entries::iterator RemoteBlocks::EntryOf(Offset offset) {
  const auto found = entries_.upper_bound(offset);
  return found != entries_.end() && found->second.base <= offset ? found : entries_.end();
}

RemoteBlocks::BlockPtr RemoteBlocks::Find(Offset offset) {
  const auto found = EntryOf(offset);
  return found == entries_.end() ? nullptr : found->second.block;
}

// Takes `done` and returns true if the block is in memory or is being downloaded.
bool RemoteBlocks::Await(Offset offset, MonoTime wanted_until, Done& done) {
  const auto found = EntryOf(offset);
  if (found == entries_.end()) return false;
  if (found->second.block != nullptr) {
    std::move(done)(found->second.block);
  } else {
    found->second.is_awaited = true;
    found->second.waiters.push_back(std::move(done));
    ExtendWait(offset, wanted_until);
  }
  return true;
}

void RemoteBlocks::ExtendWait(Offset offset, MonoTime wanted_until) {
  const auto found = EntryOf(offset);
  if (found == entries_.end()) return;
  found->second.wanted_until = std::max(found->second.wanted_until, wanted_until);
}

void RemoteBlocks::Load(Offset offset, MonoTime wanted_until, Done done) {
  if (Await(offset, wanted_until, done)) return;
  index_.Find(offset, [this, offset, wanted_until, done = std::move(done)](
                          const absl::StatusOr<RemoteIndex::Segment>& segment) mutable {
    if (!segment.ok()) return std::move(done)(segment.status());
    if (Await(offset, wanted_until, done)) return;
    const storage::BlockInfo& block = segment->trailer->BlockOf(offset);
    // Only blocks of overlapping segments can hide this one. They give way.
    for (auto at = entries_.upper_bound(offset); at != entries_.end() && at->first <= block.end;) {
      if (at->second.block == nullptr) {
        at->second.waiters.emplace_back(
            [this, offset, wanted_until, done = std::move(done)](const auto&) mutable {
              Load(offset, wanted_until, std::move(done));
            });
        return;
      }
      at = entries_.erase(at);
    }
    Entry& entry = entries_[block.end];
    entry.base = block.base;
    Await(offset, wanted_until, done);
    Queue(*segment, block);
  });
}

void RemoteBlocks::Queue(const RemoteIndex::Segment& segment, const storage::BlockInfo& block) {
  MemoryBudget& memory = context_.remote->block_memory();
  MemoryBudget::Charge charge;
  if (memory.TryCharge(block.size, charge)) return Download(segment, block, std::move(charge));
  // The callback keeps the budget alive until its charge is released.
  memory.WhenFits(block.size, context_.executor(),
                  [this, owner = lifetime_.token(), remote = context_.remote, segment,
                   block](MemoryBudget::Charge granted) {
                    if (!owner.ended()) OnMemoryGranted(segment, block, std::move(granted));
                  });
}

// The blocks of readers that have left would delay all others.
void RemoteBlocks::OnMemoryGranted(const RemoteIndex::Segment& segment,
                                   const storage::BlockInfo& block, MemoryBudget::Charge charge) {
  const auto at = entries_.find(block.end);
  if (context_.now() < at->second.wanted_until) return Download(segment, block, std::move(charge));
  Complete(at, absl::CancelledError("no reader waits for the block"));
}

void RemoteBlocks::Download(const RemoteIndex::Segment& segment, const storage::BlockInfo& block,
                            MemoryBudget::Charge charge) {
  entries_.at(block.end).charge = std::move(charge);
  context_.stats->fetch_requests.Add();
  context_.Run(
      RemoteStorage::Lane::kRead, lifetime_,
      [segment, block](const storage::PartitionObjects& objects) {
        return objects.GetBlock(segment.name, *segment.trailer, block);
      },
      [this, end = block.end](auto result) { OnDownloaded(end, std::move(result)); });
}

void RemoteBlocks::OnDownloaded(Offset end, absl::StatusOr<storage::Block> block) {
  const auto at = entries_.find(end);
  if (!block.ok()) {
    context_.stats->fetch_errors.Add();
    if (absl::IsNotFound(block.status())) index_.Clear();
    return Complete(at, block.status());
  }
  context_.stats->fetch_bytes.Add(block->info().size);
  Entry& entry = at->second;
  entry.block = std::make_shared<const storage::Block>(*std::move(block));
  entry.loaded_at = entry.used_at = context_.now();
  trim_.ArmNoLaterThan(context_.now() + kBlockTrimInterval);
  Complete(at, entry.block);
}

void RemoteBlocks::Complete(Entries::iterator at, const absl::StatusOr<BlockPtr>& result) {
  std::vector<Done> waiters = std::exchange(at->second.waiters, {});
  if (!result.ok()) entries_.erase(at);
  for (Done& done : waiters) std::move(done)(result);
}

void RemoteBlocks::OnRead(const storage::Block& block, Offset next, bool may_repeat) {
  const Offset end = block.info().end;
  const auto at = entries_.find(end);
  if (at == entries_.end()) return;
  Entry& entry = at->second;
  entry.used_at = context_.now();
  if (!entry.first_read_at) entry.first_read_at = entry.used_at;
  entry.is_finished = next == end && !may_repeat;
  // A reader that may repeat has finished a block when it reads the following one.
  if (const auto before = entries_.find(block.info().base);
      may_repeat && before != entries_.end()) {
    before->second.is_finished = true;
    if (IsExpired(before->second)) entries_.erase(before);
  }
  if (next != end) return;
  const size_t window =
      NextReadAhead(entry.window, entry.used_at - entry.loaded_at, Find(end) != nullptr);
  if (IsExpired(entry)) entries_.erase(at);
  ReadAhead(end, window, window);
}

// Read-ahead leaves half of the memory to the blocks that readers are waiting for.
void RemoteBlocks::ReadAhead(Offset from, size_t count, size_t window) {
  for (auto at = EntryOf(from); count > 0 && at != entries_.end(); at = EntryOf(from)) {
    count -= std::min(count, at->second.blocks);
    at->second.window = std::max(at->second.window, window);
    from = at->first;
  }
  const MemoryBudget& memory = context_.remote->block_memory();
  if (count == 0 || !IsRemoteOnly(from) || memory.used() > memory.bytes_max() / 2 ||
      std::exchange(is_finding_ahead_, true)) {
    return;
  }
  index_.Find(from, [this, from, count, window](const absl::StatusOr<RemoteIndex::Segment>& found) {
    is_finding_ahead_ = false;
    if (!found.ok()) return;  // The reader gets the error when it asks for this offset.
    const bool is_fast = window == kReadAheadBlocksMax;
    if (EntryOf(from) == entries_.end() && !DownloadAhead(*found, from, is_fast)) return;
    if (is_fast) FindTrailerAhead(found->name.end);
    ReadAhead(from, count, window);
  });
}

// Returns whether the download has begun. Two blocks in one request cost the store less.
bool RemoteBlocks::DownloadAhead(const RemoteIndex::Segment& segment, Offset from, bool may_join) {
  const auto next = entries_.upper_bound(from);
  const bool is_last = next == entries_.end();
  storage::BlockInfo block = segment.trailer->BlockOf(from);
  if (!is_last && next->first <= block.end) return false;
  MemoryBudget& memory = context_.remote->block_memory();
  size_t blocks = 1;
  if (may_join && block.end < segment.name.end && IsRemoteOnly(block.end)) {
    const storage::BlockInfo& second = segment.trailer->BlockOf(block.end);
    const bool is_missing = is_last || second.end <= next->second.base;
    const size_t bytes = size_t{block.size} + second.size;
    if (is_missing && bytes <= kJoinedBytesMax && memory.used() + bytes <= memory.bytes_max() / 2) {
      block = storage::JoinBlocks(block, second);
      ++blocks;
    }
  }
  MemoryBudget::Charge charge;
  if (!memory.TryCharge(block.size, charge)) return false;
  entries_[block.end] = {.base = block.base, .blocks = blocks};
  Download(segment, block, std::move(charge));
  return true;
}

// The read-ahead would otherwise wait for a trailer at the beginning of each segment.
void RemoteBlocks::FindTrailerAhead(Offset offset) {
  if (!IsRemoteOnly(offset) || std::exchange(trailer_ahead_, offset) == offset) return;
  index_.Find(offset, [](const absl::StatusOr<RemoteIndex::Segment>& /*segment*/) {});
}

bool RemoteBlocks::IsRemoteOnly(Offset offset) const {
  return offset < std::min(context_.log().local_start_offset(), context_.state()->end);
}

bool RemoteBlocks::IsExpired(const Entry& entry) const {
  if (entry.block == nullptr) return false;
  const MemoryBudget& memory = context_.remote->block_memory();
  const MonoTime now = context_.now();
  if (entry.is_finished && memory.used() > memory.bytes_max() / 4) return true;
  if (memory.has_waiters()) {
    if (entry.is_finished) return true;
    if (entry.first_read_at) return now - *entry.first_read_at >= kBlockTurn;
    return now - entry.loaded_at >= (entry.is_awaited ? kAwaitedBlockTurn : kBlockTurn);
  }
  if (entry.is_awaited && !entry.first_read_at && memory.used() <= memory.bytes_max() / 2) {
    return now - entry.loaded_at >= kUnreadBlockIdleMax;
  }
  return now - entry.used_at >= (entry.is_finished ? kFinishedBlockIdleMax : kBlockIdleMax);
}

void RemoteBlocks::Trim() {
  std::erase_if(entries_, [this](const auto& entry) { return IsExpired(entry.second); });
  if (!entries_.empty()) trim_.ArmNoLaterThan(context_.now() + kBlockTrimInterval);
}

}  // namespace garam
