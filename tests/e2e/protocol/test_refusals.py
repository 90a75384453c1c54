"""Requests that Kafka refuses too. GARAMD=kafka checks the expected responses against Kafka."""
import pytest

from support import secure
from tools.cluster import wire

INVALID_REQUEST, INVALID_TRANSACTION_TIMEOUT, TOKENS_DISABLED, TOKENS_NOT_ALLOWED, INVALID_RECORD = 42, 50, 61, 64, 87


@pytest.mark.parametrize("has_login", [False, True])
def test_delegation_tokens_are_disabled(make_cluster, has_login):
    cluster = make_cluster(1)
    if has_login:
        secure.configure(cluster)
    cluster.start()
    error, expiry = (TOKENS_DISABLED, 0) if has_login else (TOKENS_NOT_ALLOWED, -1)
    with cluster[1].connect() as connection:
        for verb in "Create", "Renew", "Expire", "Describe":
            response = connection.call(f"{verb}DelegationToken", 2)
            assert (response["error_code"], response.get("expiry_timestamp_ms", expiry)) == (error, expiry), verb


def test_invalid_requests_of_producers(make_cluster):
    cluster = make_cluster(1)
    cluster.start()
    cluster.create_topic("orders", 1)
    with cluster[1].connect() as connection:
        def init(name, timeout_ms):
            return connection.call("InitProducerId", 4, transactional_id=name,
                                   transaction_timeout_ms=timeout_ms)["error_code"]

        def produce(records):
            response = connection.call("Produce", 9, acks=-1, timeout_ms=10_000,
                                       topic_data=[{"name": "orders", "partition_data": [{"records": records}]}])
            (partition,) = response["responses"][0]["partition_responses"]
            return partition["error_code"], partition["log_start_offset"]

        # There is no transaction coordinator yet.
        assert init("shop", 0) == init("shop", 2**31 - 1) == INVALID_TRANSACTION_TIMEOUT
        assert init("", 0) == INVALID_REQUEST
        assert produce(b"") == produce(2 * wire.batch([b"pear"])) == (INVALID_RECORD, -1)
        assert produce(wire.batch([])) == (INVALID_RECORD, 0)
