"""The console behind a proxy, with TLS, and beside a broker of a release that has none."""
import contextlib
import http.client
import http.server
import json
import threading

import pytest
from playwright.sync_api import expect

from support import secure
from support.cluster import PATIENCE
from support.console import browser, web_console
from support.console.web_console import Api, base_url
from support.releases import broker_of
from tools.cluster.ports import HOST


@contextlib.contextmanager
def proxy(broker, prefix):
    """Forwards the paths below `prefix`, and replaces the Host header as nginx does. Yields its URL."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self):
            if not self.path.startswith(f"{prefix}/"):
                return self.send_error(404)
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            del self.headers["Host"]
            status, headers, content = Api(broker).raw(self.command, self.path.removeprefix(prefix), body,
                                                       dict(self.headers))
            self.send_response_only(status)
            for header in headers.items():
                self.send_header(*header)
            self.end_headers()
            return self.wfile.write(content)

        def do_GET(self):
            self.forward()

        def do_POST(self):
            self.forward()

    with http.server.ThreadingHTTPServer((HOST, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://{HOST}:{server.server_port}{prefix}"
        finally:
            server.shutdown()


def test_the_page_works_below_the_path_of_a_proxy(make_cluster, page):
    cluster = web_console.enable(make_cluster(1))
    with proxy(cluster[1], "/tools/garam") as url:
        cluster[1].settings["garam.console.urls"] = url
        web_console.start(cluster)
        page.goto(f"{url}/#/topics")
        page.get_by_role("button", name="Create topic").first.click()
        page.get_by_label("Name", exact=True).fill("orders")
        page.keyboard.press("Enter")
        expect(page.get_by_role("dialog")).to_be_hidden()
        assert page.url.startswith(f"{url}/console/#/topics")
        assert [topic["name"] for topic in Api(cluster[1]).get("/topics")["topics"]] == ["orders"]
        page.close()


def with_tls(cluster, protocol):
    security = secure.configure(web_console.enable(cluster), protocol)
    for broker in cluster.brokers.values():
        broker.settings["listener.security.protocol.map"] += f",GARAM_HTTP:{protocol}"
        broker.settings["garam.console.urls"] = broker.settings["garam.console.urls"].replace("http:", "https:")
    cluster.start().create_topic("orders", 3)
    return security


def test_a_login_over_tls_survives_a_failover(make_cluster, chromium):
    cluster = with_tls(make_cluster(3), "SASL_SSL").cluster
    problems = []
    with browser.new_context(chromium, problems, ignore_https_errors=True) as context:
        page = context.new_page()
        page.goto(f"{base_url(cluster[1]).replace('http:', 'https:')}/#/topics")
        browser.log_in(page, secure.ADMIN)
        expect(page.get_by_role("row", name="orders")).to_be_visible()
        cluster[1].kill()
        page.get_by_role("navigation", name="Pages").get_by_role("link", name="Cluster").click()
        expect(page.get_by_text("2 / 3")).to_be_visible()
    assert not problems


def test_the_user_of_a_certificate_has_the_same_rights_on_every_broker(make_cluster):
    security = with_tls(make_cluster(3), "SSL")
    address = security.cluster[1].settings["garam.http.listener"]

    def get(path, user):
        with contextlib.closing(http.client.HTTPSConnection(
                address, timeout=30 * PATIENCE, context=security.tls_context(user))) as connection:
            connection.request("GET", f"/console/api/v1{path}")
            response = connection.getresponse()
            return response.status, json.load(response)

    assert get("/session", None)[0] == 403
    assert get("/session", "alice")[1]["user"] == "alice"
    assert get("/topics/orders", "alice")[0] == 403
    security.add_acl("alice", "Describe", "topic", "orders")
    assert [each["end"] for each in get("/topics/orders", "alice")[1]["partitions"]] == ["0"] * 3


@pytest.mark.long
def test_a_released_broker_is_reported_and_the_others_are_shown(make_cluster):
    cluster = web_console.enable(make_cluster(3))
    cluster[3].program = broker_of("fe85069")
    del cluster[3].settings["garam.console.mode"], cluster[3].settings["garam.console.urls"]
    cluster.start()
    brokers = Api(cluster[1]).get("/cluster/events")["brokers"]
    assert ["report" in each for each in brokers] == [True, True, False]
    assert brokers[2]["error"]["code"] == "UNSUPPORTED_VERSION"
