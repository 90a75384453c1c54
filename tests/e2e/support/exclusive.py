"""A lock for the downloads and builds that test processes share."""
import contextlib
import fcntl


@contextlib.contextmanager
def exclusive(directory):
    """Waits until no other process or thread holds the lock of `directory`."""
    directory.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{directory}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
