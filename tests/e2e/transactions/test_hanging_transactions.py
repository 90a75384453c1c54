"""A transaction that no coordinator knows blocks consumers until an operator finds and aborts it."""
import types

import pytest

from support import garam_tools, kafka_tools
from support.cluster import Cluster, eventually
from support.transactional_producer import NEW_EPOCHS, WAIT, Producer
from support.transactions import await_committed, read_all, write_non_transactional
from tools.cluster import wire

TOPIC, STATE = "held", "__transaction_state"


@pytest.mark.parametrize("tools", [pytest.param(kafka_tools, marks=pytest.mark.extended), garam_tools],
                         ids=["kafka's command", "garam's"])
def test_a_hanging_transaction_is_found_and_aborted(three: Cluster, tools: types.ModuleType) -> None:
    def command(*words: object) -> list[list[str]]:
        ended = tools.call("kafka-transactions", three.bootstrap(), *words, "--topic", TOPIC, "--partition", 0)
        assert ended.code == 0, ended
        return [line.split() for line in ended.out.splitlines()[1:]]

    def hanging() -> list[list[str]]:
        return command("find-hanging", "--max-transaction-timeout", 0)

    three.create_topic(TOPIC, 1)
    producer = Producer(three, TOPIC, NEW_EPOCHS).began()
    write_non_transactional(three, TOPIC)
    assert hanging() == [], "an open transaction is not hanging"
    with three[1].connect() as connection:
        assert connection.delete_topic(STATE) == wire.NONE
    eventually(lambda: all(STATE not in three.metadata(node=node).topics for node in three.brokers),
               WAIT, "the topic is deleted on all brokers")
    ((_, _, producer_id, _, _, start_offset, *_),) = eventually(hanging, WAIT, "it hangs")
    assert int(producer_id) == producer.id
    assert read_all(three, TOPIC) == []
    command("abort", "--start-offset", start_offset)
    await_committed(three, TOPIC, [b"beside"])
    assert hanging() == []
