// Internal topics have settings of their own, whoever makes them. And they follow the number of
// brokers (docs/design/membership.md#few-replicas): those made while there were few get replicas on
// later ones. The moves are ordinary ones (coordinator/metadata/controller/reassignment.h). Pure.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "common/ids.h"
#include "common/random.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/controller/internal_topic_settings.h"
#include "coordinator/metadata/controller/reassignment.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// Gives an internal topic what `spec` leaves open, and other topics nothing.
void CompleteInternal(TopicSpec& spec, const InternalTopicSettings& offsets,
                      const InternalTopicSettings& transactions);

// Partitions of internal topics that move at once: each has newcomers that read all of it.
inline constexpr size_t kRaisedAtOnceMax = 10;

// The moves that give partitions of internal topics more replicas, up to `wanted` each, on live
// brokers, spread as those of a new topic. Only where a majority survives more brokers than before:
// a second replica is one more that must not die. Nothing for partitions that are on their way.
std::vector<MoveSpec> PlanRaise(const MetadataImage& image, const std::set<NodeId>& live,
                                int32_t wanted, Random& random);

}  // namespace garam
