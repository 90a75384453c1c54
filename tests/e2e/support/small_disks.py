"""Disks that a test can fill."""
import contextlib
import os
import pathlib
from collections.abc import Iterator

from support.cluster import Broker, program
from support.namespaces import unshare


def give_small_disk(broker: Broker) -> None:
    """Makes the broker run on a private 256 MiB tmpfs, which is empty at each start."""
    script = broker.data.parent / f"on-small-disk-{broker.node}"
    private = " ".join(unshare("--mount"))
    script.write_text(f"""#!/bin/sh
mkdir -p {broker.data}
exec {private} sh -c 'mount -t tmpfs -o size=256m tmpfs {broker.data} && exec "$0" "$@"' {program()} "$@"
""")
    script.chmod(0o755)
    broker.program = script


@contextlib.contextmanager
def little_space(broker: Broker, percent: int = 5) -> Iterator[None]:
    """Fills the small disk until `percent` of it is free."""
    directory = pathlib.Path(f"/proc/{broker.process.pid}/root{broker.data}")
    space = os.statvfs(directory)
    assert space.f_blocks * space.f_frsize == 256 << 20, f"broker {broker.node} does not run on a small disk"
    filler = directory / "filler"
    with open(filler, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, (space.f_bavail - space.f_blocks * percent // 100) * space.f_frsize)
    try:
        yield
    finally:
        filler.unlink(missing_ok=True)  # The disk ends with the process.
