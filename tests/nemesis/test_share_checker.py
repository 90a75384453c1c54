"""The checker of share groups detects each violation, and accepts what a correct cluster may do."""
import subprocess

import pytest

import clients

LOCK = 100
NETWORK_EXCEPTION, INVALID_RECORD_STATE = 13, 121
REDELIVERED = "delivered after it was accepted or rejected"
HELD_TWICE = "held by two members under one leader"
UNFINISHED = "neither accepted nor dead-lettered"
UNCOMMITTED = "delivered but not in the log"


def log(epochs=(1, 1), start=0):
    """Broker 1 stores offset 0 before all share requests, and offset 1 after them."""
    writes = [f"write t-0 1 1 {epoch} {at} {at + 1} 0 -1 -1 {offset} -1 {offset} 1"
              for offset, (epoch, at) in enumerate(zip(epochs, (0, 900), strict=True)) if offset >= start]
    runs = " ".join(f"{offset} {epoch} {offset} 1" for offset, epoch in enumerate(epochs) if offset >= start)
    return [*writes, f"final t-0 -1 1 {epochs[-1]} 990 991 0 -1 2 {runs}"]


def event(kind, member, start, end, offset=0, error=0, broker=1, session=1):
    return f"share-{kind} t-0 {member} {broker} {session} {start} {end} {error} {offset} {offset} {LOCK}"


def deliver(member, start, end, **fields):
    return event("deliver", member, start, end, **fields)


def accept(member, start, end, **fields):
    return event("accept", member, start, end, **fields)


def letter(offset):
    return event("letter", -1, 0, 0, offset)


DRAINED = ["share-drained t-0 -1 -1 0 0 0 0 0 -1 0", letter(1)]
HELD = [deliver(1, 10, 20), event("release", 1, 60, 70)]


@pytest.mark.parametrize(("history", "violation"), [
    ([deliver(1, 10, 20), accept(1, 30, 40), deliver(2, 41, 50)], REDELIVERED),
    ([deliver(1, 10, 20), event("reject", 1, 30, 40), deliver(2, 41, 50, broker=2)], REDELIVERED),
    ([deliver(1, 10, 20), accept(1, 200, 240), deliver(2, 230, 250)], None),
    ([deliver(1, 10, 20), accept(1, 30, 40, error=NETWORK_EXCEPTION), deliver(2, 41, 50)], None),
    ([deliver(1, 10, 20), event("release", 1, 30, 40), deliver(2, 41, 50)], None),

    ([*HELD, deliver(2, 30, 40)], HELD_TWICE),
    ([*HELD, deliver(2, 5, 40), accept(2, 45, 50)], HELD_TWICE),
    # Member 1 abandons the lock, and its session serves another fetch.
    ([deliver(1, 10, 20), deliver(2, 30, 40), deliver(1, 50, 60, offset=1)], HELD_TWICE),
    # The release may have come first.
    ([*HELD, deliver(2, 30, 65), accept(2, 80, 90)], None),
    # Member 2 may have acquired the record first, and lost its connection.
    ([*HELD, deliver(2, 5, 40)], None),
    # The lock may have expired.
    ([deliver(1, 10, 20), deliver(2, 30, 111), accept(1, 200, 210)], None),
    # The session may have ended.
    ([deliver(1, 10, 20), deliver(2, 30, 40), accept(1, 60, 70, error=NETWORK_EXCEPTION),
      deliver(1, 80, 90, offset=1, session=2)], None),
    ([*HELD, deliver(2, 30, 40, broker=2)], None),

    ([deliver(1, 10, 20, offset=2)], UNCOMMITTED),

    (DRAINED, UNFINISHED),
    ([*HELD, *DRAINED], UNFINISHED),
    ([deliver(1, 10, 20), event("reject", 1, 30, 40), *DRAINED], UNFINISHED),
    ([deliver(1, 10, 20), accept(1, 30, 40, error=INVALID_RECORD_STATE), *DRAINED], UNFINISHED),
    ([deliver(1, 10, 20), accept(1, 30, 40, error=NETWORK_EXCEPTION), deliver(2, 50, 60), *DRAINED], UNFINISHED),
    ([deliver(1, 10, 20), accept(1, 30, 40, error=NETWORK_EXCEPTION), *DRAINED], None),
    ([deliver(1, 10, 20), accept(1, 30, 40), *DRAINED], None),
    ([letter(0), *DRAINED], None),
])
def test_finds_exactly_the_violation(tmp_path, history, violation):
    assert violations(tmp_path, log() + history) == ([violation] if violation else [])


def test_a_broker_that_leads_again_has_forgotten_its_locks(tmp_path):
    assert violations(tmp_path, [*log(epochs=(1, 3)), *HELD, deliver(2, 30, 40)]) == []


def test_records_below_the_log_start_need_no_outcome(tmp_path):
    assert UNFINISHED not in violations(tmp_path, log(start=1) + DRAINED)


def violations(tmp_path, lines):
    path = tmp_path / "history"
    path.write_text("".join(f"{line}\n" for line in lines))
    ended = subprocess.run([clients.PROGRAM, "check", path], capture_output=True, text=True, check=False)
    found = [line.partition(" x ")[2] for line in ended.stdout.splitlines() if line.startswith("  t-0: ")]
    assert ended.returncode == bool(found), ended
    return found
