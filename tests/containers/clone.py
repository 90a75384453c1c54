"""Runs commands in a fresh clone of the repository, on a minimal Debian that has only git and the build tools."""
import pathlib
import shlex
import subprocess

from debian import DPKG_OPTIONS
from support import cache
from support.paths import ROOT

INSTALL_TOOLCHAIN = ROOT / "deploy" / "install_toolchain.sh"


def toolchain() -> pathlib.Path:
    """The tools with which deploy/Dockerfile compiles."""
    return cache.filled(cache.entry("toolchain", INSTALL_TOOLCHAIN),
                        lambda directory: subprocess.run([INSTALL_TOOLCHAIN, directory], check=True))


def run(repository: pathlib.Path, suite: str, directory: pathlib.Path, commands: str, *options: str) -> None:
    """Runs the shell lines `commands` in a clone of HEAD. `options` are passed to mmdebstrap.

    The clone has the same path as `repository`, and uses the host's caches.
    `directory` is mounted at /shared.
    """
    ccache = subprocess.run(["ccache", "--get-config", "cache_dir"], capture_output=True, text=True,
                            check=True).stdout.strip()
    subprocess.run(["git", "clone", "--quiet", "--bare", repository, directory / "garam.git"], check=True)
    commands = (f"export PATH={toolchain()}/bin:$PATH\n"
                f"git clone --quiet file:///shared/garam.git {repository}; cd {repository}\n{commands}")
    # The mounts end with the shell, before the system is removed, so that the caches are not deleted too.
    # The root becomes a mount point, which unshare needs inside it.
    script = (f'mount --rbind "$1" "$1" && mount --mkdir --bind {ccache} "$1{ccache}" && '
              f'mount --mkdir --bind {cache.ROOT} "$1{cache.ROOT}" && '
              f'mount --mkdir --bind {directory} "$1/shared" && '
              f'CCACHE_DIR={ccache} chroot "$1" bash -e -o pipefail -c {shlex.quote(commands)}')
    subprocess.run([
        "mmdebstrap", "--quiet", "--variant=minbase", "--include=ca-certificates,git", *options,
        *(f"--dpkgopt={line}" for line in DPKG_OPTIONS),
        f'--customize-hook=unshare --mount bash -c {shlex.quote(script)} bash "$1"',
        suite, "/dev/null"], check=True)
