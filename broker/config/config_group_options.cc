// The tables of what is set for groups, and for subscriptions to the metrics of clients.
#include <array>

#include "broker/config/config_registry.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr std::array kGroupOptions = {
    ConfigOption{"consumer.assignment.interval.ms", kInt, "1000",
                 "The minimum time between two assignments of a consumer-protocol group", 0},
    ConfigOption{"consumer.heartbeat.interval.ms", kInt, "5000",
                 "The heartbeat interval for members of a consumer-protocol group", 1},
    ConfigOption{"consumer.session.timeout.ms", kInt, "45000",
                 "The time without a heartbeat after which a member is removed from a "
                 "consumer-protocol group",
                 1},
    ConfigOption{"streams.assignment.interval.ms", kInt, "1000",
                 "The minimum time between two assignments of a streams group", 0},
    ConfigOption{"streams.heartbeat.interval.ms", kInt, "5000",
                 "The heartbeat interval for members of a streams group", 1},
    ConfigOption{"streams.initial.rebalance.delay.ms", kInt, "3000",
                 "How long an empty streams group waits for more members", 0},
    ConfigOption{"streams.num.standby.replicas", kInt, "0",
                 "The number of standby tasks for each stateful task", 0},
    ConfigOption{"streams.rack.aware.assignment.tags", kList, "",
                 "The client tags across whose values standby tasks are spread"},
    ConfigOption{
        "streams.session.timeout.ms", kInt, "45000",
        "The time without a heartbeat after which a member is removed from a streams group", 1},
};

// Nobody here receives such metrics, so clients are never asked for any.
constexpr std::array kClientMetricsOptions = {
    ConfigOption{"interval.ms", kInt, "300000", "How often a client sends its metrics", 100,
                 3600000},
    ConfigOption{"match", kList, "",
                 "The clients that the subscription applies to, as name=pattern"},
    ConfigOption{"metrics", kList, "",
                 "The prefixes of the metric names to collect; *: all metrics"},
};

}  // namespace

std::span<const ConfigOption> GroupOptions() { return kGroupOptions; }

std::span<const ConfigOption> ClientMetricsOptions() { return kClientMetricsOptions; }

}  // namespace garam
