"""Cuts the link between brokers 1 and 2, and tells broker 3, which both need for a majority, to stop.

usage: broken_link_scenario.py DIRECTORY
It must run in a private network namespace, and imports tests/nemesis/network.py. test_safe_stop.py runs it.
"""
import contextlib
import pathlib
import signal
import sys

from cut_off_scenario import WiredCluster
from network import Network, address
from support.cluster import PATIENCE, await_line, eventually

LINKS = [(1, 2), (2, 1)]
HTTP_PORT = 9644


def stop_during_cut(cluster: WiredCluster, network: Network) -> None:
    def await_yes(node: int) -> None:
        eventually(lambda: cluster.admin(3, f"/admin/brokers/{node}/can-stop")[0] == 200, 30, f"{node} can stop", 0.1)

    await_yes(3)
    for link in LINKS:
        network.cut(*link)
    for node in 1, 2:
        await_line(cluster[3], f"broker {node}: it cannot reach some running nodes")
    for node in 1, 2:
        await_yes(node)
    cluster[3].signal(signal.SIGTERM)
    eventually(lambda: "cannot reach another replica" in cluster[3].log_text() or not cluster[3].is_running(), 40)
    assert cluster[3].is_running(), "broker 3 has stopped, although the others cannot form a majority"
    for link in LINKS:
        network.heal(*link)
    assert cluster[3].wait(60 * PATIENCE) == 0


def main(directory: pathlib.Path) -> None:
    with (contextlib.closing(Network([1, 2, 3])) as network,
          contextlib.closing(WiredCluster(directory, network)) as cluster):
        cluster[3].settings |= {"garam.shutdown.wait.ms": -1, "garam.http.listener": f"{address(3)}:{HTTP_PORT}"}
        cluster.start().create_topic("orders", 3, 3)
        stop_during_cut(cluster, network)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
