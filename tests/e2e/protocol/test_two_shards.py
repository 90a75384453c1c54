"""Checks that the two ways to give a test's brokers more event loops have an effect."""
from support.processes import thread_names
from support.shards import also_with_two_shards


@also_with_two_shards
def test_each_broker_has_the_configured_event_loops(healthy, broker_settings):
    for broker in healthy.brokers.values():
        loops = sorted(name for name in thread_names(broker.process) if name.startswith("garam-shard-"))
        assert loops
        count = broker_settings.get("garam.shards", len(loops))  # The default depends on the machine.
        assert loops == sorted(f"garam-shard-{number}" for number in range(count))


def test_the_environment_sets_the_shards_unless_the_test_does(make_cluster, monkeypatch):
    monkeypatch.setenv("GARAM_E2E_SHARDS", "4")
    for settings, expected in ({}, 4), ({"garam.shards": 2}, 2):
        broker = make_cluster(1, settings).start()[1]
        assert sum(name.startswith("garam-shard-") for name in thread_names(broker.process)) == expected
