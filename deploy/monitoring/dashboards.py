#!/usr/bin/env python3
"""Generates the Grafana dashboards: each dashboard below becomes grafana/dashboards/NAME.json.

usage: dashboards.py [--check]

With --check, nothing is written, and the exit status is 1 if a file is out of date.
"""
import json
import pathlib
import sys
from dataclasses import dataclass, field
from typing import Any

DIRECTORY = pathlib.Path(__file__).resolve().parent / "grafana" / "dashboards"
SOURCE = {"type": "prometheus", "uid": "${datasource}"}  # Selected at the top of each dashboard.
COLUMNS = 24  # The width of Grafana's grid.


@dataclass(frozen=True)
class Panel:
    """A time series graph, unless `kind` is "stat" (one large number) or "table" (the labels of each series)."""

    title: str
    help: str
    queries: dict[str, str]  # PromQL by legend.
    unit: str = "short"
    kind: str = "timeseries"
    red_from: float | None = None
    stacked: bool = False
    empty: str = ""  # Replaces Grafana's "No data".


@dataclass(frozen=True)
class Dashboard:
    title: str
    help: str
    rows: list[list[Panel]]  # The panels of a row are equally wide.
    variables: dict[str, str] = field(default_factory=dict)  # Maps each selectable label to a metric with it.


def stat(title: str, help: str, query: str, unit: str = "short", red_from: float | None = None) -> Panel:
    return Panel(title, help, {"": query}, unit, "stat", red_from)


def tiered(title: str, help: str, queries: dict[str, str], unit: str = "short") -> Panel:
    """Only the brokers that use tiered storage have its series, so the panel does not show 0 for other clusters."""
    return Panel(f"Tiered storage: {title}", help, queries, unit, empty="No broker reports tiered storage")


def remote_rate(counter: str) -> str:
    return f"sum by (topic) (rate(kafka_server_brokertopicmetrics_remote{counter}_total[$__rate_interval]))"


def p99(histogram: str, by: str) -> str:
    """The query for the 99th percentile of a histogram."""
    return f"histogram_quantile(0.99, sum by ({by}, le) (rate({histogram}_bucket[$__rate_interval])))"


def growth(counter: str, window: str) -> str:
    """increase(), plus the initial value of each series that appeared within the window. The first failover creates
    new series, and increase() alone misses their first increment."""
    lowest = f"min_over_time({counter}[{window}])"
    return f"increase({counter}[{window}]) + ({lowest} unless {counter} offset {window} or {lowest} * 0)"


SELECTED = '{group=~"$group", topic=~"$topic"}'
# When a group moves, Prometheus has the series of both coordinators until it has scraped the old one again.
PARTITION_LAG = f"max by (group, topic, partition) (garam_group_lag_records{SELECTED})"
LAG = f"sum by (group, topic) ({PARTITION_LAG})"

