#!/usr/bin/env python3
"""Makes Grafana's boards: each board below becomes grafana/dashboards/NAME.json.

usage: boards.py [--check]

With --check nothing is written, and the exit status is 1 if a file is not what this would write.
"""
import json
import pathlib
import sys
from dataclasses import dataclass, field
from typing import Any

FOLDER = pathlib.Path(__file__).resolve().parent / "grafana" / "dashboards"
SOURCE = {"type": "prometheus", "uid": "${datasource}"}  # Chosen at the top of each board.
COLUMNS = 24  # Of Grafana's grid.


@dataclass(frozen=True)
class Panel:
    """Curves, unless `kind` is "stat" (one large number) or "table" (the labels of each series)."""

    title: str
    help: str
    queries: dict[str, str]  # PromQL by legend.
    unit: str = "short"
    kind: str = "timeseries"
    red_from: float | None = None
    stacked: bool = False


@dataclass(frozen=True)
class Board:
    title: str
    help: str
    rows: list[list[Panel]]  # The panels of a row are equally wide.
    choices: dict[str, str] = field(default_factory=dict)  # What can be chosen at the top: label by metric.


def stat(title: str, help: str, query: str, unit: str = "short", red_from: float | None = None) -> Panel:
    return Panel(title, help, {"": query}, unit, "stat", red_from)


def slowest(histogram: str, by: str) -> str:
    """The time that 99 of 100 stay below."""
    return f"histogram_quantile(0.99, sum by ({by}, le) (rate({histogram}_bucket[$__rate_interval])))"


def grown(counter: str, window: str) -> str:
    """What increase() gives, and the value that a series which began in the window began with: the first failover
    makes new series, and increase() does not see their first step."""
    lowest = f"min_over_time({counter}[{window}])"
    return f"increase({counter}[{window}]) + ({lowest} unless {counter} offset {window} or {lowest} * 0)"


CHOSEN = '{group=~"$group", topic=~"$topic"}'
# When a group moves, Prometheus has the series of both coordinators until it has scraped the old one again.
PARTITION_LAG = f"max by (group, topic, partition) (garam_group_lag_records{CHOSEN})"
LAG = f"sum by (group, topic) ({PARTITION_LAG})"

LAG_BOARD = Board("Lag", "How far consumer groups are behind", [
    [
        stat("Records not read yet", "Of all chosen groups and topics.", f"sum({PARTITION_LAG})"),
        stat("Age of the oldest of them", "How late the slowest group is.", f"max(garam_group_lag_seconds{CHOSEN})",
             unit="s", red_from=30),
        stat("Members", "Consumers in the chosen groups.",
             'sum(max by (group) (garam_group_members{group=~"$group"}))'),
        stat("Rebalances", "How often partitions were dealt out anew, within the time that is shown.",
             'sum(increase(garam_group_rebalances_total{group=~"$group"}[$__range]))'),
    ],
    [
        Panel("Records not read yet, by group", "A curve that rises belongs to a group that reads too slowly.",
              {"{{group}}: {{topic}}": LAG}),
        Panel("Age of the oldest unread record", "What a reader gets now was written so long ago.",
              {"{{group}}: {{topic}}": f"max by (group, topic) (garam_group_lag_seconds{CHOSEN})"}, unit="s"),
    ],
    [
        Panel("Records not read yet, by partition", "One curve above the others: a slow consumer, or a key with "
              "very many records.", {"{{group}}: {{topic}}-{{partition}}": PARTITION_LAG}),
        Panel("Time until all is read", "If the group goes on as in the last minute. No curve: it does not catch up.",
              {"{{group}}: {{topic}}":
               f"{LAG} / (sum by (group, topic) (-deriv(garam_group_lag_records{CHOSEN}[1m])) > 0)"}, unit="s"),
    ],
    [
        Panel("Records written", "Each second.",
              {"{{topic}}": 'sum by (topic) (rate(kafka_server_brokertopicmetrics_messagesin_total{topic=~"$topic", '
                            'topic!=""}[$__rate_interval]))'}),
        Panel("Since the last commit", "A group that reads commits every few seconds.",
              {"{{group}}": 'time() - max by (group) (garam_group_last_commit_timestamp_seconds{group=~"$group"})'},
              unit="s"),
    ],
    [
        Panel("Rebalances, by reason", "Of all groups. join, leave: consumers came or went; timeout: one was silent; "
              "metadata: topics or subscriptions changed.",
              {"{{reason}}":
               f"sum by (reason) ({grown('garam_group_rebalance_duration_seconds_count', '$__rate_interval')})"}),
        Panel("Time that rebalances take", "Until every member has its partitions. 99 of 100 are faster.",
              {"{{reason}}": slowest("garam_group_rebalance_duration_seconds", "reason")}, unit="s"),
    ],
    [
        Panel("Transactions, by result", "Those that end, each second. abort: by the producer, or for it when its "
              "time was up.",
              {"{{result}}": "sum by (result) (rate(garam_transaction_duration_seconds_count[$__rate_interval]))"}),
        Panel("Age of the oldest open transaction", "Consumers that read committed records only wait for it.",
              {"{{instance}}": "garam_transactions_oldest_seconds"}, unit="s"),
    ],
], {"group": "garam_group_lag_records", "topic": "garam_group_lag_records"})

