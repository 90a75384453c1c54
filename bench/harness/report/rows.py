"""The rows of the table: which metric of which measurement each one shows, and its target."""

import dataclasses
from collections.abc import Iterator

from harness.clients import STOCK_CLIENTS
from harness.report.targets import Target, at_least, at_most, beats_baseline, beats_kafka, near_floor
from harness.sizes import FULL, Size
from harness.trial import MODES, PROBE_PER_S


@dataclasses.dataclass(frozen=True)
class Metric:
    key: str
    label: str
    unit: str
    more_is_better: bool = False
    shows_worst: bool = False  # The highest sample of all rounds, instead of the median.
    is_ranked: bool = True  # False if neither a higher nor a lower value is better.


@dataclasses.dataclass(frozen=True)
class Row:
    title: str
    measurement: str
    metric: Metric
    target: Target | None = None
    floor: str | None = None  # The floor's measurement, if it has another name.
    kafka: str | None = None  # Kafka's measurement, if it has another name.
    kafka_on: str = "kafka"  # The system that Kafka's measurement ran on. Kafka's tool runs on Garam.


P50, P99, P999 = Metric("p50_us", "p50", "µs"), Metric("p99_us", "p99", "µs"), Metric("p999_us", "p99.9", "µs")
E2E_P50, E2E_P99 = Metric("e2e_p50_us", "to a consumer, p50", "µs"), Metric("e2e_p99_us", "to a consumer, p99", "µs")
REQUESTS = Metric("requests_per_s", "rate", "requests/s", more_is_better=True)
REQUEST_CPU = Metric("cpu_us_per_request", "broker CPU", "µs/request")
SWITCHES = Metric("switches_per_request", "context switches", "per request")
RATE = Metric("mb_per_s", "rate", "MB/s", more_is_better=True)
BYTE_CPU = Metric("cpu_s_per_gb", "broker CPU", "s/GB")
MACHINE_CPU = Metric("machine_cpu_s_per_gb", "machine CPU", "s/GB")
RSS, PEAK_RSS = Metric("rss_mib", "RSS", "MiB"), Metric("rss_peak_mib", "peak RSS", "MiB")
IDLE_CPU = Metric("cpu_percent", "broker CPU", "% of a core")
CREATION = Metric("seconds", "creation until all have leaders", "s")
PARTITION_RSS = Metric("kib_per_partition", "RSS growth", "KiB/partition")
STALL = Metric("stall_ms", "write stall", "ms")
WORST_STALL = Metric("stall_ms", "worst write stall", "ms", shows_worst=True)
OTHER_STALL = Metric("stall_ms", "stall of another topic", "ms")
IN_SYNC, TOTAL_CPU = Metric("in_sync_s", "until in sync", "s"), Metric("cpu_s", "broker CPU", "s")
BESIDE_REPLAYS = f"100 B at {PROBE_PER_S}/s beside 4 replaying consumers, defaults"
#: One value for each interval of the mixed load.
OVER_TIME = (RATE, P999, PEAK_RSS, Metric("disk_gb", "disk space", "GB"))
#: The targets for many partitions apply to these numbers of partitions.
TARGET_SIZE = FULL


def rows(title: str, measurement: str, *metrics: Metric | tuple[Metric, Target | None],
         floor: str | None = None, kafka: str | None = None, kafka_on: str = "kafka") -> Iterator[Row]:
    for entry in metrics:
        metric, target = entry if isinstance(entry, tuple) else (entry, None)
        yield Row(f"{title}, {metric.label}", measurement, metric, target, floor, kafka, kafka_on)


def empty_cluster(_: Size) -> Iterator[Row]:
    yield from rows("start of 3 brokers", "start", Metric("ready_s", "until ready", "s"))
    yield from rows("idle", "idle", RSS, IDLE_CPU)


def round_trip(_: Size) -> Iterator[Row]:
    for mode in MODES:
        raw = f"rtt 100 B {mode}"
        yield from rows(f"100 B, {mode}", raw, (P50, near_floor(2)), P99, P999, REQUEST_CPU, SWITCHES)
        yield from rows(f"100 B, {mode}, librdkafka", f"rtt librdkafka {mode}", (P50, beats_kafka(4)), P99,
                        (REQUEST_CPU, near_floor(2 if mode == "P" else 1.5)), floor=raw)
        yield from rows(f"100 B, {mode}, Java", f"rtt Java {mode}", P50, P99, floor=raw)
        yield from rows(f"1 KiB, {mode}", f"rtt 1 KiB {mode}", P50, P99)
        for rate in (100, 1000):
            yield from rows(f"100 B at {rate:,}/s, {mode}", f"rtt 100 B at {rate}/s {mode}", P50, P99, E2E_P50, E2E_P99)
    yield from rows("100 B, Garam F and Kafka P", "rtt 100 B F", P50, P99, kafka="rtt 100 B P")
    yield from rows("100 B, Garam F and Kafka P, librdkafka", "rtt librdkafka F", (P50, beats_kafka(2)), P99,
                    floor="rtt 100 B F", kafka="rtt librdkafka P")