LAG_DASHBOARD = Dashboard("Lag", "Lag of consumer groups and share groups, dead letters, rebalances and transactions", [
    [
        stat("Total lag", "Unconsumed records of the selected groups and topics.", f"sum({PARTITION_LAG})"),
        stat("Maximum time lag", "The age of the oldest unconsumed record.",
             f"max(garam_group_lag_seconds{SELECTED})", unit="s", red_from=30),
        stat("Members", "Consumers in the selected groups.",
             'sum(max by (group) (garam_group_members{group=~"$group"}))'),
        stat("Rebalances", "Rebalances of the selected groups in the selected time range.",
             'sum(increase(garam_group_rebalances_total{group=~"$group"}[$__range]))'),
    ],
    [
        Panel("Lag by group", "Unconsumed records. A rising line means that the group consumes too slowly.",
              {"{{group}}: {{topic}}": LAG}),
        Panel("Time lag by group", "The age of the group's oldest unconsumed record.",
              {"{{group}}: {{topic}}": f"max by (group, topic) (garam_group_lag_seconds{SELECTED})"}, unit="s"),
    ],
    [
        Panel("Lag by partition", "One line far above the others indicates a slow consumer or a hot key.",
              {"{{group}}: {{topic}}-{{partition}}": PARTITION_LAG}),
        Panel("Estimated time to catch up", "Based on the last minute. No line: the group is not catching up.",
              {"{{group}}: {{topic}}":
               f"{LAG} / (sum by (group, topic) (-deriv(garam_group_lag_records{SELECTED}[1m])) > 0)"}, unit="s"),
    ],
    [
        Panel("Records produced per second", "The produce rate of each selected topic.",
              {"{{topic}}": 'sum by (topic) (rate(kafka_server_brokertopicmetrics_messagesin_total{topic=~"$topic", '
                            'topic!~"|__consumer_offsets|__transaction_state"}[$__rate_interval]))'}),
        Panel("Time since last offset commit", "An active group usually commits every few seconds.",
              {"{{group}}": 'time() - max by (group) (garam_group_last_commit_timestamp_seconds{group=~"$group"})'},
              unit="s"),
    ],
    [
        Panel("Share groups: progress", "Offsets per second by which the start offset advances. It stops at a record "
              "that is not finished.",
              {"{{group}}: {{topic}}": f"sum by (group, topic) (max by (group, topic, partition) "
                                       f"(deriv(garam_share_group_start_offset{SELECTED}[1m])))"}),
        Panel("Share groups: delayed records", "Records of all groups that wait for their retry backoff.",
              {"delayed": "sum(garam_share_delayed_records)"}),
        Panel("Share groups: waiting dead letters", "Records whose dead letters are not stored yet. The start offset "
              "cannot pass them.",
              {"{{group}}: {{topic}}": f"sum by (group, topic) (max by (group, topic, partition) "
                                       f"(garam_share_group_archiving_records{SELECTED}))"}),
    ],
    [
        Panel("Share groups: deliveries", "Records per second of all groups. Released records and expired locks are "
              "delivered again.",
              {"acquired": "sum(rate(garam_share_acquired_records_total[$__rate_interval]))",
               "{{type}}": "sum by (type) (rate(garam_share_acknowledged_records_total[$__rate_interval]))",
               "lock expired": "sum(rate(garam_share_expired_locks_total[$__rate_interval]))"}),
        Panel("Share groups: dead letters written", "Per second, for all groups. A failed attempt is repeated.",
              {"written": "sum(rate(garam_share_dead_letters_written_total[$__rate_interval]))",
               "failed attempts": "sum(rate(garam_share_dead_letter_failures_total[$__rate_interval]))"}),
    ],
    [
        Panel("Rebalances by reason", "All groups. join, leave: a member joined or left; timeout: a member timed out; "
              "metadata: topics or subscriptions changed.",
              {"{{reason}}":
               f"sum by (reason) ({growth('garam_group_rebalance_duration_seconds_count', '$__rate_interval')})"}),
        Panel("Rebalance duration (p99)", "The time until every member has its assignment.",
              {"{{reason}}": p99("garam_group_rebalance_duration_seconds", "reason")}, unit="s"),
    ],
    [
        Panel("Transactions by result", "Completed transactions per second. abort includes transactions that "
              "timed out.",
              {"{{result}}": "sum by (result) (rate(garam_transaction_duration_seconds_count[$__rate_interval]))"}),
        Panel("Age of the oldest open transaction", "read_committed consumers cannot read past it.",
              {"{{instance}}": "garam_transactions_oldest_seconds"}, unit="s"),
    ],
], {"group": "garam_group_lag_records", "topic": "garam_group_lag_records"})

# The controller's count takes precedence, because a broker that is cut off sees no leaders.
LEADERLESS = "max(kafka_controller_kafkacontroller_offlinepartitionscount) or sum(garam_leaderless_partitions)"
UNDER_REPLICATED = "max(garam_cluster_under_replicated_partitions) or sum(garam_under_replicated_partitions)"
READ_ONLY = "sum(garam_read_only_partitions)"
# Long outages are sampled, and the brokers time the brief ones (docs/design/reporting.md).
IN_OUTAGE = f'({LEADERLESS}) > bool 0 or max(up{{job="kafka"}}) == bool 0'
TIME_WITHOUT_LEADER = (f"5 * sum_over_time(({IN_OUTAGE})[$__range:5s]) + "
                       "(max(increase(garam_brief_leaderless_seconds_total[$__range])) or vector(0))")

