"""Programs that a test starts and kills, and a reader for the records that they write."""
import pathlib
import subprocess
import types
import typing

import confluent_kafka

from support.cluster import Cluster

LOG_TAIL = 5000  # Characters of each log.


class Program:
    def __init__(self, command: list[str], log: pathlib.Path):
        self.log = log
        with log.open("wb") as output:
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdout=output, stderr=output)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Programs:
    """Kills all programs on exit and prints their logs, which pytest shows if the test fails."""

    def __init__(self, directory: pathlib.Path):
        self.directory = directory
        self.all: list[Program] = []

    def start(self, *command: str) -> Program:
        self.all.append(Program([*command], self.directory / f"program-{len(self.all) + 1}.log"))
        return self.all[-1]

    def __enter__(self) -> typing.Self:
        return self

    def __exit__(self, *_: types.TracebackType | type | BaseException | None) -> None:
        for program in self.all:
            program.kill()
            print(f"--- {program.log.name}\n{program.log.read_text(errors='replace')[-LOG_TAIL:]}")


class Reader:
    """Reads the committed records of a topic."""

    def __init__(self, cluster: Cluster, topic: str):
        self.records: list[tuple[str, str]] = []
        self.consumer = confluent_kafka.Consumer({
            "bootstrap.servers": cluster.bootstrap(), "group.id": "reader", "isolation.level": "read_committed",
            "log_level": 2})
        self.consumer.assign([confluent_kafka.TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING)
                              for partition in cluster.leaders(topic)])

    def read(self) -> list[tuple[str, str]]:
        """Returns the keys and values of all records received so far."""
        for message in self.consumer.consume(100_000, timeout=0.2):
            assert not message.error(), message.error()
            self.records.append(((message.key() or b"").decode(), (message.value() or b"").decode()))
        return self.records
