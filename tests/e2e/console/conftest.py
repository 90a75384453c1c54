"""Fixtures of the web console's tests."""
import os

import pytest

from support.cluster import Cluster
from support.console import web_console
from support.console.browser_fixtures import chromium, page

__all__ = ["chromium", "page"]


@pytest.fixture(scope="module", autouse=True)
def needs_garam():
    if os.environ.get("GARAMD") == "kafka":
        pytest.skip("Kafka has no console")


@pytest.fixture(scope="module")
def shared(tmp_path_factory, broker_settings):
    """Replaces the fixture of the parent directory, so that `healthy` has consoles."""
    made = Cluster(tmp_path_factory.mktemp("shared"), settings=broker_settings)
    try:
        yield web_console.start(web_console.enable(made))
    finally:
        made.close()


@pytest.fixture
def three(make_cluster, broker_settings):
    """Three new brokers with consoles, which the test may kill."""
    return web_console.start(web_console.enable(make_cluster(3, broker_settings)))


@pytest.fixture
def api(healthy):
    """The API of broker 1 of the shared cluster."""
    return web_console.Api(healthy[1])