FAILOVER = Dashboard("Failover", "Availability and recovery when a broker fails", [
    [
        stat("Brokers up", "Brokers that Prometheus can scrape.", 'sum(up{job="kafka"})'),
        stat("Offline partitions", "Partitions without a leader. They reject writes, and serve reads only if "
             "they are read-only.", LEADERLESS, red_from=1),
        stat("Read-only partitions", "A majority of their replicas is down. Start the brokers under Brokers down. "
             "If their data is lost, run `garam cluster recover`.", READ_ONLY, red_from=1),
        stat("Under-replicated partitions", "A replica is down or behind. This includes offline partitions.",
             UNDER_REPLICATED, red_from=1),
        stat("Time without a leader", "The time in the selected range during which at least one partition had no "
             "leader. Outages of a second or more are measured in steps of 5 s.", TIME_WITHOUT_LEADER, unit="s"),
    ],
    [
        Panel("Leaders by broker", "When a broker fails, the other brokers take over leadership of its partitions.",
              {"{{instance}}": "garam_raft_leaders"}, stacked=True),
        Panel("Offline and under-replicated partitions", "After a broker fails, partitions are briefly offline, and "
              "under-replicated until the broker has returned and caught up.",
              {"offline": LEADERLESS, "read-only": READ_ONLY,
               "under-replicated": UNDER_REPLICATED}),
    ],
    [
        Panel("Produce and fetch requests", "A dip shows the interruption that clients see.",
              {"{{api}}": 'sum by (api) (rate(garam_kafka_requests_total{api=~"Produce|Fetch"}[$__rate_interval]))'},
              unit="reqps"),
        Panel("Leader changes by reason", "timeout: the previous leader failed; transfer: it transferred leadership; "
              "start: there was no previous leader.",
              {"{{reason}}": f"sum by (reason) ({growth('garam_raft_leader_changes_total', '$__rate_interval')})"}),
    ],
    [
        Panel("Election duration (p99)", "The 99th percentile of the duration of leader elections.",
              {"{{instance}}": p99("garam_raft_election_duration_seconds", "instance")}, unit="s"),
        Panel("Replication backlog", "Log entries that each broker's followers still need to catch up.",
              {"broker {{follower}}": "sum by (follower) (garam_raft_follower_lag_entries)"}),
    ],
    [
        Panel("Errors returned to clients", "Errors per second. Clients find the new leader automatically after "
              "NOT_LEADER_OR_FOLLOWER.",
              {"{{api}}: {{error}}": "sum by (api, error) (rate(garam_request_errors_total[$__rate_interval]))"}),
        Panel("Replication bytes in", "Replication traffic to each broker, including catch-up after a restart.",
              {"{{instance}}": "rate(kafka_server_brokertopicmetrics_replicationbytesin_total[$__rate_interval])"},
              unit="Bps"),
    ],
    [
        Panel("Active controller", "The node that manages the cluster metadata.",
              {"{{instance}}": "garam_broker_controller"}, stacked=True),
        Panel("Brokers down", "The brokers that Prometheus cannot scrape.",
              {"": 'count by (instance) (up{job="kafka"} == 0)'}, kind="table"),
        Panel("Degraded disks", "Disks that hang or are far slower than the others. Their brokers give up leadership.",
              {"": "max by (instance, path, cause) (garam_disk_degraded > 0)"}, kind="table"),
        Panel("Firing alerts", "docs/monitoring.md explains each alert and how to respond.",
              {"": 'sum by (alertname, instance, group, topic) (ALERTS{alertstate="firing"})'}, kind="table"),
    ],
])

