"""Runs a test with two event loops in each broker, too. By default, a small machine has one.

A connection then belongs to one loop and half of the partitions to the other, so requests, waiting fetches, streams
and elections cross between them.
"""
import pytest

# For a test that uses the fixture `healthy` or `three`, in a module that does not override `broker_settings`.
also_with_two_shards = pytest.mark.parametrize(
    "broker_settings", [None, {"garam.shards": 2}], ids=["default_shards", "two_shards"], indirect=True)
