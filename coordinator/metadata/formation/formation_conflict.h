// Tells clusters apart, and decides what a node does when it meets a node of another cluster
// (docs/design/membership.md#clusters-that-are-formed-again).
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "coordinator/metadata/image/formation_types.h"

namespace garam {

class MetadataImage;

// A hash of the founders' incarnations; never 0. Nodes exchange it, so it must not change.
uint64_t FormationIdOf(const FormationProposal& proposal);

bool IsSameCluster(const FormationProposal& one, const FormationProposal& other);

// Whether the node has formed its cluster, with the data directory that it has now.
bool IsFounder(const FormationStatus& node);

// Whether two clusters come from one configuration: they have the same cluster id, or a founder
// with the same node id and address.
bool HaveSameConfiguration(const FormationProposal& one, const FormationProposal& other);

// Whether clients have stored topics, ACLs, users, quotas or configs. Internal topics and initial
// users do not count, because brokers create them.
bool IsInUse(const MetadataImage& image);

// Whether `own` gives up its cluster for the different one of `other`. Never true both ways.
bool ShouldLeave(const FormationStatus& own, const FormationStatus& other);

// Tells an operator that the two nodes belong to different clusters, and what to do. If they have
// the same proposal, a recovery has fenced `other`.
std::string DescribeConflict(const FormationStatus& own, const FormationStatus& other);

}  // namespace garam
