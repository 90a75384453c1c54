"""Builds an equivalent of the image debian:bookworm-slim from Debian's packages, without a registry.

It includes the package lists and the packages that the tests install, because containers have no network access.
"""
import hashlib
import pathlib
import subprocess

from support import cache

SUITE = "bookworm"
BASE = "debian:bookworm-slim"
# Needed by the image, by the package test, which runs a whole system in a container, and by ZooKeeper.
INSTALLED_LATER = ("netcat-openbsd", "systemd", "systemd-sysv", "kcat", "libzookeeper-java", "default-jre-headless")
# As in the official image: no manuals, no translations and no fsync.
DPKG_OPTIONS = ("force-unsafe-io", "path-exclude=/usr/share/doc/*", "path-include=/usr/share/doc/*/copyright",
                "path-exclude=/usr/share/man/*", "path-exclude=/usr/share/locale/*")


def root_archive(package: pathlib.Path) -> pathlib.Path:
    """Returns the system as a tar file in the cache. It is rebuilt when the package's dependencies change."""
    needed = subprocess.run(["dpkg-deb", "--field", package, "Depends"], capture_output=True, check=True)
    name = hashlib.sha256(needed.stdout + pathlib.Path(__file__).read_bytes()).hexdigest()[:16]
    entry = cache.filled(cache.ROOT / f"{SUITE}-{name}", lambda directory: bootstrap(package, directory / "root.tar"))
    return entry / "root.tar"


def bootstrap(package: pathlib.Path, archive: pathlib.Path) -> None:
    get = 'chroot "$1" apt-get install --yes --no-install-recommends --download-only'
    subprocess.run([
        "mmdebstrap", "--quiet", "--variant=minbase", "--skip=cleanup/apt",
        '--aptopt=Acquire::Retries "0"', '--aptopt=Acquire::GzipIndexes "true"',
        *(f"--dpkgopt={line}" for line in DPKG_OPTIONS),
        f"--customize-hook=upload {package} /package.deb", f"--customize-hook={get} /package.deb",
        f"--customize-hook={get} {' '.join(INSTALLED_LATER)}",
        '--customize-hook=rm "$1/package.deb" "$1"/var/cache/apt/*.bin',
        SUITE, archive], check=True)
