"""Builds small batches that decompress to large ones."""
import gzip

from tools.cluster import wire


def batch_of_zeros(size):
    """A batch with one record of `size` zeros, compressed with gzip."""
    return wire.batch_of(gzip.compress(wire.record(bytes(size))), 1, wire.CODECS["gzip"])
