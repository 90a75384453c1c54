"""A command that is given an HTTP port reports that immediately, instead of retrying until its timeout."""
import http.server
import threading

from support import garam_tools
from tools.cluster.ports import HOST, free_ports


def test_the_http_listener_of_a_broker_is_recognized(make_cluster) -> None:
    address = f"{HOST}:{free_ports(1)[0]}"
    cluster = make_cluster(1)
    cluster[1].settings["garam.http.listener"] = address
    cluster.start()
    ended = garam_tools.run_words("topic", ["list", "--brokers", address])
    assert ended.code == 1 and f"{address} speaks HTTP" in ended.err
    assert garam_tools.run_words("topic", ["list", "--brokers", f"{address},{cluster.bootstrap()}"]).code == 0


def test_a_line_based_server_is_recognized() -> None:
    with http.server.HTTPServer((HOST, 0), http.server.BaseHTTPRequestHandler) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        ended = garam_tools.run_words("kafka-topics", ["--list", "--bootstrap-server", f"{HOST}:{server.server_port}"])
    assert ended.code == 1 and "is not a broker's PLAINTEXT listener" in ended.out + ended.err
