"""One container engine for all tests, with the images that they start. Each test removes its containers."""
import pathlib
import typing

import pytest

import debian
from compose import ZOOKEEPER
from debian import BASE
from engine import WORK, Engine
from support.paths import ROOT

ZOOKEEPER_IMAGE = f"""
FROM {BASE}
RUN mkdir --parents /usr/share/man/man1 && \\
    apt-get install --yes --no-install-recommends default-jre-headless libzookeeper-java
STOPSIGNAL SIGKILL
CMD ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-Dzookeeper.admin.enableServer=false", \\
     "-cp", "/usr/share/java/zookeeper.jar", "org.apache.zookeeper.server.ZooKeeperServerMain", "2181", "/data"]
"""
# The size of each failure's summary at the end of the output.
SHOWN_LINES = 12
SHOWN_COLUMNS = 200


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Repeats each failure in a few short lines, because a truncated log keeps only the end of the output."""
    for report in [*terminalreporter.getreports("failed"), *terminalreporter.getreports("error")]:
        crash = getattr(report.longrepr, "reprcrash", None)
        lines = str(crash.message if crash else report.longrepr).splitlines()
        terminalreporter.section(report.nodeid)
        for line in lines[:1] + lines[1:][-SHOWN_LINES:]:
            terminalreporter.line(line[:SHOWN_COLUMNS])


@pytest.fixture(scope="session")
def package() -> pathlib.Path:
    """The Debian package that ./dev package built."""
    packages = list((ROOT / "build" / "package").glob("garam_*.deb"))
    assert len(packages) == 1, "run ./dev package first"
    return packages[0]


@pytest.fixture(scope="session")
def bare_engine(package: pathlib.Path) -> typing.Iterator[Engine]:
    """An engine with only the Debian base image."""
    archive = debian.root_archive(package)
    engine = Engine(WORK / "engine")
    try:
        engine.start()
        engine.docker("import", archive, BASE)
        yield engine
    finally:
        engine.close()


@pytest.fixture(scope="session")
def built_engine(bare_engine: Engine) -> Engine:
    """The engine with ZooKeeper's image and the image `garam`, which is built as a user would build it."""
    bare_engine.docker("build", "--network", "none", "--tag", ZOOKEEPER, "-", text=ZOOKEEPER_IMAGE)
    bare_engine.run(ROOT / "dev", "image", "--network", "none")
    return bare_engine


@pytest.fixture
def engine(built_engine: Engine) -> typing.Iterator[Engine]:
    yield built_engine
    built_engine.clear()
