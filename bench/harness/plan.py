"""The steps of a round, their selection by --only, and the order of the systems."""

import dataclasses
import enum
from collections.abc import Callable
from typing import TypeVar

from harness.scenarios import connections, encrypted, failover, partitions, reading, recovery, round_trip, throughput
from harness.trial import Trial

SYSTEMS = ("kafka", "garam")
T = TypeVar("T")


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
    name: str  # The scenario, and after a dot its part.
    run: Callable[[Trial], None]
    needs: Needs = Needs.WARM
    on_kafka: OnKafka = OnKafka.ALWAYS
    supports_tls: bool = True

    @property
    def scenario(self) -> str:
        return self.name.partition(".")[0]


#: The steps that restart brokers come after all that need a warm JVM.
STEPS = (
    Step("S1.raw", round_trip.raw),
    Step("S1.stock", round_trip.stock),
    Step("S3", throughput.unbatched),
    Step("S8", connections.idle_connections, supports_tls=False),
    Step("S2.raw", throughput.batches),
    Step("S2.stock", throughput.stock_batches),
    Step("S4", throughput.large_records),
    Step("S6", reading.fan_out),
    Step("S7", reading.catch_up),
    Step("S5.many", partitions.many),
    Step("S9.librdkafka", failover.with_librdkafka, on_kafka=OnKafka.LAST_ROUND),
    Step("S9.busy", failover.on_busy_cores, on_kafka=OnKafka.NEVER),
    Step("S9.java", failover.with_java, on_kafka=OnKafka.LAST_ROUND),
    Step("S9.signals", failover.other_signals, on_kafka=OnKafka.LAST_ROUND),
    Step("S10.restarts", recovery.restarts, on_kafka=OnKafka.LAST_ROUND),
    Step("S5.large", partitions.large, Needs.NEW, OnKafka.NEVER),
    Step("S10.large", recovery.large_restart, Needs.ONE_BROKER, OnKafka.NEVER),
    Step("TLS", encrypted.with_tls, Needs.TLS, OnKafka.LAST_ROUND),
)


def select(words: list[str]) -> tuple[list[str], list[Step]]:
    """Returns the systems and steps that the words name, or all if they name none. Raises ValueError."""
    wanted = {word.strip().lower() for word in ",".join(words).split(",")} if words else set()
    names = {name.lower() for step in STEPS for name in (step.name, step.scenario)}
    if unknown := wanted - names - set(SYSTEMS):
        choices = ", ".join([*SYSTEMS, *dict.fromkeys(name for step in STEPS for name in (step.scenario, step.name))])
        raise ValueError(f"'{min(unknown)}' is not one of {choices}")
    systems = [system for system in SYSTEMS if system in wanted]
    steps = [step for step in STEPS if wanted & {step.name.lower(), step.scenario.lower()}]
    return systems or list(SYSTEMS), steps or list(STEPS)


def steps_for(system: str, steps: list[Step], uses_tls: bool, is_last_round: bool = True) -> list[Step]:
    on_kafka = {OnKafka.ALWAYS: True, OnKafka.LAST_ROUND: is_last_round, OnKafka.NEVER: False}
    return [step for step in steps
            if (system != "kafka" or on_kafka[step.on_kafka]) and (step.supports_tls or not uses_tls)]


def in_order(turns: list[T], round_number: int) -> list[T]:
    """A B, B A, A B and so on, so that a drift of the machine's speed affects both systems alike."""
    return turns[::-1] if round_number % 2 else turns
