"""Kafka Connect writes every line of a file to a topic exactly once, although a worker is killed."""
import json
import pathlib
import typing
import urllib.request

import maven
from programs import Program, Programs, Reader
from support.cluster import HOST, Cluster, eventually, free_ports

LINES = [f"line {number}" for number in range(200_000)]
WAIT = 120


class Worker:
    def __init__(self, programs: Programs, cluster: Cluster):
        self.address = f"{HOST}:{free_ports(1)[0]}"
        settings = {
            "bootstrap.servers": cluster.bootstrap(),
            "listeners": f"http://{self.address}",
            "group.id": "connect",
            "config.storage.topic": "connect-configs",
            "offset.storage.topic": "connect-offsets",
            "status.storage.topic": "connect-status",
            "key.converter": "org.apache.kafka.connect.storage.StringConverter",
            "value.converter": "org.apache.kafka.connect.storage.StringConverter",
            "exactly.once.source.support": "enabled",
            "consumer.isolation.level": "read_committed",
            # Detect a dead worker quickly, and reassign its tasks without delay.
            "session.timeout.ms": "6000",
            "scheduled.rebalance.max.delay.ms": "0",
        }
        file = programs.directory / f"{self.address}.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        self.program: Program = programs.start(
            *maven.java("connect"), "org.apache.kafka.connect.cli.ConnectDistributed", str(file))

    def call(self, path: str, config: dict[str, str] | None = None) -> typing.Any:
        """Sends a GET request, or a PUT request with `config`, and returns the response."""
        request = urllib.request.Request(
            f"http://{self.address}/{path}", json.dumps(config).encode() if config else None,
            {"Content-Type": "application/json"}, method="PUT" if config else "GET")
        with urllib.request.urlopen(request, timeout=WAIT) as response:
            return json.load(response)


def test_every_line_is_there_once(three: Cluster, tmp_path: pathlib.Path) -> None:
    source, sink = tmp_path / "source", tmp_path / "sink"
    source.write_text("\n".join(LINES))
    three.create_topic("lines", 1)
    topic = Reader(three, "lines")
    with Programs(tmp_path) as programs:
        workers = [Worker(programs, three) for _ in range(2)]

        def put(name: str, **config: str) -> None:
            """Retries, because workers reject the request during a rebalance."""
            eventually(lambda: workers[0].call(f"connectors/{name}/config", {"tasks.max": "1", **config}), WAIT, name)

        put("sink", **{"connector.class": "FileSink", "topics": "lines", "file": str(sink)})
        put("source", **{"connector.class": "FileSource", "topic": "lines", "file": str(source),
                         "exactly.once.support": "required",
                         # Hundreds of lines in a transaction: one is open when its worker is killed.
                         "transaction.boundary": "interval", "transaction.boundary.interval.ms": "100"})

        eventually(topic.read, WAIT, "the first lines")
        tasks = workers[0].call("connectors/source/status")["tasks"]
        killed = next(worker for worker in workers if worker.address == tasks[0]["worker_id"])
        killed.program.kill()
        assert len(topic.read()) < len(LINES), "the worker finished before it was killed"

        eventually(lambda: len(topic.read()) >= len(LINES), WAIT, "all lines")
        assert [line for _, line in topic.records] == LINES

        # The sink may write a line again after its worker was lost.
        eventually(lambda: list(dict.fromkeys(sink.read_text().splitlines())) == LINES, WAIT, "all lines in the file")
