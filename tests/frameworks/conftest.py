"""Fixtures of the end-to-end tests: clusters that show their logs when a test fails."""
import os
import shlex
import signal

import pytest

pytest.register_assert_rewrite("support")

from support import garam_tools, kafka_tools
from support.cluster import Cluster
from support.kafka_broker import IS_KAFKA

# Background jobs of a shell ignore SIGINT, and every client that is started here would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)

# A test that has one of these as a parameter gets the marker `extended`.
EXTENDED_CLIENTS = ("java", "java-consumer", "franz-go", "kafkajs")


def pytest_itemcollected(item):
    parameters = item.callspec.params.values() if hasattr(item, "callspec") else ()
    if "chromium" in item.fixturenames or any(value in EXTENDED_CLIENTS for value in parameters):
        item.add_marker(pytest.mark.extended)


def pytest_collection_modifyitems(items):
    for item in items:
        if IS_KAFKA and item.get_closest_marker("garam_only"):
            item.add_marker(pytest.mark.skip(reason="Kafka behaves differently"))


def pytest_terminal_summary(terminalreporter, config):
    """Prints the command that repeats each failed test."""
    reports = [*terminalreporter.getreports("failed"), *terminalreporter.getreports("error")]
    settings = [f"{name}={shlex.quote(value)}" for name, value in os.environ.items()
                if name.startswith(("GARAMD", "GARAM_E2E_"))]
    directory = os.path.relpath(config.rootpath)
    if reports:
        terminalreporter.section("to repeat")
    for test in sorted({f"{directory}/{report.nodeid}" for report in reports}):
        terminalreporter.line(" ".join([*settings, "build/venv/bin/python -m pytest", shlex.quote(test)]))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """Adds the end of every broker's log to the report of a test that failed."""
    report = (yield).get_result()
    if not report.failed or report.when == "teardown":
        return
    for made in getattr(item, "clusters_made", []):
        for broker in made.brokers.values():
            lines = broker.log_text().splitlines()[-40:]
            state = "running" if broker.is_running() else "not running"
            report.sections.append((f"broker {broker.node} ({state})", "\n".join(lines)))


@pytest.fixture(scope="module", autouse=True)
def end_leaked_clients():
    """Some of Kafka's commands leave an admin client open. It would use the processor for the rest of the run."""
    yield
    if kafka_tools.MACHINE.has_leaked:
        kafka_tools.MACHINE.close()


@pytest.fixture(params=["java", "garam"])
def either_commands(request, monkeypatch):
    """Runs the test twice: kafka_tools calls Kafka's commands, or Garam's commands of the same names."""
    if request.param == "garam":
        monkeypatch.setattr(kafka_tools, "run_words", garam_tools.run_words)


@pytest.fixture(scope="module")
def broker_settings(request):
    """The broker configuration of the `three` and `shared` clusters. A module can override this fixture."""
    return getattr(request, "param", None) or {}


@pytest.fixture
def make_cluster(request, tmp_path):
    """make_cluster(count=3, settings={…}) creates a cluster without starting it. It is closed after the test."""
    request.node.clusters_made = []

    def make(count=3, settings=None):
        number = len(request.node.clusters_made)
        made = Cluster(tmp_path / f"cluster-{number}", count, settings)
        request.node.clusters_made.append(made)
        return made

    yield make
    for made in request.node.clusters_made:
        made.close()


@pytest.fixture
def three(make_cluster, broker_settings):
    """Three brokers, ready."""
    return make_cluster(3, broker_settings).start()


@pytest.fixture(scope="module")
def shared(tmp_path_factory, broker_settings):
    """Three brokers that a module's tests share. The tests must leave them running."""
    made = Cluster(tmp_path_factory.mktemp("shared"), settings=broker_settings)
    try:
        yield made.start()
    finally:
        made.close()


@pytest.fixture
def healthy(request, shared):
    """The shared cluster. The test fails if a broker has exited or is not ready afterwards."""
    request.node.clusters_made = [shared]
    yield shared
    assert len(shared.running()) == len(shared.brokers), "a broker ended"
    shared.wait_ready()
