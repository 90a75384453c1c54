// The broker keys of share groups.
#include <array>

#include "broker/config/config_registry.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr std::array kShareOptions = {
    ConfigOption{"group.share.assignment.interval.ms", kInt, "1000",
                 "The minimum time between two assignments of a share group", 0},
    ConfigOption{"group.share.min.assignment.interval.ms", kInt, "0",
                 "The minimum value of the group configuration share.assignment.interval.ms", 0},
    ConfigOption{"group.share.max.assignment.interval.ms", kInt, "15000",
                 "The maximum value of the group configuration share.assignment.interval.ms", 0},
    ConfigOption{"group.share.heartbeat.interval.ms", kInt, "5000",
                 "The heartbeat interval for members of a share group", 1},
    ConfigOption{"group.share.min.heartbeat.interval.ms", kInt, "5000",
                 "The minimum value of the group configuration share.heartbeat.interval.ms", 1},
    ConfigOption{"group.share.max.heartbeat.interval.ms", kInt, "15000",
                 "The maximum value of the group configuration share.heartbeat.interval.ms", 1},
    ConfigOption{"group.share.session.timeout.ms", kInt, "45000",
                 "The time without a heartbeat after which a member is removed from a share group",
                 1},
    ConfigOption{"group.share.min.session.timeout.ms", kInt, "45000",
                 "The minimum value of the group configuration share.session.timeout.ms", 1},
    ConfigOption{"group.share.max.session.timeout.ms", kInt, "60000",
                 "The maximum value of the group configuration share.session.timeout.ms", 1},
    ConfigOption{"group.share.max.size", kInt, "200",
                 "The maximum number of members in a share group", 1, 1000},
    ConfigOption{"group.share.delivery.count.limit", kInt, "5",
                 "The maximum number of times that a record is delivered to a share group", 2, 10},
    ConfigOption{"group.share.min.delivery.count.limit", kInt, "2",
                 "The minimum value of the group configuration share.delivery.count.limit", 2, 5},
    ConfigOption{"group.share.max.delivery.count.limit", kInt, "10",
                 "The maximum value of the group configuration share.delivery.count.limit", 5, 25},
    ConfigOption{"group.share.record.lock.duration.ms", kInt, "30000",
                 "How long a member of a share group holds a record before it is delivered again",
                 1000, 3600000},
    ConfigOption{"group.share.min.record.lock.duration.ms", kInt, "15000",
                 "The minimum value of the group configuration share.record.lock.duration.ms", 1000,
                 30000},
    ConfigOption{"group.share.max.record.lock.duration.ms", kInt, "60000",
                 "The maximum value of the group configuration share.record.lock.duration.ms",
                 30000, 3600000},
    ConfigOption{"group.share.partition.max.record.locks", kInt, "2000",
                 "How many offsets of a partition a share group may fetch, counted from its first "
                 "unfinished record",
                 100, 10000},
    ConfigOption{"group.share.min.partition.max.record.locks", kInt, "100",
                 "The minimum value of the group configuration share.partition.max.record.locks",
                 100, 2000},
    ConfigOption{"group.share.max.partition.max.record.locks", kInt, "4000",
                 "The maximum value of the group configuration share.partition.max.record.locks",
                 2000, 10000},
    ConfigOption{"group.share.max.share.sessions", kInt, "2000",
                 "The maximum number of share sessions on this broker", 1},
    ConfigOption{"share.coordinator.write.timeout.ms", kInt, "5000",
                 "How long a partition's leader waits for the state of a share group to be stored",
                 1},
    ConfigOption{kDeadLetterPrefixKey, kString, "dlq.",
                 "The prefix that the name of a share group's dead-letter topic must have; if "
                 "empty, any name is allowed"},
    ConfigOption{kDeadLetterAutoCreateKey, kBoolean, "false",
                 "Whether a share group's dead-letter topic is created if it does not exist"},
};

}  // namespace

std::span<const ConfigOption> ShareOptions() { return kShareOptions; }

}  // namespace garam
