"""A fresh Debian 12 as the image debian:bookworm-slim is, from Debian's packages instead of a registry.

With it come the package lists and archives of what the tests install: containers have no way out.
"""
import hashlib
import pathlib
import subprocess

SUITE = "bookworm"
# For the image, for the package's test, which has a whole system in a container, and for ZooKeeper.
INSTALLED_LATER = ("netcat-openbsd", "systemd", "systemd-sysv", "kcat", "libzookeeper-java", "default-jre-headless")
# As in the image: no manuals, no translations, and no waiting for the disk.
DPKG_OPTIONS = ("force-unsafe-io", "path-exclude=/usr/share/doc/*", "path-include=/usr/share/doc/*/copyright",
                "path-exclude=/usr/share/man/*", "path-exclude=/usr/share/locale/*")


def root_archive(package: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """The system as a tar file in `folder`; made when the package needs others than the last time."""
    needed = subprocess.run(["dpkg-deb", "--field", package, "Depends"], capture_output=True, check=True)
    name = hashlib.sha256(needed.stdout + pathlib.Path(__file__).read_bytes()).hexdigest()[:16]
    archive = folder / f"{SUITE}-{name}.tar"
    if archive.exists():
        return archive
    folder.mkdir(parents=True, exist_ok=True)
    for old in folder.glob(f"{SUITE}-*.tar"):
        old.unlink()
    unfinished = folder / f"unfinished-{SUITE}.tar"
    get = 'chroot "$1" apt-get install --yes --no-install-recommends --download-only'
    subprocess.run([
        "mmdebstrap", "--quiet", "--variant=minbase", "--skip=cleanup/apt",
        '--aptopt=Acquire::Retries "0"', '--aptopt=Acquire::GzipIndexes "true"',
        *(f"--dpkgopt={line}" for line in DPKG_OPTIONS),
        f"--customize-hook=upload {package} /package.deb", f"--customize-hook={get} /package.deb",
        f"--customize-hook={get} {' '.join(INSTALLED_LATER)}",
        '--customize-hook=rm "$1/package.deb" "$1"/var/cache/apt/*.bin',
        SUITE, unfinished], check=True)
    return unfinished.rename(archive)
