"""The three sizes of a run."""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Size:
    """`bench/run --size NAME=VALUE` overrides a field."""

    rounds: int
    kafka_warm_s: float  # At most. The warm-up ends when the JVM has stopped compiling.
    java_warm_s: float  # The same for each workload of the Java client.
    settle_s: float  # The same load before each measurement.
    headline_s: float  # The measurements that have a target, and their cross-checks.
    window_s: float  # All other measurements.
    sustained_s: float  # S5.small and S7.replay; at most this long for the producer of S10.copy.
    idle_s: float
    stored_mb: int  # What S7 reads and S10 recovers.
    tool_records: int  # S2.tools, including the warm-up.
    partitions: int  # S5
    large_partitions: int  # S5.large
    return_s: float  # S5.large: how long the stall is watched after the killed broker has started again.
    restart_partitions: int  # S10.large
    connections: int  # S8
    kills: int  # S9: Garam's kills with librdkafka in a round. Every other case has fewer.
    mixed_s: float
    retained_mb: int  # What retention keeps of the mixed load, per broker.


SMOKE = Size(rounds=1, kafka_warm_s=1, java_warm_s=0.2, settle_s=0.1, headline_s=0.3, window_s=0.3, sustained_s=0.3,
             idle_s=0.5, stored_mb=30, tool_records=4000, partitions=60, large_partitions=200, return_s=1,
             restart_partitions=200, connections=200, kills=1, mixed_s=2, retained_mb=100)
FULL = Size(rounds=5, kafka_warm_s=300, java_warm_s=20, settle_s=0.5, headline_s=3, window_s=1.5, sustained_s=5,
            idle_s=4, stored_mb=1000, tool_records=800_000, partitions=1000, large_partitions=10_000, return_s=20,
            restart_partitions=18_000, connections=10_000, kills=4, mixed_s=900, retained_mb=3000)
QUICK = dataclasses.replace(FULL, rounds=1, stored_mb=500, connections=5000)
SIZES = {"smoke": SMOKE, "quick": QUICK, "full": FULL}


def override(size: Size, assignments: list[str]) -> Size:
    """Applies NAME=VALUE assignments. Raises ValueError for an unknown name or a value that is not positive."""
    kinds = {field.name: int if field.type is int else float for field in dataclasses.fields(Size)}
    for assignment in assignments:
        name, _, text = assignment.partition("=")
        if name not in kinds:
            raise ValueError(f"{name} is not one of {', '.join(kinds)}")
        value = kinds[name](text)
        if not 0 < value < float("inf"):
            raise ValueError(f"{name} must be positive")
        size = dataclasses.replace(size, **{name: value})  # type: ignore[arg-type]
    return size
