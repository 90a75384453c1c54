"""The Debian package, in a fresh system with its own systemd."""
import pathlib
import re
import subprocess
import typing

import pytest

import clone
import debian
from debian import BASE
from engine import Engine
from support.cluster import eventually
from support.paths import ROOT

DOCKERFILE = """
FROM debian:bookworm-slim
RUN apt-get install --yes --no-install-recommends systemd systemd-sysv kcat
"""


@pytest.fixture
def system(bare_engine: Engine, tmp_path: pathlib.Path) -> typing.Iterator[typing.Callable[[str], str]]:
    """Returns a function that runs a shell line as root in a fresh Debian system."""
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    bare_engine.docker("build", "--network", "none", "--tag", "system", tmp_path)
    bare_engine.docker("run", "--detach", "--name", "system", "--cap-add", "SYS_ADMIN", "--cgroupns", "private",
                       "--tmpfs", "/run", "--tmpfs", "/run/lock", "--env", "container=docker", "system", "/sbin/init")

    def run(line: str) -> str:
        return bare_engine.docker("exec", "system", "bash", "-o", "pipefail", "-c", line)

    eventually(lambda: bare_engine.run("docker", "exec", "system", "systemctl", "is-system-running",
                                       check=False).stdout.strip() == "running", 60, "the system is up", 0.2)
    yield run
    bare_engine.clear()


def install(engine: Engine, system: typing.Callable[[str], str], package: pathlib.Path) -> None:
    engine.docker("cp", package, "system:/root/")
    system(f"apt-get install --yes /root/{package.name}")


def start(system: typing.Callable[[str], str]) -> None:
    system("systemctl enable --now garamd")
    eventually(lambda: "garamd ready" in system("journalctl --unit garamd"), what="it is ready", pause=0.2)
    assert system("stat --format %U /proc/$(systemctl show --property MainPID --value garamd)") == "garam"


def test_the_package_installs_serves_and_upgrades(
        system: typing.Callable[[str], str], bare_engine: Engine, package: pathlib.Path) -> None:
    install(bare_engine, system, package)
    declared_kib = int(system("dpkg-query --show --showformat '${Installed-Size}' garam"))
    files = system("find $(dpkg --listfiles garam) -maxdepth 0 -type f -printf '%s\\n'")
    assert declared_kib == pytest.approx(sum(map(int, files.split())) / 1024, rel=0.05), "links use no space"
    assert system("systemctl is-active garamd || true") == "inactive", "installing does not start it"
    system("systemd-analyze verify garamd.service")
    start(system)
    modes = "stat --format %a:%U:%G /etc/garam/server.properties /var/lib/garam"
    private = ["640:root:garam", "750:garam:garam"]
    assert system(modes).split() == private

    system("seq 1 100000 | kcat -P -b localhost:9092 -t numbers -X acks=all -z zstd")
    assert system("kafka-topics --bootstrap-server localhost:9092 --list") == "numbers"
    system("systemctl kill --signal KILL garamd")
    last = "kcat -C -e -q -b localhost:9092 -t numbers | sort -n | tail -1"
    eventually(lambda: system(f"{last} || true") == "100000", 30, "it is started again", 0.2)

    process = system("systemctl show --property MainPID garamd")
    system("echo '# mine' >>/etc/garam/server.properties")
    # As earlier releases left them.
    system("cd /etc/garam && chgrp root server.properties && chmod 644 server.properties && chmod 755 /var/lib/garam")
    system(f"apt-get install --yes --reinstall /root/{package.name}")
    assert system("systemctl show --property MainPID garamd") != process, "the new program runs"
    assert "# mine" in system("cat /etc/garam/server.properties")
    eventually(lambda: system(f"{last} || true") == "100000", 30, "it has its records", 0.2)
    assert system(modes).split() == private
    system("apt-get remove --yes garam")
    assert system("systemctl is-active garamd || true") == "inactive"
    assert system("ls /var/lib/garam"), "records are kept"


def test_the_tarball_runs_without_other_packages(bare_engine: Engine, package: pathlib.Path) -> None:
    (tarball,) = package.parent.glob("garam-*.tar.gz")
    commands = f"""
        cd /tmp; tar -xf /{tarball.name}; cd garam-*
        bin/kafka-server-start.sh config/server.properties &
        bin/garam health --wait 30 >&2
        echo pears | bin/kafka-console-producer.sh --bootstrap-server localhost:9092 --topic orders
        bin/garam consume orders --end
        ldd bin/garam bin/garamd | grep '=> /lib' | cut -d ' ' -f 1 | sort --unique"""
    printed = bare_engine.docker("run", "--rm", "--user", "nobody", "--volume", f"{tarball}:/{tarball.name}", BASE,
                                 "bash", "-e", "-c", commands)
    # Some builds of GCC's runtime also load glibc's libdl.
    assert set(printed.split()) - {"libdl.so.2"} == {"pears", "libc.so.6", "libm.so.6"}


def test_the_tarball_looks_for_no_library_in_the_directories_around_it(
        package: pathlib.Path, tmp_path: pathlib.Path) -> None:
    (tarball,) = package.parent.glob("garam-*.tar.gz")
    subprocess.run(["tar", "--extract", "--strip-components=1", "--file", tarball, "--directory", tmp_path], check=True)
    files = [tmp_path / "bin/garam", tmp_path / "bin/garamd", *tmp_path.glob("lib/**/*.so*")]
    sections = subprocess.run(["readelf", "--dynamic", *files], capture_output=True, text=True, check=True).stdout
    assert set(re.findall(r"Library (?:rpath|runpath): \[(.*)\]", sections)) == {"$ORIGIN/../lib/garam"}


def test_the_package_and_the_tarball_have_the_dashboards_and_alerts(
        package: pathlib.Path, tmp_path: pathlib.Path) -> None:
    (tarball,) = package.parent.glob("garam-*.tar.gz")
    subprocess.run(["dpkg-deb", "--extract", package, tmp_path], check=True)
    subprocess.run(["tar", "--extract", "--strip-components=1", "--file", tarball, "--directory", tmp_path], check=True)
    for copy in tmp_path / "usr/share/garam/monitoring", tmp_path / "monitoring":
        for name in "grafana", "prometheus":
            subprocess.run(["diff", "--recursive", ROOT / "deploy/monitoring" / name, copy / name], check=True)


def test_the_service_starts_after_a_typo_is_corrected(
        system: typing.Callable[[str], str], bare_engine: Engine, package: pathlib.Path) -> None:
    install(bare_engine, system, package)
    system("echo num.partitions=many >>/etc/garam/server.properties && systemctl start garamd")
    # By default, systemd refuses to start a service after five attempts.
    eventually(lambda: int(system("systemctl show --property NRestarts --value garamd")) >= 5, 30,
               "the broker has failed five times", 0.2)
    system("sed --in-place s/=many/=3/ /etc/garam/server.properties && systemctl restart garamd")
    start(system)


@pytest.mark.long
def test_a_fresh_clone_builds_a_working_package(
        system: typing.Callable[[str], str], bare_engine: Engine, tmp_path: pathlib.Path) -> None:
    clone.run(ROOT, debian.SUITE, tmp_path, "./dev package; cp build/package/*.deb /shared")
    install(bare_engine, system, *tmp_path.glob("*.deb"))
    start(system)
    system("garam topic create numbers --partitions 3")
    system("seq 1 100000 | garam produce numbers")
    system("systemctl kill --signal KILL garamd")
    system("garam health --wait 30")
    assert system("garam consume numbers --end | sort -n | tail -1") == "100000"
