"""What a newcomer has who clones the repository on a Debian with git and no more."""
import pathlib
import shlex
import subprocess

from debian import DPKG_OPTIONS


def run(repository: pathlib.Path, suite: str, folder: pathlib.Path, typed: str, *options: str) -> None:
    """Runs the lines `typed` in a clone of what is committed. `options` are mmdebstrap's.

    The clone has the path of `repository`, by which the compiler cache of this machine knows the files.
    `folder` is mounted at /shared.
    """
    cache = subprocess.run(["ccache", "--get-config", "cache_dir"], capture_output=True, text=True,
                           check=True).stdout.strip()
    subprocess.run(["git", "clone", "--quiet", "--bare", repository, folder / "garam.git"], check=True)
    typed = f"git clone --quiet file:///shared/garam.git {repository}; cd {repository}\n{typed}"
    # The mounts end with the shell, before the system is removed: the cache must not go with it.
    # The root becomes a mount point, which unshare needs inside it.
    script = (f'mount --rbind "$1" "$1" && mount --mkdir --bind {cache} "$1{cache}" && '
              f'mount --mkdir --bind {folder} "$1/shared" && '
              f'CCACHE_DIR={cache} chroot "$1" bash -e -o pipefail -c {shlex.quote(typed)}')
    subprocess.run([
        "mmdebstrap", "--quiet", "--variant=minbase", "--include=ca-certificates,git", *options,
        *(f"--dpkgopt={line}" for line in DPKG_OPTIONS),
        f'--customize-hook=unshare --mount bash -c {shlex.quote(script)} bash "$1"',
        suite, "/dev/null"], check=True)
