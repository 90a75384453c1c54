"""Checks that the two ways to give a test's brokers more event loops have an effect."""
import pathlib

from support.shards import also_with_two_shards


@also_with_two_shards
def test_each_broker_has_the_configured_event_loops(healthy, broker_settings):
    for broker in healthy.brokers.values():
        threads = pathlib.Path(f"/proc/{broker.process.pid}/task").glob("*/comm")
        names = [thread.read_text().strip() for thread in threads]
        loops = sorted(name for name in names if name.startswith("garam-shard-"))
        assert loops
        count = broker_settings.get("garam.shards", len(loops))  # The default depends on the machine.
        assert loops == sorted(f"garam-shard-{number}" for number in range(count))


def test_the_environment_sets_the_shards_unless_the_test_does(make_cluster, monkeypatch):
    monkeypatch.setenv("GARAM_E2E_SHARDS", "4")
    for settings, expected in ({}, 4), ({"garam.shards": 2}, 2):
        broker = make_cluster(1, settings).start()[1]
        threads = pathlib.Path(f"/proc/{broker.process.pid}/task").glob("*/comm")
        assert sum(thread.read_text().startswith("garam-shard-") for thread in threads) == expected
