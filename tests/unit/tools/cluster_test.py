#!/usr/bin/env python3
"""Tests of the parts of tools/cluster that need no broker."""
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT))
from tools.cluster import broker, ports, readiness, wire  # noqa: E402
from tools.cluster.wire import codec  # noqa: E402

POOL = ports.BENCHMARK_POOL


class PortsTest(unittest.TestCase):
    def test_another_process_gets_another_block(self) -> None:
        block = ports.reserve_unused(POOL)
        code = "from tools.cluster import ports; print(ports.reserve_unused(ports.BENCHMARK_POOL).ports.start)"
        other = subprocess.run([sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True)
        self.assertGreaterEqual(abs(int(other.stdout) - block.ports.start), POOL.step)

    def test_a_block_is_unavailable_while_it_is_reserved_or_in_use(self) -> None:
        # Other runs take the lowest free block, so they leave this one alone after its release.
        block = ports.reserve_unused(POOL[len(POOL) // 2:])
        only = block.ports[::POOL.step]
        self.assertRaises(OSError, ports.reserve_unused, only)
        block.release()
        with socket.create_server((ports.HOST, block.ports[-1])):
            self.assertRaises(OSError, ports.reserve_unused, only)
        self.assertEqual(ports.reserve_unused(only).ports, block.ports)

    def test_a_port_that_browsers_refuse_is_skipped(self) -> None:
        with (mock.patch.object(ports, "_candidates", return_value=iter(range(10079, 10090))),
              mock.patch.object(ports, "is_free", return_value=True)):
            self.assertEqual(ports.free_ports(2), [10079, 10081])


class ReadinessTest(unittest.TestCase):
    def launched(self, script: str) -> broker.BrokerProcess:
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        made = broker.BrokerProcess(directory, 1)
        self.addCleanup(made.kill)
        made.launch(["sh", "-c", script])
        return made

    def test_an_exit_is_reported_with_the_end_of_the_log(self) -> None:
        with self.assertRaisesRegex(readiness.StartError, "broker 1 exited with code 3; .*\n  no disk"):
            readiness.wait_ready([self.launched("echo no disk; exit 3")], lambda: "waiting", 60)

    def test_a_timeout_is_reported_with_its_reason(self) -> None:
        running = self.launched("exec sleep 600")
        with self.assertRaisesRegex(readiness.StartError, "not ready after 0 s: no quorum"):
            readiness.wait_ready([running], lambda: "no quorum", 0)
        broker.stop_all([running], signal.SIGTERM)
        self.assertEqual(running.wait(), -signal.SIGTERM)

    def test_brokers_must_list_each_other_and_name_one_controller(self) -> None:
        def reason(listed: list[int], controller: int) -> str:
            views = {1: wire.Metadata(dict.fromkeys([1, 2]), None, 1, {}),
                     2: wire.Metadata(dict.fromkeys(listed), None, controller, {})}
            return readiness.why_no_cluster([1, 2], views.get)

        self.assertEqual(reason([1, 2], 1), "")
        self.assertIn("broker 2 does not know broker 1", reason([2], 1))
        self.assertIn("do not agree", reason([1, 2], 2))


class WireTest(unittest.TestCase):
    def test_only_a_flexible_request_has_compact_lengths_and_tags(self) -> None:
        self.assertEqual(codec.encode_request("DeleteGroups", 1, {"groups_names": ["a"]}), b"\0\0\0\1\0\1a")
        self.assertEqual(codec.encode_request("DeleteGroups", 2, {"groups_names": ["a"]}), b"\0\2\2a\0")

    def test_a_frame_has_its_size_and_a_header(self) -> None:
        self.assertEqual(wire.request_frame("Metadata", 4, topics=[], allow_auto_topic_creation=False),
                         bytes.fromhex("0000000f 0003 0004 00000000 ffff 00000000 00"))

    def test_a_field_of_another_version_is_rejected(self) -> None:
        self.assertRaises(TypeError, codec.encode_request, "FindCoordinator", 0, {"key_type": 1})

    def test_a_response_must_end_with_its_last_field(self) -> None:
        self.assertEqual(codec.decode_response("Heartbeat", 0, b"\0\7"), {"error_code": 7})
        for data in b"\0", b"\0\7\0":
            self.assertRaises(wire.MalformedResponse, codec.decode_response, "Heartbeat", 0, data)

    def test_a_truncated_last_batch_is_dropped(self) -> None:
        data = wire.batch([b"a", b"b"], key=b"k")
        (found,) = wire.batches(data + data[:-1])
        self.assertTrue(wire.crc_is_right(found))
        self.assertEqual(wire.records(found), [(0, b"k", b"a"), (1, b"k", b"b")])


if __name__ == "__main__":
    unittest.main()