NODE = Dashboard("Node", "Resource usage, security and tiered storage of each broker", [
    [
        Panel("Disk usage", "The used share of the disk that holds the data directory.",
              {"{{instance}}": "1 - garam_disk_free_bytes / garam_disk_total_bytes"}, unit="percentunit"),
        Panel("Fsync latency (p99)", "By default, producers with acks=all wait for fsync.",
              {"{{instance}}": p99("garam_log_fsync_duration_seconds", "instance")}, unit="s"),
    ],
    [
        Panel("CPU usage", "In cores.", {"{{instance}}": "rate(process_cpu_seconds_total[$__rate_interval])"}),
        Panel("Memory", "Resident memory.", {"{{instance}}": "process_resident_memory_bytes"}, unit="bytes"),
    ],
    [
        Panel("Bytes in from clients", "Request bytes, including records.",
              {"{{instance}}": "rate(garam_kafka_request_bytes_total[$__rate_interval])"}, unit="Bps"),
        Panel("Bytes out to clients", "Response bytes, including records.",
              {"{{instance}}": "rate(garam_kafka_answer_bytes_total[$__rate_interval])"}, unit="Bps"),
    ],
    [
        Panel("Requests by API", "The total for all brokers.",
              {"{{api}}": "sum by (api) (rate(garam_kafka_requests_total[$__rate_interval]))"}, unit="reqps"),
        Panel("Request latency (p99)", "Fetch latency includes the time spent waiting for records.",
              {"{{api}}": p99("garam_request_duration_seconds", "api")}, unit="s"),
    ],
    [
        Panel("Event loop utilization", "At 100%, the event loops are saturated and requests queue up.",
              {"{{instance}}": "1 - kafka_network_socketserver_networkprocessoravgidle_percent"}, unit="percentunit"),
        Panel("Disk thread utilization", "At 100%, disk reads and writes queue up.",
              {"{{instance}}": "1 - kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent"},
              unit="percentunit"),
    ],
    [
        Panel("Client connections", "Open client connections.", {"{{instance}}": "garam_kafka_connections"}),
        Panel("File descriptor usage", "Open files and sockets, as a share of the process's limit.",
              {"{{instance}}": "process_open_fds / process_max_fds"}, unit="percentunit"),
    ],
    [
        Panel("Logins", "Logins per second, by listener and result. The broker's log gives the cause of a failure.",
              {"{{listener}}: {{result}}": "sum by (listener, result) (rate(garam_logins_total[$__rate_interval]))"}),
        Panel("Pending logins", "Connections that have not completed their TLS handshake or SASL login.",
              {"{{instance}}": "garam_pending_logins"}),
        Panel("Access denials", "Operations per second that the ACLs deny. The broker's log names the missing ACL.",
              {"{{resource_type}}": "sum by (resource_type) (rate(garam_access_denials_total[$__rate_interval]))"}),
    ],
    [
        Panel("Time until certificates expire", "own: the listener's certificate; trusted: its trust store.",
              {"{{listener}}: {{kind}}":
               "min by (listener, kind) (garam_certificate_expiry_timestamp_seconds) - time()"}, unit="s"),
        Panel("Failed reloads", "Changed stores, JAAS files and key sets that a broker could not load.",
              {"{{instance}}": "increase(garam_security_reload_failures_total[$__rate_interval])"}),
    ],
    [
        tiered("remote size", "The bytes in the object store. A partition counts once its leader has listed its "
               "objects, so the line can dip during an outage.",
               {"{{topic}}": "sum by (topic) (kafka_server_brokertopicmetrics_remotelogsizebytes)"}, unit="bytes"),
        tiered("upload backlog", "Sealed segments that are not uploaded yet, in the partitions that have a leader. "
               "They stay on the brokers' disks.",
               {"{{topic}}": "sum by (topic) (kafka_server_brokertopicmetrics_remotecopylagbytes)"}, unit="bytes"),
        tiered("uploads and downloads", "The traffic with the object store. Downloads include read-ahead.",
               {"{{topic}}: upload": remote_rate("copybytes"), "{{topic}}: download": remote_rate("fetchbytes")},
               unit="Bps"),
    ],
    [
        tiered("errors", "Failed attempts per second. The brokers repeat them.",
               {"{{topic}}: upload": remote_rate("copyerrors"), "{{topic}}: download": remote_rate("fetcherrors"),
                "{{topic}}: deletion": remote_rate("deleteerrors")}),
        tiered("failing operations", "Operations whose last attempt has failed. That broker's log gives the cause.",
               {"{{instance}}": "sum by (instance) (garam_remote_failing_operations)"}),
        tiered("deleted topics", "Deleted topics that may still have objects. Each counts for at least 15 minutes.",
               {"topics": "max(garam_remote_deleted_topics)"}),
    ],
])

DASHBOARDS = [LAG_DASHBOARD, FAILOVER, NODE]


