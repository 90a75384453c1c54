"""Libraries that are preloaded into a broker, to step its wall clock and to delay its syncs."""
import pathlib
import struct

BUILT = pathlib.Path(__file__).resolve().parents[2] / "build" / "release" / "tests" / "nemesis"
LIBRARIES = (BUILT / "libstepped_clock.so", BUILT / "libdelayed_sync.so")


def why_not() -> str | None:
    """Why the libraries cannot be used; None if they can."""
    return next((f"{path.name} is not built (./dev build)" for path in LIBRARIES if not path.exists()), None)


class MappedNumber:
    """A number in a file, which a library reads at each call. It starts at 0."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(struct.pack("=q", 0))

    def set(self, value: int) -> None:
        with open(self.path, "r+b", buffering=0) as file:
            file.write(struct.pack("=q", value))


class Preloaded:
    """The settings of the libraries in one broker."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.clock_step_ms = MappedNumber(directory / "clock")
        self.sync_delay_ms = MappedNumber(directory / "sync")

    def command(self) -> list[str]:
        """The words that precede the broker's command."""
        return ["env", f"LD_PRELOAD={':'.join(map(str, LIBRARIES))}",
                f"GARAM_STEPPED_CLOCK={self.clock_step_ms.path}", f"GARAM_SYNC_DELAY={self.sync_delay_ms.path}"]
