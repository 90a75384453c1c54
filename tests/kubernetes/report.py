"""The measurements that the tests report, but do not assert."""
from support.paths import ROOT

FILE = ROOT / "build" / "kubernetes" / "measurements.txt"


def clear() -> None:
    FILE.unlink(missing_ok=True)


def add(seconds: float, what: str) -> None:
    with open(FILE, "a") as file:
        print(f"{seconds:6.2f} s  {what}", file=file)


def lines() -> list[str]:
    return FILE.read_text().splitlines() if FILE.exists() else []
