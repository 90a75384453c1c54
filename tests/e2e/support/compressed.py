"""Builds compressed record batches."""
import struct
import time

from support import kafka_wire as wire

CODES = {"uncompressed": 0, "gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}


def compressed_batch(plain, count=1, codec="gzip"):
    """Wraps already compressed records in a batch whose header declares `count` records."""
    now = int(time.time() * 1000)
    tail = struct.pack(">hiqqqhii", CODES[codec], count - 1, now, now, -1, -1, -1, count) + plain
    return struct.pack(">qiibI", 0, 9 + len(tail), -1, 2, wire.crc32c(tail)) + tail


def record_of_zeros(size):
    head = b"\0" + wire.varint(0) + wire.varint(0) + wire.varint(-1) + wire.varint(size)
    return wire.varint(len(head) + size + 1) + head + bytes(size) + wire.varint(0)
