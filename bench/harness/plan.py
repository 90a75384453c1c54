"""The steps of a round, their selection by --only, and the order of the systems."""

import dataclasses
import enum
import functools
from collections.abc import Callable, Mapping

from harness.scenarios import (connections, encrypted, failover, mixed, partitions, reading, recovery, round_trip,
                               throughput)
from harness.trial import Trial

SYSTEMS = ("kafka", "garam")


class Needs(enum.Enum):
    """Consecutive steps that need WARM share one cluster. Every other step gets a new one."""

    WARM = enum.auto()
    NEW = enum.auto()
    ONE_BROKER = enum.auto()
    TLS = enum.auto()


class OnKafka(enum.Enum):
    ALWAYS = enum.auto()
    LAST_ROUND = enum.auto()  # The step starts new JVMs. No target depends on Kafka's result in it.
    NEVER = enum.auto()


@dataclasses.dataclass(frozen=True)
class Step:
    name: str  # The scenario, and after each dot a smaller part of it.
    run: Callable[[Trial], None]
    needs: Needs = Needs.WARM
    on_kafka: OnKafka = OnKafka.ALWAYS
    supports_tls: bool = True
    is_default: bool = True  # False if it runs only when --only names it.
    is_contested: bool = False  # Kafka is hardest to beat in this step. `--only contested` selects it.
    settings: Mapping[str, object] = dataclasses.field(default_factory=dict)  # For all brokers of the run.

    @property
    def scenario(self) -> str:
        return self.name.partition(".")[0]

    @property
    def selectors(self) -> list[str]:
        """The words of --only that select it."""
        parts = self.name.split(".")
        return [".".join(parts[:end + 1]) for end in range(len(parts))] + (["contested"] if self.is_contested else [])


#: The steps that restart brokers come after all that need a warm JVM. In S7, the stock clients come first, because
#: each fills a new topic, which the later steps can use.
STEPS = (
    Step("S1.raw", round_trip.raw),
    Step("S1.stock.librdkafka", functools.partial(round_trip.stock, "librdkafka"), is_contested=True),
    Step("S1.stock.java", functools.partial(round_trip.stock, "Java")),
    Step("S3", throughput.unbatched),
    Step("S8", connections.idle_connections, supports_tls=False),
    Step("S2.raw", throughput.batches),
    Step("S2.stock", throughput.stock_batches),
    Step("S2.tools", throughput.perf_tests, on_kafka=OnKafka.NEVER, is_contested=True),
    Step("S4", throughput.large_records),
    Step("S6", reading.fan_out),
    Step("S7.stock.librdkafka", functools.partial(reading.stock, "librdkafka"), is_contested=True),
    Step("S7.stock.java", functools.partial(reading.stock, "Java"), is_contested=True),
    Step("S7.raw", reading.raw, is_contested=True),
    Step("S7.replay", reading.replay, is_contested=True),
    Step("S7.cold", reading.cold, is_contested=True),
    Step("S5.many", partitions.many),
    Step("S5.java", partitions.java_defaults, is_contested=True),
    Step("S5.small", partitions.small_batches, is_contested=True),
    Step("mixed", mixed.mixed, is_default=False, settings=mixed.BROKER_SETTINGS),
    Step("S9.librdkafka", failover.with_librdkafka, on_kafka=OnKafka.LAST_ROUND),
    Step("S9.busy", failover.on_busy_cores, on_kafka=OnKafka.NEVER),
    Step("S9.java", failover.with_java, on_kafka=OnKafka.LAST_ROUND),
    Step("S9.signals", failover.other_signals, on_kafka=OnKafka.LAST_ROUND),
    Step("S10.copy", recovery.copy, on_kafka=OnKafka.LAST_ROUND, is_contested=True),
    Step("S10.restarts", recovery.restarts, on_kafka=OnKafka.LAST_ROUND),
    Step("S5.large", partitions.large, Needs.NEW, OnKafka.NEVER),
    Step("S10.large", recovery.large_restart, Needs.ONE_BROKER, OnKafka.NEVER),
    Step("TLS", encrypted.with_tls, Needs.TLS, OnKafka.LAST_ROUND),
)


def select(words: list[str]) -> tuple[list[str], list[Step]]:
    """Returns the systems and steps that the words name, or the defaults if they name none. Raises ValueError."""
    wanted = {word.strip().lower() for word in ",".join(words).split(",")} if words else set()
    choices = [*SYSTEMS, *dict.fromkeys(name for step in STEPS for name in step.selectors)]
    if unknown := wanted - {name.lower() for name in choices}:
        raise ValueError(f"'{min(unknown)}' is not one of {', '.join(choices)}")
    systems = [system for system in SYSTEMS if system in wanted]
    steps = [step for step in STEPS if wanted & {name.lower() for name in step.selectors}]
    return systems or list(SYSTEMS), steps or [step for step in STEPS if step.is_default]


def steps_for(system: str, steps: list[Step], uses_tls: bool, is_last_round: bool = True) -> list[Step]:
    on_kafka = {OnKafka.ALWAYS: True, OnKafka.LAST_ROUND: is_last_round, OnKafka.NEVER: False}
    return [step for step in steps
            if (system != "kafka" or on_kafka[step.on_kafka]) and (step.supports_tls or not uses_tls)]


def in_order[T](turns: list[T], round_number: int) -> list[T]:
    """A B, B A, A B and so on, so that a drift of the machine's speed affects both systems alike."""
    return turns[::-1] if round_number % 2 else turns
