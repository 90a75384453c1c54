"""The commands of Apache Kafka, as its bin/ scripts run them, from the jars of Maven Central.

One JVM runs them all, one after another: a JVM for each would cost seconds.
"""
import atexit
import collections
import contextlib
import json
import select
import signal
import subprocess

from support import client_programs

CLASSES = {
    "kafka-acls": "org.apache.kafka.tools.AclCommand",
    "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "kafka-client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
    "kafka-configs": "org.apache.kafka.tools.ConfigCommand",
    "kafka-console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "kafka-console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "kafka-console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
    "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "kafka-dump-log": "org.apache.kafka.tools.DumpLogSegments",
    "kafka-features": "org.apache.kafka.tools.FeatureCommand",
    "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "kafka-groups": "org.apache.kafka.tools.GroupsCommand",
    "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "kafka-metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "kafka-producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
    "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "kafka-share-consumer-perf-test": "org.apache.kafka.tools.ShareConsumerPerformance",
    "kafka-share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "kafka-storage": "kafka.tools.StorageTool",
    "kafka-streams-application-reset": "org.apache.kafka.tools.StreamsResetter",
    "kafka-streams-groups": "org.apache.kafka.tools.streams.StreamsGroupCommand",
    "kafka-topics": "org.apache.kafka.tools.TopicCommand",
    "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
    "kafka-verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",
    "kafka-verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
}
# These take the address behind their subcommand.
SUBCOMMAND_FIRST = ("kafka-cluster",)

Ended = collections.namedtuple("Ended", "code out err")


class Machine:
    """The JVM of clients/java/Commands.java; made when it is first needed, and anew after it hung."""

    def __init__(self):
        self.process = None
        self.has_leaked = False

    def call(self, name, arguments, text="", seconds=60):
        if self.process is None or self.process.poll() is not None:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *client_programs.java("Commands", heap="256m")],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        asked = {"class": name, "arguments": arguments, "input": text}
        self.process.stdin.write(json.dumps(asked).encode() + b"\n")
        self.process.stdin.flush()
        ready, _, _ = select.select([self.process.stdout], [], [], seconds)
        line = self.process.stdout.readline() if ready else None
        if not line:
            raise AssertionError(f"{name} {arguments} did not end within {seconds} s\n{self.dump_and_close()}")
        answer = json.loads(line)
        self.has_leaked = answer.get("leaked", False)
        code = self.process.wait(seconds) if answer["code"] is None else answer["code"]
        return Ended(code, answer["out"], answer["err"])

    def dump_and_close(self):
        """Returns the JVM's stacks and heap usage, and what the running command has printed."""
        process = self.process
        process.send_signal(signal.SIGQUIT)
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.communicate(timeout=10)
        self.close()
        return process.communicate()[0].decode(errors="replace")

    def close(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None


MACHINE = Machine()
atexit.register(MACHINE.close)


def with_address(command, bootstrap, arguments):
    """The arguments with --bootstrap-server where the command takes it."""
    first = 1 if command in SUBCOMMAND_FIRST else 0
    words = list(map(str, arguments))
    return [*words[:first], "--bootstrap-server", bootstrap, *words[first:]]


def call(command, bootstrap, *arguments, text="", seconds=60):
    """Runs one to its end; returns its exit code and what it printed."""
    return run_words(command, with_address(command, bootstrap, arguments), text, seconds)


def run_words(command, words, text="", seconds=60):
    """The same with nothing added to its arguments."""
    return MACHINE.call(CLASSES[command], words, text, seconds)


def run(command, cluster, *arguments, seconds=60, works=True):
    """Runs one; returns what it printed. Fails with that when it fails, or must and doesn't."""
    ended = call(command, cluster.bootstrap(), *arguments, seconds=seconds)
    shown = ended.out + ended.err
    assert (ended.code == 0) == works, f"{command} {' '.join(map(str, arguments))}:\n{shown}"
    return shown


def assignment(topic, replicas):
    """What kafka-reassign-partitions reads: where each partition of the topic is to be."""
    return json.dumps({"version": 1, "partitions": [
        {"topic": topic, "partition": index, "replicas": nodes}
        for index, nodes in enumerate(replicas)]})
