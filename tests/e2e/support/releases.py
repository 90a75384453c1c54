"""The earlier releases of Garam, and their brokers."""
import os

import pytest

from support.cluster import PATIENCE
from support.paths import ROOT

STORED = ROOT / "tests" / "stored"
RELEASES = sorted(path.name for path in STORED.iterdir())
FIRST_RELEASE = "729dd57"  # It has no witnesses and no transactions.
RELEASES_0_1 = [FIRST_RELEASE, "fe85069"]  # They have no ACLs, share groups, append journal or backups.
RELEASES_SINCE_0_2 = [release for release in RELEASES if release not in RELEASES_0_1]
WAIT = 30 * PATIENCE  # Seconds.


def enable_share_groups(broker):
    """Returns the error code and message of kafka-features upgrade --feature share.version=2."""
    with broker.connect() as connection:
        response = connection.call("UpdateFeatures", 2, timeout_ms=int(WAIT * 1000), feature_updates=[
            {"feature": "share.version", "max_version_level": 2, "upgrade_type": 1}])
    return response["error_code"], response["error_message"]


def broker_of(release):
    program = os.environ.get(f"GARAMD_{release}")
    if not program:
        pytest.skip(f"GARAMD_{release} does not name the broker of that release")
    return program
