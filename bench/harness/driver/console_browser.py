"""Measures the web console's pages in Chromium, and records their requests."""

import shutil
import signal
import time
import urllib.parse

from playwright.sync_api import Browser, Playwright, Request, Response

from harness.driver.console_clients import API, Poll
from harness.driver.garam import Garam
from harness.driver.load import LoadError

TIMEOUT_MS = 60_000
# The time since the navigation began, in the first frame that has the page's content and no spinner.
USABLE = """() => {
  const error = document.querySelector(".page [role=alert]");
  if (error) throw new Error(error.textContent);
  const content = document.querySelector(".page > .stack");
  return content?.offsetHeight > 0 && !document.querySelector(".page .loading") && performance.now();
}"""
FILE_BYTES = """() => performance.getEntries()
  .filter((entry) => entry.encodedBodySize && !entry.name.includes("/api/") && !entry.name.endsWith("/ping"))
  .reduce((sum, entry) => sum + entry.encodedBodySize, 0)"""


def launch(playwright: Playwright) -> Browser:
    path = shutil.which("chromium")
    if not path:
        raise LoadError("the package chromium is not installed")
    return playwright.chromium.launch(executable_path=path, args=["--disable-gpu", "--disable-background-networking"])


def url_of(cluster: Garam, node: int, link: str) -> str:
    return f"http://127.0.0.1:{cluster.metrics_port(node)}/console/#/{link}"


def load_page(browser: Browser, url: str) -> tuple[float, int]:
    """Returns the milliseconds until the page is usable, with an empty cache, and the bytes of its files."""
    with browser.new_context(viewport={"width": 1400, "height": 900}) as context:
        page = context.new_page()
        page.goto(url, wait_until="commit")
        usable_ms = page.wait_for_function(USABLE, timeout=TIMEOUT_MS).json_value()
        return float(usable_ms), int(page.evaluate(FILE_BYTES))


def record_polls(browser: Browser, urls: list[str], seconds: float) -> list[list[Poll]]:
    """Returns the requests that each page sends in `seconds`, after it has loaded."""
    with browser.new_context() as context:
        polls: dict[object, list[Poll]] = {}
        for url in urls:
            page = context.new_page()
            page.goto(url)
            page.wait_for_function(USABLE, timeout=TIMEOUT_MS)
            polls[page] = []
        began = time.monotonic()

        def record(request: Request) -> None:
            target = urllib.parse.urlsplit(request.url)._replace(scheme="", netloc="").geturl()
            poll = Poll(time.monotonic() - began, request.method, target, request.post_data_buffer)
            polls[request.frame.page].append(poll)

        context.on("request", record)
        context.pages[0].wait_for_timeout(1000 * seconds)
        context.remove_listener("request", record)
        return list(polls.values())


def fail_over(browser: Browser, cluster: Garam, node: int) -> float:
    """Kills the broker that serves the cluster page. Returns the milliseconds until another sends its data."""
    def is_data_from_another(response: Response) -> bool:
        url = urllib.parse.urlsplit(response.url)
        return (response.ok and response.request.method == "GET" and url.port != cluster.metrics_port(node)
                and url.path == f"{API}/cluster")

    with browser.new_context() as context:
        page = context.new_page()
        page.goto(url_of(cluster, node, "cluster"))
        page.wait_for_function(USABLE, timeout=TIMEOUT_MS)
        with page.expect_response(is_data_from_another, timeout=TIMEOUT_MS):
            began = time.monotonic()
            cluster.signal_node(node, signal.SIGKILL)
        took_ms = 1000 * (time.monotonic() - began)
    cluster.wait_node(node)
    return took_ms
