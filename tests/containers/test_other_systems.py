"""Debian 13 and arm64. Each test compiles Garam in a fresh system."""
import pathlib
import platform
import shutil
import subprocess

import pytest

import clone
import debian
from support import cache
from support.paths import ROOT

pytestmark = pytest.mark.long


def offline(script: str) -> str:
    """Returns a command that runs `script` in private network and PID namespaces, so that nothing outlives it."""
    return f"unshare --net --pid --fork --mount-proc bash -e -o pipefail <<'END'\nip link set lo up\n{script}\nEND\n"


def survives_a_kill(garam: str, pid_of_first: str) -> str:
    return f"""
        export GARAM_BROKERS=127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094
        {garam} health --wait 120
        {garam} topic create numbers --partitions 3 --replicas 3
        seq 1 10000 | {garam} produce numbers
        kill -9 {pid_of_first}
        {garam} consume numbers --end | sort -n | tail -1 >>/shared/last"""


def test_debian_13_installs_the_package_and_builds_a_clone(package: pathlib.Path, tmp_path: pathlib.Path) -> None:
    shutil.copy(package, tmp_path)
    cluster = "./dev cluster --detach --data /tmp/{0}" + survives_a_kill("{1}", "$(cat /tmp/{0}/broker-1.pid)")
    commands = (f"apt-get install --yes --no-install-recommends iproute2 /shared/{package.name}\n"
             + offline("GARAMD=/usr/bin/garamd " + cluster.format("installed", "garam"))
             + "apt-get purge --yes garam\n./dev package | tee /shared/build.log\n"
             + offline("GARAMD=$PWD/build/optimized/bin/garamd "
                       + cluster.format("optimized", "build/optimized/bin/garam"))
             + offline(cluster.format("built", "build/release/bin/garam")))
    clone.run(ROOT, "trixie", tmp_path, commands)
    assert (tmp_path / "last").read_text().split() == ["10000"] * 3
    assert "warning" not in (tmp_path / "build.log").read_text()


def gcc_for_arm64() -> pathlib.Path:
    """The directory with the headers and libraries of GCC for arm64. Its programs are not run."""
    package = "gxx_impl_linux-aarch64=16"
    prefix = cache.filled(cache.ROOT / package.replace("=", "-"), lambda directory: subprocess.run(
        ["micromamba", "create", "--quiet", "--yes", "--override-channels", "--channel", "conda-forge",
         "--platform", "linux-aarch64", "--prefix", directory / "gcc", package], check=True))
    (libgcc,) = prefix.glob("gcc/lib/gcc/*/*/libgcc.a")
    return libgcc.parent


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the cross compiler runs on x86-64")
def test_arm64_cross_builds_and_runs_emulated(tmp_path: pathlib.Path) -> None:
    listed = subprocess.run([ROOT / "dev", "packages"], capture_output=True, text=True, check=True).stdout.split()
    # ./dev chooses the Boost package for the host, but the packages are installed on Debian 12.
    listed = ["libboost1.81-dev" if name.startswith("libboost") else name for name in listed]
    packages = [f"{name}:arm64" if name.endswith("-dev") else name for name in listed]
    commands = f"""
        apt-get install --yes --no-install-recommends binutils-aarch64-linux-gnu iproute2 qemu-user {' '.join(packages)}
        PKG_CONFIG_LIBDIR=/usr/lib/aarch64-linux-gnu/pkgconfig cmake --preset release -D CMAKE_SYSTEM_NAME=Linux \\
          -D CMAKE_SYSTEM_PROCESSOR=aarch64 -D CMAKE_C_COMPILER_TARGET=aarch64-linux-gnu \\
          -D CMAKE_CXX_COMPILER_TARGET=aarch64-linux-gnu -D CMAKE_STRIP=/usr/bin/aarch64-linux-gnu-strip \\
          -D GARAM_GCC_DIRECTORY={gcc_for_arm64()}
        ninja -C build/release -j "$(nproc)" garamd garam
        printf '#!/bin/sh\\nexec qemu-aarch64 {ROOT}/build/release/broker/app/garamd "$@"\\n' >/tmp/garamd
        chmod +x /tmp/garamd
    """ + offline("GARAMD=/tmp/garamd ./dev cluster --detach"
                  + survives_a_kill("qemu-aarch64 build/release/cli/garam", "$(cat .data/broker-1.pid)"))
    clone.run(ROOT, debian.SUITE, tmp_path, commands, "--architectures=amd64,arm64")
    assert (tmp_path / "last").read_text().split() == ["10000"]
