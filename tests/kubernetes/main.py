"""Runs a command beside a private Kubernetes cluster that has Garam's images. ./dev kubernetes calls this script."""
import argparse
import contextlib
import fcntl
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(ROOT / "tests" / "containers"), str(ROOT / "tests" / "e2e"), str(ROOT)]

import images  # noqa: E402

WORK = ROOT / "build" / "kubernetes"
NODE = WORK / "node"


def variables() -> dict[str, str]:
    """These keep the programs away from the user's own clusters, settings and proxies."""
    return {"GARAM_TEST_NODE": str(NODE), "KUBECONFIG": str(NODE / "config"), "KUBECACHEDIR": str(NODE / "cache"),
            "PATH": os.environ["PATH"], "NO_PROXY": "*", "no_proxy": "*",
            **{f"HELM_{kind}_HOME": str(NODE / "helm") for kind in ("CACHE", "CONFIG", "DATA")}}


def write_enter_script(unshare: int) -> None:
    words = shlex.join(f"{name}={value}" for name, value in variables().items())
    (NODE / "enter").write_text(
        f'#!/bin/sh\nexec nsenter --target {unshare} --net --mount --pid=/proc/{unshare}/ns/pid_for_children \\\n'
        f'  env --chdir="$PWD" {words} "$@"\n')
    (NODE / "enter").chmod(0o700)


def remove_control_groups() -> None:
    """Containers that end with the node leave theirs behind. The kernel refuses to remove one that is in use."""
    for container in NODE.glob("containerd/io.containerd.runtime.v2.task/k8s.io/*"):
        for group in pathlib.Path("/sys/fs/cgroup").glob(f"**/k8s.io/{container.name}"):
            with contextlib.suppress(OSError):
                group.rmdir()


def end_namespaces(unshare: int) -> None:
    """Kills their first process, so that `unshare` exits only when all others are gone."""
    for child in pathlib.Path(f"/proc/{unshare}/task/{unshare}/children").read_text().split():
        os.kill(int(child), signal.SIGKILL)


def run_node(archives: list[pathlib.Path], command: list[str]) -> int:
    shutil.rmtree(NODE, ignore_errors=True)
    NODE.mkdir(mode=0o700)
    for archive in archives:
        (NODE / archive.name).symlink_to(archive)
    node = subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--mount-proc",
         "--kill-child", HERE / "node.sh", NODE, *command], env={**os.environ, **variables()})
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # The command gets it too, and decides.
    signal.signal(signal.SIGTERM, lambda *_: end_namespaces(node.pid))
    write_enter_script(node.pid)
    code = node.wait()
    (NODE / "enter").unlink()
    remove_control_groups()
    return code


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--image", nargs=3, action="append", required=True, metavar=("TAG", "TREE", "PACKAGE"))
    parser.add_argument("command", nargs="+")
    options = parser.parse_args()
    WORK.mkdir(parents=True, exist_ok=True)
    with open(WORK / "lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(f"this clone's cluster is already running: use it with {NODE}/enter COMMAND")
        archives = [images.archive(WORK / "images", tag, pathlib.Path(tree), pathlib.Path(package))
                    for tag, tree, package in options.image]
        return run_node(archives, options.command)


if __name__ == "__main__":
    sys.exit(main())
