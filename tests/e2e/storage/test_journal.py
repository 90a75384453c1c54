"""The append journal (docs/design/storage.md#the-append-journal) in a real broker."""
import pytest

from support.cluster import PATIENCE
from support.releases import RELEASES_0_1, RELEASES_SINCE_0_2, broker_of
from support.two_replicas import produce, stored
from tools.cluster import wire

TOPIC = "journaled"


@pytest.fixture
def killed(make_cluster):
    """A cluster whose only broker was killed, and whose last record is only in the journal, as after a power loss."""
    cluster = make_cluster(count=1, settings={"garam.journal.min.logs": 1})
    cluster.start()
    cluster.create_topic(TOPIC, 1, 1)
    with cluster.connect_leader(TOPIC) as connection:
        # A batch of this size is synced in its segment.
        assert connection.produce(TOPIC, 0, wire.batch([b"x" * 100_000])).error == wire.NONE
    (segment,) = cluster[1].data.glob(f"{TOPIC}-0.*/*.log")
    synced = segment.read_bytes()
    produce(cluster, TOPIC, "small")
    cluster[1].kill()
    segment.write_bytes(synced)
    return cluster


def test_a_start_replays_the_journal_and_a_stop_deletes_it(killed):
    killed.start()
    assert stored(killed, TOPIC)[1:] == ["small"]
    produce(killed, TOPIC, "one")
    produce(killed, TOPIC, "two")
    journals = killed[1].data / "journal"
    assert journals.exists()
    killed[1].terminate()
    assert not journals.exists()


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES_SINCE_0_2)
def test_a_release_replays_the_journal(killed, release):
    killed[1].program = broker_of(release)
    killed.start()
    assert stored(killed, TOPIC)[1:] == ["small"]


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES_0_1)
def test_a_release_starts_only_after_the_journal_was_emptied(killed, release):
    broker = killed[1]
    broker.settings = {key: value for key, value in broker.settings.items() if "journal" not in key}
    broker.program = broker_of(release)
    broker.start()
    assert broker.process.wait(30 * PATIENCE) != 0
    assert "the row of the store's owner has an unknown format" in broker.log_text()

    broker.program = None
    killed.start()
    broker.terminate()
    broker.program = broker_of(release)
    killed.start()
    assert stored(killed, TOPIC)[1:] == ["small"]