def batches(_: Size) -> Iterator[Row]:
    judged = ((RATE, beats_kafka(3)), (BYTE_CPU, near_floor(1.25)), (PEAK_RSS, at_most(200)))
    several = ", 4 partitions a request"
    for mode in MODES:
        raw = f"produce acks=all {mode}"
        yield from rows(f"acks=all, {mode}", raw, *judged, MACHINE_CPU)
        yield from rows(f"acks=all, {mode}{several}", raw + several, *judged, floor=raw)
        yield from rows(f"acks=all, {mode}, librdkafka", f"produce librdkafka {mode}", *judged, floor=raw)
        yield from rows(f"acks=all, {mode}, Java", f"produce Java {mode}", RATE, BYTE_CPU, floor=raw)
        yield from rows(f"acks=all, {mode}, at half Kafka's rate", f"{raw} at half Kafka's rate", P99, BYTE_CPU)
        for acks in ("1", "0") if mode == "P" else ("1",):
            yield from rows(f"acks={acks}, {mode}", f"produce acks={acks} {mode}", RATE, BYTE_CPU)
    for suffix in ("", several):
        yield from rows(f"acks=all, Garam F and Kafka P{suffix}", f"produce acks=all F{suffix}", RATE, BYTE_CPU,
                        floor="produce acks=all F", kafka=f"produce acks=all P{suffix}")
    yield from rows("each system's kafka-producer-perf-test on Garam", "perf test of Garam", (RATE, beats_kafka(1.5)),
                    Metric("client_cpu_s_per_gb", "tool's CPU", "s/GB"), kafka="perf test of Kafka", kafka_on="garam")


def unbatched(_: Size) -> Iterator[Row]:
    for mode in MODES:
        yield from rows(f"100 B, {mode}", f"unbatched {mode}", REQUESTS, P99, REQUEST_CPU)
        yield from rows(f"100 B at 5,000/s, {mode}", f"unbatched at 5000/s {mode}", P50, P99)


def large_records(_: Size) -> Iterator[Row]:
    for mode in MODES:
        yield from rows(f"1 MiB, {mode}", f"large records {mode}", RATE, P99, PEAK_RSS)


def many_partitions(size: Size) -> Iterator[Row]:
    title, applies = f"{size.partitions:,} partitions", size.partitions == TARGET_SIZE.partitions
    yield from rows(title, "many partitions, creation P", CREATION)
    yield from rows(title, "many partitions, first write P", Metric("seconds", "creation until all have a record", "s"))
    yield from rows(f"{title}, idle", "many partitions, idle", (IDLE_CPU, at_most(2) if applies else None),
                    Metric("files", "open files", "per broker"))
    for mode in MODES:
        yield from rows(f"{title} at 20 MB/s, {mode}", f"many partitions at 20 MB/s {mode}", RATE, P99)
        yield from rows(f"{title}, {mode}", f"many partitions {mode}", RATE, BYTE_CPU, PEAK_RSS)
    yield from rows("12 partitions, Java, defaults", "Java defaults, few partitions", (RATE, beats_kafka(2)))
    yield from rows(f"{title}, Java, defaults", "Java defaults, many partitions",
                    (RATE, beats_kafka(1.5) if applies else None))
    cpu = Metric("cpu_us_per_append", "broker CPU", "µs per batch and replica")
    yield from rows(f"{title}, 1 KiB batches, defaults", "small batches", RATE,
                    (cpu, beats_baseline(2) if applies else None))


def large_cluster(size: Size) -> Iterator[Row]:
    def limit(value: float) -> Target | None:
        return at_most(value) if size.large_partitions == TARGET_SIZE.large_partitions else None

    title = f"{size.large_partitions:,} partitions"
    yield from rows(title, "large, creation", (CREATION, limit(5)))
    yield from rows(f"{title}, idle", "large, idle", (IDLE_CPU, limit(3)), PARTITION_RSS)
    yield from rows(f"{title}, kill -9", "large, kill",
                    (Metric("leaders_ms", "until all have leaders", "ms"), limit(500)), (OTHER_STALL, limit(300)))
    yield from rows(f"{title}, the broker's return", "large, return", IN_SYNC, (OTHER_STALL, limit(300)))


def consumers(count: int) -> str:
    return "1 consumer" if count == 1 else f"{count} consumers"


def fan_out(_: Size) -> Iterator[Row]:
    cpu = Metric("cpu_s_per_delivered_gb", "broker CPU", "s/GB delivered")
    for count in (1, 4, 16):
        yield from rows(f"{consumers(count)} at 10 MB/s", f"fan-out {count}", E2E_P50, E2E_P99, cpu)
    yield from rows("16 consumers at the highest rate", "fan-out, highest rate",
                    Metric("delivered_mb_per_s", "delivered", "MB/s", more_is_better=True), E2E_P99, cpu)