def thresholds(panel: Panel) -> dict[str, Any]:
    steps: list[dict[str, Any]] = [{"color": "green", "value": None}]
    if panel.red_from is not None:
        steps.append({"color": "red", "value": panel.red_from})
    return {"mode": "absolute", "steps": steps}


def display_options(panel: Panel) -> dict[str, Any]:
    """The display options that depend on the kind of panel."""
    defaults: dict[str, Any] = {"unit": panel.unit, "min": 0, "thresholds": thresholds(panel)}
    if panel.empty:
        defaults["noValue"] = panel.empty
    if panel.kind == "stat":
        return {"fieldConfig": {"defaults": defaults, "overrides": []},
                "options": {"reduceOptions": {"calcs": ["lastNotNull"]}, "colorMode": "value"}}
    if panel.kind == "table":
        return {"transformations": [{"id": "organize", "options": {"excludeByName": {"Time": True, "Value": True}}}]}
    defaults["custom"] = {"fillOpacity": 30 if panel.stacked else 5, "showPoints": "never",
                          "stacking": {"mode": "normal" if panel.stacked else "none"}}
    return {"fieldConfig": {"defaults": defaults, "overrides": []},
            "options": {"tooltip": {"mode": "multi", "sort": "desc"}}}


def targets(panel: Panel) -> list[dict[str, Any]]:
    # With a range query, a stat would keep showing its last value after the series had ended.
    query_options: dict[str, Any] = {"range": True} if panel.kind == "timeseries" else {"instant": True}
    if panel.kind == "table":
        query_options["format"] = "table"
    return [{"refId": chr(ord("A") + i), "datasource": SOURCE, "expr": query, "legendFormat": legend, **query_options}
            for i, (legend, query) in enumerate(panel.queries.items())]


def panels(dashboard: Dashboard) -> list[dict[str, Any]]:
    result: list[dict[str, Any]] = []
    y = 0
    for row in dashboard.rows:
        width, height = COLUMNS // len(row), 4 if row[0].kind == "stat" else 8
        for i, panel in enumerate(row):
            result.append({"id": len(result) + 1, "type": panel.kind, "title": panel.title, "description": panel.help,
                         "datasource": SOURCE, "gridPos": {"x": i * width, "y": y, "w": width, "h": height},
                         "targets": targets(panel), **display_options(panel)})
        y += height
    return result


def broker_down_annotation() -> dict[str, Any]:
    """Marks the time during which a broker is down."""
    return {"name": "Broker down", "datasource": SOURCE, "enable": True, "iconColor": "red",
            "expr": 'up{job="kafka"} == bool 0', "step": "5s", "titleFormat": "{{instance}} is down"}


def variable(label: str, metric: str) -> dict[str, Any]:
    return {"name": label, "label": label.capitalize(), "type": "query", "datasource": SOURCE, "refresh": 2, "sort": 1,
            "query": f"label_values({metric}, {label})",
            "multi": True, "includeAll": True, "allValue": ".*", "current": {"text": "All", "value": ["$__all"]}}


def dashboard_json(dashboard: Dashboard) -> dict[str, Any]:
    return {
        "uid": f"garam-{dashboard.title.lower()}", "title": dashboard.title, "description": dashboard.help,
        "tags": ["garam"],
        "schemaVersion": 39, "editable": True, "graphTooltip": 1, "refresh": "5s",
        "time": {"from": "now-15m", "to": "now"},
        "links": [{"type": "dashboards", "tags": ["garam"], "title": "Dashboards", "keepTime": True}],
        "annotations": {"list": [broker_down_annotation()]},
        "templating": {"list": [
            {"name": "datasource", "label": "Data source", "type": "datasource", "query": "prometheus"},
            *(variable(label, metric) for label, metric in dashboard.variables.items())]},
        "panels": panels(dashboard),
    }


def main() -> int:
    stale = []
    for dashboard in DASHBOARDS:
        path = DIRECTORY / f"{dashboard.title.lower()}.json"
        text = json.dumps(dashboard_json(dashboard), indent=2) + "\n"
        if not path.exists() or path.read_text() != text:
            stale.append(path)
            if "--check" not in sys.argv:
                path.write_text(text)
    if stale and "--check" in sys.argv:
        print("out of date; run deploy/monitoring/dashboards.py to regenerate:", *(path.name for path in stale))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