# The controller counts all of them. While there is none, the brokers count those that they know of.
LEADERLESS = "sum(kafka_controller_kafkacontroller_offlinepartitionscount) or sum(garam_leaderless_partitions)"

FAILOVER = Board("Failover", "What happens when a broker goes", [
    [
        stat("Brokers that answer", "Prometheus reaches them.", 'sum(up{job="kafka"})'),
        stat("Partitions without a leader", "Nobody can write to them or read from them.", LEADERLESS, red_from=1),
        stat("Partitions that lack replicas", "A replica is away or behind. Nothing is lost, but less may fail.",
             "sum(garam_under_replicated_partitions)", red_from=1),
        stat("Time without a leader", "Of all partitions together, within the time that is shown.",
             f"sum({grown('garam_partition_unavailable_seconds_total', '$__range')})", unit="s"),
    ],
    [
        Panel("Partitions led, by broker", "When a broker goes, the others take over what it led.",
              {"{{instance}}": "garam_raft_leaders"}, stacked=True),
        Panel("Partitions in trouble", "Without a leader for a moment; without all replicas until the broker is back.",
              {"without a leader": LEADERLESS, "lack replicas": "sum(garam_under_replicated_partitions)"}),
    ],
    [
        Panel("Produce and fetch requests", "A gap here is what clients notice.",
              {"{{api}}": 'sum by (api) (rate(garam_kafka_requests_total{api=~"Produce|Fetch"}[$__rate_interval]))'},
              unit="reqps"),
        Panel("New leaders, by reason", "timeout: the one before was gone; transfer: it handed over; start: there was "
              "none yet.",
              {"{{reason}}": f"sum by (reason) ({grown('garam_raft_leader_changes_total', '$__rate_interval')})"}),
    ],
    [
        Panel("Time that elections take", "99 of 100 are faster.",
              {"{{instance}}": slowest("garam_raft_election_duration_seconds", "instance")}, unit="s"),
        Panel("Left to copy", "Log entries that replicas lack before they are in sync again.",
              {"broker {{follower}}": "sum by (follower) (garam_raft_follower_lag_entries)"}),
    ],
    [
        Panel("Errors told to clients", "Each second. Clients look for the new leader by themselves after "
              "NOT_LEADER_OR_FOLLOWER.",
              {"{{api}}: {{error}}": "sum by (api, error) (rate(garam_request_errors_total[$__rate_interval]))"}),
        Panel("Copied to each broker", "What is written, and what a broker that is back has missed.",
              {"{{instance}}": "rate(kafka_server_brokertopicmetrics_replicationbytesin_total[$__rate_interval])"},
              unit="Bps"),
    ],
    [
        Panel("The controller", "The broker that decides for the cluster.",
              {"{{instance}}": "garam_broker_controller"}, stacked=True),
        Panel("Alerts that fire", "docs/monitoring.md says what each one means and what to do.",
              {"": 'sum by (alertname, instance, group, topic) (ALERTS{alertstate="firing"})'}, kind="table"),
    ],
])

