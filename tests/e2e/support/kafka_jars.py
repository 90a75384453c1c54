"""The jars of Apache Kafka, from Maven Central."""
import pathlib
import shutil
import subprocess

from support import cache
from support.paths import CLIENTS

POM = CLIENTS / "kafka_tools" / "pom.xml"
JARS = cache.entry("kafka-tools", POM)
FETCH = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"


def fetch():
    cache.filled(JARS, download)


def download(directory: pathlib.Path) -> None:
    assert shutil.which("mvn"), "mvn is missing: see docs/dependencies.md#tools"
    fetched = subprocess.run(
        ["mvn", "-q", "-B", "-f", str(POM), FETCH, "-DincludeScope=runtime",
         f"-DoutputDirectory={directory}"], capture_output=True, text=True)
    assert fetched.returncode == 0, f"Kafka's jars could not be fetched:\n{fetched.stdout}"
