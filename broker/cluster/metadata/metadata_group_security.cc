// MetadataGroup stores a SecurityMark before it applies a change of the ACLs or the SCRAM users.
#include "broker/cluster/metadata/metadata_group.h"
#include "broker/replica/shard.h"
#include "common/logging.h"

namespace garam {

// An entry can be committed before this broker has stored it. A restart without a controller could
// never reach a mark that is ahead of the local log, so the mark waits for the log.
void MetadataGroup::MaybeStoreMark() {
  if (!next_mark_ || storing_mark_ || !open_) return;
  if (replica_.core().durable_index() < next_mark_->index && !replica_.held()) return;
  storing_mark_ = true;
  options_.keep_security_mark(*next_mark_, [this, mark = *next_mark_](const absl::Status& kept) {
    // A full disk must not keep a revoked right in force.
    if (!kept.ok()) {
      LogWarn("cannot record a change of the ACLs or users before applying it: {}",
              kept.ToString());
    }
    storing_mark_ = false;
    mark_ = mark;
    if (next_mark_ == mark) next_mark_.reset();
    MaybeStoreMark();
    if (open_) ApplyNext();
  });
}

// A hung disk must not keep a revoked right in force, nor hide later changes from clients. The mark
// is then stored when the disk works again.
bool MetadataGroup::AwaitsMark() const { return next_mark_ && !options_.disk_hangs(); }

void MetadataGroup::ApplyIfDiskHangs() {
  if (open_ && next_mark_ && apply_timer_ == kNoTimer && !AwaitsMark()) ApplyAt(shard_.now());
}

bool MetadataGroup::HasNewestKnownSecurity() const {
  return open_ && !replica_.core().has_live_leader() &&
         SecurityMark{applied_term_, applied_} >= mark_;
}

}  // namespace garam
