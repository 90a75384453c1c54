"""Runs floor-bench with the shapes of the scenarios. A result has the name of the measurement that it limits."""

import json
from collections.abc import Iterator

from harness.clients import Result, output_of
from harness.driver import paths
from harness.sizes import Size
from harness.trial import MODES

#: The scenario, the measurement, and the size and number of the appends in flight.
SHAPES = (
    ("S1", "rtt 100 B", 100, 1),
    ("S1", "rtt 1 KiB", 1024, 1),
    ("S3", "unbatched", 100, 75),
    ("S2", "produce acks=all", 128 << 10, 30),
    ("S4", "large records", 1_048_000, 9),
)


def measure(size: Size, append_bytes: int, in_flight: int, mode: str) -> Result:
    paths.DATA.mkdir(parents=True, exist_ok=True)
    command = [paths.FLOOR, "--directory", paths.DATA, "--bytes", append_bytes, "--in-flight", in_flight,
               "--warmup", size.settle_s, "--seconds", size.window_s, *(["--fsync"] if mode == "F" else [])]
    result = json.loads(output_of(command))
    appends = result["latency_us"]["count"]
    megabytes = appends * append_bytes / 1e6
    latencies = {f"{name}_us": result["latency_us"][name] for name in ("p50", "p90", "p99", "p999", "max")}
    return (latencies if in_flight == 1 else {}) | {
        "requests_per_s": appends / result["seconds"],
        "mb_per_s": megabytes / result["seconds"],
        "cpu_us_per_request": 1e6 * result["replica_cpu_s"] / appends,
        "cpu_s_per_gb": 1000 * result["replica_cpu_s"] / megabytes,
    }


def measure_all(size: Size, scenarios: set[str]) -> Iterator[tuple[str, Result]]:
    for scenario, name, append_bytes, in_flight in SHAPES:
        for mode in MODES if scenario in scenarios else ():
            yield f"{name} {mode}", measure(size, append_bytes, in_flight, mode)