NODE = Board("Node", "What each broker uses", [
    [
        Panel("Disk in use", "Of the disk that has the records.",
              {"{{instance}}": "1 - garam_disk_free_bytes / garam_disk_total_bytes"}, unit="percentunit"),
        Panel("Time that a flush to the disk takes", "99 of 100 are faster. Writers with acks=all wait for it.",
              {"{{instance}}": slowest("garam_log_fsync_duration_seconds", "instance")}, unit="s"),
    ],
    [
        Panel("Processor", "1 is one core.", {"{{instance}}": "rate(process_cpu_seconds_total[$__rate_interval])"}),
        Panel("Memory", "Resident memory.", {"{{instance}}": "process_resident_memory_bytes"}, unit="bytes"),
    ],
    [
        Panel("Received from clients", "Requests, records included.",
              {"{{instance}}": "rate(garam_kafka_request_bytes_total[$__rate_interval])"}, unit="Bps"),
        Panel("Sent to clients", "Answers, records included.",
              {"{{instance}}": "rate(garam_kafka_answer_bytes_total[$__rate_interval])"}, unit="Bps"),
    ],
    [
        Panel("Requests, by kind", "Of all brokers.",
              {"{{api}}": "sum by (api) (rate(garam_kafka_requests_total[$__rate_interval]))"}, unit="reqps"),
        Panel("Time until the answer", "99 of 100 are faster. A fetch may wait for records.",
              {"{{api}}": slowest("garam_request_duration_seconds", "api")}, unit="s"),
    ],
    [
        Panel("Event loops at work", "1: they have no time left, and clients wait.",
              {"{{instance}}": "1 - kafka_network_socketserver_networkprocessoravgidle_percent"}, unit="percentunit"),
        Panel("Threads for disks at work", "1: what has to be written or read waits for others.",
              {"{{instance}}": "1 - kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent"},
              unit="percentunit"),
    ],
    [
        Panel("Connections of clients", "Open ones.", {"{{instance}}": "garam_kafka_connections"}),
        Panel("Files and sockets in use", "1 is all that the process may open.",
              {"{{instance}}": "process_open_fds / process_max_fds"}, unit="percentunit"),
    ],
])

BOARDS = [LAG_BOARD, FAILOVER, NODE]


def thresholds(panel: Panel) -> dict[str, Any]:
    steps: list[dict[str, Any]] = [{"color": "green", "value": None}]
    if panel.red_from is not None:
        steps.append({"color": "red", "value": panel.red_from})
    return {"mode": "absolute", "steps": steps}


def look(panel: Panel) -> dict[str, Any]:
    """What differs between the kinds of panel."""
    defaults: dict[str, Any] = {"unit": panel.unit, "min": 0, "thresholds": thresholds(panel)}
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
    how = {"instant": True, "format": "table"} if panel.kind == "table" else {"range": True}
    return [{"refId": chr(ord("A") + i), "datasource": SOURCE, "expr": query, "legendFormat": legend, **how}
            for i, (legend, query) in enumerate(panel.queries.items())]


def panels(board: Board) -> list[dict[str, Any]]:
    made: list[dict[str, Any]] = []
    y = 0
    for row in board.rows:
        width, height = COLUMNS // len(row), 4 if row[0].kind == "stat" else 8
        for i, panel in enumerate(row):
            made.append({"id": len(made) + 1, "type": panel.kind, "title": panel.title, "description": panel.help,
                         "datasource": SOURCE, "gridPos": {"x": i * width, "y": y, "w": width, "h": height},
                         "targets": targets(panel), **look(panel)})
        y += height
    return made


def away() -> dict[str, Any]:
    """Marks the time during which a broker does not answer."""
    return {"name": "Broker away", "datasource": SOURCE, "enable": True, "iconColor": "red",
            "expr": 'up{job="kafka"} == bool 0', "step": "5s", "titleFormat": "{{instance}} is away"}


def choice(label: str, metric: str) -> dict[str, Any]:
    return {"name": label, "label": label.capitalize(), "type": "query", "datasource": SOURCE, "refresh": 2, "sort": 1,
            "query": f"label_values({metric}, {label})",
            "multi": True, "includeAll": True, "allValue": ".*", "current": {"text": "All", "value": ["$__all"]}}


def dashboard(board: Board) -> dict[str, Any]:
    return {
        "uid": f"garam-{board.title.lower()}", "title": board.title, "description": board.help, "tags": ["garam"],
        "schemaVersion": 39, "editable": True, "graphTooltip": 1, "refresh": "5s",
        "time": {"from": "now-15m", "to": "now"},
        "links": [{"type": "dashboards", "tags": ["garam"], "title": "Boards", "keepTime": True}],
        "annotations": {"list": [away()]},
        "templating": {"list": [
            {"name": "datasource", "label": "Data source", "type": "datasource", "query": "prometheus"},
            *(choice(label, metric) for label, metric in board.choices.items())]},
        "panels": panels(board),
    }


def main() -> int:
    stale = []
    for board in BOARDS:
        path = FOLDER / f"{board.title.lower()}.json"
        text = json.dumps(dashboard(board), indent=2) + "\n"
        if not path.exists() or path.read_text() != text:
            stale.append(path)
            if "--check" not in sys.argv:
                path.write_text(text)
    if stale and "--check" in sys.argv:
        print("run deploy/monitoring/boards.py: it would change", *(path.name for path in stale))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