def catch_up(_: Size) -> Iterator[Row]:
    yield from rows("page cache", "fetch", (RATE, beats_kafka(1.25)), (BYTE_CPU, beats_kafka(1)))
    for client in STOCK_CLIENTS:
        yield from rows(f"page cache, {client}, first read", f"first fetch {client}", (RATE, beats_kafka(1)), BYTE_CPU)
        yield from rows(f"page cache, {client}", f"fetch {client}", (RATE, beats_kafka(1)), BYTE_CPU)
    yield from rows(BESIDE_REPLAYS, "beside replays", (P50, beats_kafka(1)), (P99, beats_kafka(1)),
                    (dataclasses.replace(RATE, label="consumers' rate"), beats_kafka(1)),
                    dataclasses.replace(REQUESTS, label="producer's rate", is_ranked=False))
    yield from rows("producer without consumers", "producer alone", P99)
    for count in (1, 4):
        yield from rows(f"cold, {consumers(count)}", f"cold read {count}", RATE,
                        (Metric("producer_p99_us", "producer's p99", "µs"), beats_kafka(10) if count == 4 else None),
                        Metric("disk_percent", "read from the disk", "% of the topic", is_ranked=False))


def idle_connections(size: Size) -> Iterator[Row]:
    yield from rows("100 B at 1,000/s without them", "without connections", P99)
    yield from rows(f"100 B at 1,000/s beside {size.connections:,}", "idle connections", P99)
    yield from rows(f"{size.connections:,} connections", "idle connections",
                    Metric("connect_s", "all connecting at once", "s"),
                    Metric("kib_per_connection", "RSS growth", "KiB/connection"))


def failover(_: Size) -> Iterator[Row]:
    checks = (Metric("lost", "most lost", "records", shows_worst=True),
              Metric("duplicated", "most duplicated", "records", shows_worst=True))
    yield from rows("SIGKILL, librdkafka", "failover librdkafka KILL", (STALL, at_most(150)),
                    (WORST_STALL, at_most(500)), *checks)
    yield from rows("SIGKILL, librdkafka, busy cores", "failover librdkafka KILL, busy cores", STALL,
                    (WORST_STALL, at_most(500)))
    yield from rows("SIGKILL, Java", "failover Java KILL", STALL)
    for name in ("KILL", "TERM", "STOP"):
        yield from rows(f"SIG{name}", f"failover direct {name}", STALL,
                        Metric("in_sync_ms", "return until in sync", "ms"))


def recovery(size: Size) -> Iterator[Row]:
    stored = f"{size.stored_mb:,} MB"
    yield from rows(f"restart of one broker with {stored}", "restart", IN_SYNC, TOTAL_CPU)
    yield from rows(f"kill -9 of all brokers with {stored}", "all killed", Metric("writable_s", "until writable", "s"),
                    IN_SYNC, TOTAL_CPU)
    copy = f"copy of {stored} to an empty broker"
    yield from rows(copy, "empty disk", (RATE, at_least(300)),
                    Metric("beside_mb_per_s", "rate beside a producer", "MB/s", is_ranked=False))
    for name, factor in (("p50", 3), ("p99", 2)):
        label = f"producer's {name}"
        yield from rows(copy, "empty disk", Metric(f"rest_{name}_us", f"{label} before", "µs"),
                        Metric(f"{name}_us", label, "µs"),
                        (Metric(f"{name}_factor", f"{label} relative to before", "times"), at_most(factor)))
    applies = size.restart_partitions == TARGET_SIZE.restart_partitions
    yield from rows(f"restart of a broker with {size.restart_partitions:,} partitions", "large restart",
                    Metric("leaders_s", "until all have leaders", "s"), (TOTAL_CPU, at_most(5) if applies else None))


def with_tls(_: Size) -> Iterator[Row]:
    for mode in MODES:
        yield from rows(f"round trip, 100 B, {mode}", f"TLS rtt {mode}", P50, P99)
        yield from rows(f"batches, acks=all, {mode}", f"TLS produce {mode}", RATE, BYTE_CPU)
    yield from rows("reading from the page cache", "TLS fetch", RATE, BYTE_CPU)


def mixed(size: Size) -> Iterator[Row]:
    yield from rows(f"for {size.mixed_s:,g} s", "mixed", *OVER_TIME,
                    Metric("compacted_mb", "size of the compacted topic", "MB", is_ranked=False))


SECTIONS = {
    "empty cluster": (empty_cluster,),
    "S1 round trip": (round_trip,),
    "S2 batches": (batches,),
    "S3 unbatched": (unbatched,),
    "S4 large records": (large_records,),
    "S5 many partitions": (many_partitions, large_cluster),
    "S6 fan-out": (fan_out,),
    "S7 reading": (catch_up,),
    "S8 idle connections": (idle_connections,),
    "S9 failover": (failover,),
    "S10 recovery": (recovery,),
    "TLS": (with_tls,),
    "mixed load": (mixed,),
}


def by_section(size: Size) -> dict[str, list[Row]]:
    return {section: [row for part in parts for row in part(size)] for section, parts in SECTIONS.items()}
