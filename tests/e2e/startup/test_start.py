"""A broker that cannot start says why in one line and ends with an error; the others do not care."""
import shutil
import subprocess

import pytest

from support.cluster import program, refusal


def test_a_port_in_use_is_named(make_cluster):
    first = make_cluster(1).start()
    second = make_cluster(1)
    line = refusal(second[1], listeners=f"PLAINTEXT://127.0.0.1:{first[1].port}")
    assert str(first[1].port) in line


def test_a_data_folder_that_cannot_be_made_is_named(make_cluster, tmp_path):
    file = tmp_path / "file"
    file.write_text("not a folder")
    assert str(file) in refusal(make_cluster(1)[1], **{"log.dirs": file / "data"})


def test_a_data_folder_in_use_is_named(make_cluster):
    first = make_cluster(1).start()
    second = make_cluster(1)
    assert str(first[1].data) in refusal(second[1], **{"log.dirs": first[1].data})


def test_the_data_folder_of_another_node_is_refused(make_cluster):
    cluster = make_cluster(1).start()
    assert cluster[1].terminate() == 0
    voters = cluster[1].settings["controller.quorum.voters"].replace("1@", "7@")
    line = refusal(cluster[1], **{"node.id": 7, "controller.quorum.voters": voters})
    assert str(cluster[1].data) in line and "7" in line


def test_the_data_folder_of_another_cluster_is_refused(make_cluster):
    one, other = make_cluster(3).start(), make_cluster(3).start()
    one.create_topic("kept", 1)
    # If the other cluster kept running, the broker would find its peers in the copied metadata.
    for broker in (one[1], other[1], other[2], other[3]):
        assert broker.terminate() == 0
    shutil.rmtree(one[1].data)
    shutil.copytree(other[1].data, one[1].data)
    assert "cluster" in refusal(one[1])
    one.wait_ready(nodes=[2, 3])


def test_no_library_is_loaded_from_the_working_directory(tmp_path):
    (tmp_path / "libm.so.6").write_text("not a library")
    assert subprocess.run([program(), "--version"], cwd=tmp_path, check=False).returncode == 0


@pytest.mark.parametrize("key, value, named", [
    ("log.dir.s", "x", "log.dirs"),
    ("num.partitions", "many", "num.partitions"),
    ("listeners", "PLAINTEXT//nowhere", "listeners"),
])
def test_a_wrong_setting_is_named(make_cluster, key, value, named):
    line = refusal(make_cluster(1)[1], **{key: value})
    assert key in line and named in line
