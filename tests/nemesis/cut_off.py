"""Measures, from a history, how long clients stayed with a broker that was cut off from the other brokers."""
import statistics
import typing

STAY_SECONDS_MAX = 30.0
ROLES = {"write": "producers", "write-once": "producers", "read": "consumers", "end": "consumers"}


class Stay(typing.NamedTuple):
    """The time that one client spent on the cut-off broker for one partition."""

    role: str
    seconds: float
    has_moved: bool


def stays(history: typing.Iterable[str], node: int, seconds: float) -> list[Stay]:
    """The stays during the first fault of `history`, which cut `node` off for `seconds`. See journal.cc for the format.

    A stay begins with a request to that broker, at the cut at the earliest. It ends when another broker has served a
    request without an error.
    """
    found = []
    cut_ns = None
    since_ns: dict[tuple[str, str, str], int] = {}
    for line in history:
        kind, *fields = line.split()
        if kind == "fault" and cut_ns is None:
            cut_ns = int(fields[0])
        if cut_ns is None or kind not in ROLES:
            continue
        partition, client, broker, _, start_ns, end_ns, error = fields[:7]
        if not cut_ns <= int(end_ns) <= cut_ns + seconds * 1e9:
            continue
        key = (ROLES[kind], partition, client)
        if int(broker) == node:
            since_ns.setdefault(key, max(cut_ns, int(start_ns)))
        elif error == "0" and key in since_ns:
            found.append(Stay(key[0], (int(end_ns) - since_ns.pop(key)) / 1e9, True))
    if cut_ns is None:
        return []
    return found + [Stay(key[0], seconds - (began_ns - cut_ns) / 1e9, False) for key, began_ns in since_ns.items()]


def summary(found: list[Stay]) -> list[str]:
    """A line for the producers and one for the consumers."""
    lines = []
    for role in ("producers", "consumers"):
        moved = [stay.seconds for stay in found if stay.role == role and stay.has_moved]
        remained = sum(stay.role == role and not stay.has_moved for stay in found)
        times = f" (median {statistics.median(moved):.2f} s, longest {max(moved):.2f} s)" if moved else ""
        lines.append(f"{role}: {len(moved)} moves to the majority{times}; {remained} had not moved when the cut ended")
    return lines


def problems(found: list[Stay]) -> list[str]:
    if not found:
        return ["no client sent a request to the cut-off broker, so nothing was measured"]
    late = [stay.seconds for stay in found if stay.seconds > STAY_SECONDS_MAX]
    return [f"the cut-off broker held clients {len(late)} times, for up to {max(late):.0f} s"] if late else []
