"""A worker of Kafka Connect in distributed mode."""
import json
import typing
import urllib.request

import maven
from programs import Program, Programs
from support.cluster import Cluster
from tools.cluster import properties
from tools.cluster.ports import HOST, free_ports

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
        properties.write(file, settings)
        self.program: Program = programs.start(
            *maven.java("connect"), "org.apache.kafka.connect.cli.ConnectDistributed", str(file))

    def call(self, path: str, config: dict[str, str] | None = None) -> typing.Any:
        """Sends a GET request, or a PUT request with `config`, and returns the response."""
        request = urllib.request.Request(
            f"http://{self.address}/{path}", json.dumps(config).encode() if config else None,
            {"Content-Type": "application/json"}, method="PUT" if config else "GET")
        with urllib.request.urlopen(request, timeout=WAIT) as response:
            return json.load(response)
