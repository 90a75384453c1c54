#!/usr/bin/env python3
"""Writes the seeds of peer_handshake_fuzzer into the directory that the argument names."""
import pathlib
import sys

# The low two bits offer TLS and the secret; the next two require them.
POLICIES = (0, 3, 5, 10, 15)
HANDSHAKE_BYTES = 4 + 52 + 64 + 33


def main(directory: str) -> None:
    seeds = {"raw_proof": b"GS\x12\0" + bytes(64), "raw_verdict": b"GS\x12\2" + bytes(48) + b"\1" + bytes(32)}
    for client in POLICIES:
        for server in POLICIES:
            seeds[f"policies_{client}_{server}"] = bytes([client, server]) + bytes(HANDSHAKE_BYTES)
    for position in range(HANDSHAKE_BYTES):
        seeds[f"changed_{position}"] = bytes([15, 15]) + bytes(position) + b"\1"
    out = pathlib.Path(directory)
    out.mkdir(parents=True, exist_ok=True)
    for name, seed in seeds.items():
        (out / name).write_bytes(seed)


if __name__ == "__main__":
    main(sys.argv[1])
