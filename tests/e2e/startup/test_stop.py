"""A broker that gets SIGTERM closes its logs in time, whatever other brokers and clients do."""
import signal

from tools.cluster import wire

# `docker stop` kills after ten seconds.
SECONDS_MAX = 8.0


def stop_in_time(broker):
    """A broker that misses its own deadline for closing the logs exits with 1."""
    assert broker.terminate(SECONDS_MAX) == 0, "the logs are closed"
    assert broker.log_text().rstrip().endswith("stopped")


def test_a_broker_stops_in_time_while_all_others_are_frozen(three):
    three.create_topic("kept", 6)
    leader = three.leader("kept")
    others = [broker for broker in three.running() if broker != leader]
    for broker in others:
        broker.signal(signal.SIGSTOP)
    try:
        with leader.connect() as connection:  # The other brokers never acknowledge this write.
            connection.send_produce("kept", 0, wire.batch([b"a"]), timeout=60.0)
            stop_in_time(leader)
    finally:
        for broker in others:
            broker.signal(signal.SIGCONT)
    leader.start()
    three.wait_ready()
    three.wait_whole("kept", 6)


def test_clients_that_do_not_read_do_not_block_shutdown(three):
    three.create_topic("unread", 1)
    leader = three.leader("unread")
    with leader.connect() as connection:
        batch = wire.batch([b"." * 500_000])
        for _ in range(16):
            assert connection.produce("unread", 0, batch).error == wire.NONE
    not_reading = [leader.connect() for _ in range(10)]
    try:
        for connection in not_reading:
            for _ in range(20):
                connection.send_fetch("unread", 0, 0, size_max=50 << 20)
        stop_in_time(leader)
    finally:
        for connection in not_reading:
            connection.close()
