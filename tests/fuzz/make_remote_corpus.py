#!/usr/bin/env python3
"""Writes the seeds of remote_object_fuzzer into the directory that the argument names."""
import struct

from make_sasl_corpus import write_corpora


def batch(base: int, records: int) -> bytes:
    return struct.pack(">qiibIHiqqqhii", base, 49, 1, 2, 0, 0, records - 1, 5, 6, -1, -1, -1, records)


if __name__ == "__main__":
    write_corpora({
        "segment": b"00000000000000000120-100-3-2000-4096-10-5-t1700000000000-000000ab-0.log",
        "marker": b"start-00000000000000002000-0000000003-00000000000000000100",
        "epochs": struct.pack(">biqiqI", 1, 3, 0, 5, 25, 0),
        "state": struct.pack(">bqiqb6qiiqq", 2, 20, 5, 90, 1, 0x1122, 2000, 10, 40, 7000, 99, 4, 3, 1, 0),
        "trailer": struct.pack(">bI" + "II4q" * 2 + "3q", 1, 2, 40, 0, 1, 1, 5, 6, 60, 0, 3, 2, 5, 6, 7, 0, 2),
        "block": batch(0, 1) + batch(1, 2),
    })
