#!/usr/bin/env python3
"""Writes the seeds of share_call_fuzzer (proto/share.proto) into the directory that the argument names."""
import pathlib
import sys


def field(number: int, value: int | bytes) -> bytes:
    """A protocol buffer field: a number below 128, or fewer than 128 bytes."""
    return bytes([number << 3, value]) if isinstance(value, int) else bytes([number << 3 | 2, len(value)]) + value


KEY_AND_OWNER = field(1, field(1, b"workers") + field(2, bytes(range(16))) + field(3, 1)) + field(2, field(1, 3))
STATE = field(1, 20) + field(2, bytes([0, 5, 0x12, 3, 1, 0x5B]))
CALLS = {
    "load": field(2, KEY_AND_OWNER),
    "store": field(3, KEY_AND_OWNER + field(3, 1) + field(4, STATE)),
    "append_letters": field(4, field(1, b"batch")),
    "resume_letters": field(5, field(1, b"workers")),
    "find_end": field(6, b""),
}
RESULTS = {"value": field(3, STATE) + field(4, 8), "error": field(1, b"FencedStateEpoch") + field(2, b"reset")}

if __name__ == "__main__":
    directory = pathlib.Path(sys.argv[1])
    directory.mkdir(parents=True, exist_ok=True)
    for name, element in (CALLS | RESULTS).items():
        (directory / name).write_bytes(field(1, element))
