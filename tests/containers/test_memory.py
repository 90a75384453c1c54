"""Brokers in small containers slow their producers down instead of running out of memory."""
import concurrent.futures
import pathlib

import pytest

from compose import BROKERS, Compose
from engine import Engine

PRODUCERS = 4
RECORDS = 250_000


@pytest.mark.parametrize("limit, acks", [
    ("128m", "0"), *(pytest.param(*each, marks=pytest.mark.long) for each in [
        ("128m", "1"), ("128m", "all"), ("256m", "0")])])
def test_fast_producers(engine: Engine, tmp_path: pathlib.Path, limit: str, acks: str) -> None:
    compose = Compose(engine, tmp_path, {name: {"mem_limit": limit, "memswap_limit": limit} for name in BROKERS},
                      extend_deploy_file=True)
    compose("up", "--detach")
    compose.await_healthy("kafka1")
    compose.garam("kafka1", "topic", "create", "load", "--partitions", 3)

    def produce(_: int) -> str:
        return engine.docker("run", "--rm", "--network", "test_default", "garam", "kafka-producer-perf-test",
                             "--topic", "load", "--num-records", RECORDS, "--record-size", 1000, "--throughput", -1,
                             "--producer-props", "bootstrap.servers=kafka1:9092", f"acks={acks}",
                             "enable.idempotence=false")

    with concurrent.futures.ThreadPoolExecutor(PRODUCERS) as pool:
        summaries = list(pool.map(produce, range(PRODUCERS)))
    assert engine.docker("inspect", "--format", "{{.State.Status}}", *BROKERS).split() == ["running"] * 3
    print(*(engine.docker("exec", name, "grep", "VmHWM", "/proc/1/status") for name in BROKERS))
    assert all(f"{RECORDS} records sent" in summary for summary in summaries)
    compose.await_healthy("kafka1")
