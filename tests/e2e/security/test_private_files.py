"""Other users of the machine can read neither a broker's data nor a backup."""
import os
import pathlib
import stat
import tempfile

import pytest

from support import garam_tools, secure
from support.cluster import await_line
from support.copies import garam

pytestmark = pytest.mark.garam_only


@pytest.fixture(autouse=True)
def usual_umask():
    previous = os.umask(0o022)
    yield
    os.umask(previous)


def public_entries(directory):
    return [path.name for path in directory.iterdir() if path.stat().st_mode & stat.S_IRWXO]


def test_new_data_is_private_and_older_data_causes_a_warning(make_cluster):
    warning = "every user of this machine can read"
    cluster = secure.configure(make_cluster(1)).cluster
    with tempfile.TemporaryDirectory(dir="/tmp") as name:  # The parents of tmp_path are private.
        data = pathlib.Path(name)
        data.chmod(0o755)
        cluster[1].settings["log.dirs"] = data
        cluster.start().create_topic("orders", 1, 1)
        cluster[1].kill()
        assert not public_entries(data)
        assert warning not in cluster[1].log_text()
        next(path for path in data.iterdir() if path.is_dir()).chmod(0o755)
        cluster[1].start()
        await_line(cluster[1], warning)
        cluster[1].kill()


def test_a_backup_into_an_existing_directory_is_private(make_cluster, tmp_path):
    cluster = make_cluster(1).start()
    cluster.create_topic("orders", 1, 1)
    garam_tools.call("kafka-console-producer", cluster.bootstrap(), "--topic", "orders", text="pears\n")
    backup = tmp_path / "backup"
    backup.mkdir()
    assert "copied 1 record" in garam(cluster, "backup", backup)
    assert not public_entries(backup)
    for path in backup.iterdir():
        path.chmod(0o644)  # As earlier releases left them.
    garam(cluster, "backup", backup)
    assert public_entries(backup) == ["lock"]
