"""Kafka Connect writes every line of a file to a topic exactly once, although a worker is killed."""
import pathlib

from connect_worker import WAIT, Worker
from programs import Programs, Reader
from support.cluster import Cluster, eventually

LINES = [f"line {number}" for number in range(200_000)]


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
