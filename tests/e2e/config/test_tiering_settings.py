"""How a broker opens its object store."""
import pytest
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

from support import kcat
from support.cluster import await_line, eventually
from support.object_stores import SECRET_KEY, MockS3, SeaweedFs
from support.tiering import segments_in

TIERED = {"remote.storage.enable": "true"}
PROMPT = {"garam.remote.roll.ms": "1", "log.retention.check.interval.ms": "100"}


@pytest.fixture
def mock():
    with MockS3() as server:
        yield server


def produce_tiered(cluster):
    cluster.create_topic("t", 1, configs=TIERED)
    kcat.run("-P", "-b", cluster.bootstrap(), "-t", "t", stdin=b"one\n")


def test_a_start_sends_no_request_and_shows_no_secret(make_cluster, mock):
    cluster = make_cluster(1, mock.settings())
    cluster.start()
    await_line(cluster[1], "tiered storage uses s3://tiered")
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap()})
    (described,) = admin.describe_configs([ConfigResource("broker", "1")]).values()
    configs = described.result()
    assert configs["rsm.config.storage.s3.bucket.name"].value == "tiered"
    assert configs["rsm.config.storage.aws.secret.access.key"].value is None
    assert SECRET_KEY not in cluster[1].log.read_text()
    assert not mock.requests


def test_a_store_that_cannot_be_opened_only_disables_tiering(make_cluster, mock, tmp_path):
    cluster = make_cluster(1, mock.settings() | {
        "rsm.config.storage.s3.endpoint.url": mock.url.replace("http", "https"),
        "garam.remote.ssl.truststore.location": str(tmp_path / "missing.pem")})
    cluster.start()
    await_line(cluster[1], "tiered storage stays disabled: the trust store for S3")
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap()})
    assert "missing.pem" in str(admin.create_topics([NewTopic("t", 1, config=TIERED)])["t"].exception())


def test_a_hung_store_does_not_prevent_a_clean_stop(make_cluster, mock):
    cluster = make_cluster(1, mock.settings() | PROMPT)
    cluster.start()
    mock.hang()
    produce_tiered(cluster)
    eventually(lambda: mock.requests, what="a request hangs")
    cluster[1].terminate()
    assert cluster[1].process.returncode == 0


@pytest.mark.parametrize("make_store", [pytest.param(lambda _: MockS3(), id="mock"),
                                        pytest.param(SeaweedFs, id="seaweedfs", marks=pytest.mark.extended)])
def test_objects_are_stored_below_the_prefix(make_cluster, tmp_path, make_store):
    with make_store(tmp_path / "store") as store:
        cluster = make_cluster(1, store.settings() | PROMPT | {"rsm.config.key.prefix": "a/b"})
        cluster.start()
        produce_tiered(cluster)
        eventually(lambda: segments_in(store.keys()), 60, "a segment is uploaded", 0.1)
        assert not [key for key in store.keys() if not key.startswith("a/b/")]
