"""Builds and runs the Maven projects in this directory."""
import functools
import pathlib

from support import client_programs
from support.exclusive import exclusive
from support.paths import ROOT

HERE = pathlib.Path(__file__).parent
BUILT = ROOT / "build" / "frameworks"
JVM = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


def mvn(project: str, *words: str, settings: dict[str, str] | None = None) -> None:
    with exclusive(BUILT / project):
        client_programs.run(["mvn", "-q", "-B", *words], HERE / project,
                            {"MAVEN_OPTS": " ".join(JVM), **(settings or {})})


def package(project: str) -> None:
    mvn(project, "package", "-DskipTests")


@functools.cache
def java(project: str) -> list[str]:
    """Returns a command prefix that runs a class of the project or of its libraries."""
    package(project)
    return ["java", *JVM, "-cp", f"{BUILT / project}/classes:{BUILT / project}/libraries/*"]
