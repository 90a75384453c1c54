// MetadataGroup sends its image to a member that is far behind, or receives one.
#include <memory>
#include <string>
#include <utility>

#include "broker/cluster/metadata/metadata_group.h"
#include "broker/replica/shard.h"
#include "common/status.h"

namespace garam {
namespace {

// Above these sizes, the pool encodes and decodes a snapshot.
constexpr size_t kInlineSnapshotItemsMax = 1000;
constexpr size_t kInlineSnapshotBytesMax = size_t{32} << 10;

}  // namespace

void MetadataGroup::GiveCopy(CopyDone done) const {
  if (!open_ || applied_ > replica_.core().commit_index()) {
    return std::move(done)(
        MakeError(Errc::kNotLeader, "this broker has not loaded its metadata log"));
  }
  storage::Manifest manifest;
  manifest.next = {kMetadataGroup, applied_ + 1, Offset(0), applied_term_};
  manifest.terms.Append(applied_term_, applied_, Offset(0));
  manifest.configuration = replica_.log().ConfigurationAt(applied_);
  const MetadataSnapshot snapshot{image(), applied_term_};
  auto reply = [bytes = storage::EncodeManifest(manifest), snapshot,
                done = std::move(done)]() mutable {
    std::move(done)(CopyReply{std::move(bytes), EncodeMetadataSnapshot(snapshot)});
  };
  // The image keeps its topics encoded, so they do not count.
  const size_t items = snapshot.image->acls().size() + snapshot.image->scram_users().size();
  if (items <= kInlineSnapshotItemsMax) return reply();
  shard_.pool().Submit(std::move(reply));
}

// The replica does not close before `done` has run.
void MetadataGroup::KeepSnapshot(std::string snapshot,
                                 absl::AnyInvocable<void(const absl::Status&) &&> done) {
  auto keep = [this, done = std::move(done)](absl::StatusOr<MetadataSnapshot> decoded) mutable {
    if (!decoded.ok()) return std::move(done)(decoded.status());
    copied_ = *decoded;
    options_.keep_snapshot(*std::move(decoded), std::move(done));
  };
  if (snapshot.size() <= kInlineSnapshotBytesMax) return keep(DecodeMetadataSnapshot(snapshot));
  shard_.pool().Submit(
      [&home = shard_.executor(), bytes = std::move(snapshot), keep = std::move(keep)]() mutable {
        home.Post([decoded = DecodeMetadataSnapshot(bytes), keep = std::move(keep)]() mutable {
          keep(std::move(decoded));
        });
      });
}

void MetadataGroup::OnInstalled() {
  ++installs_;
  applying_ = false;
  const MetadataSnapshot copied = *std::exchange(copied_, std::nullopt);
  MetadataImage::Applied applied;
  applied.image = copied.image;
  applied.brokers_changed = true;
  applied.broker_configs_changed = true;
  applied.client_quotas_changed = true;
  applied.security_changed = true;
  const std::shared_ptr<const MetadataImage> before = image();
  before->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    if (copied.image->FindTopic(topic->id) == nullptr) applied.changed_topics.push_back(topic->id);
  });
  copied.image->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    const std::shared_ptr<const TopicImage> known = before->FindTopic(topic->id);
    if (known == nullptr || *known != *topic) applied.changed_topics.push_back(topic->id);
  });
  Publish(copied.image, copied.image->applied_index(), copied.term);
  options_.on_applied(applied);
}

}  // namespace garam
