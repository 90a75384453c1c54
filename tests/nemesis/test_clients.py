"""That a kept history is read and judged; tests/unit/cli/experiment/checker_test.cc has each kind of violation."""
import clients

WRITTEN = "write synced-0 1 2 3 10 20 0 -1 -1 0 -1 7 1\n"
READ = "final synced-0 -1 2 3 50 60 0 -1 {0} {1}\n"


def judged(tmp_path, text):
    history = tmp_path / "history"
    history.write_text(text)
    return clients.check(history, strict=False)


def test_a_loss_is_found_in_a_history(tmp_path):
    assert judged(tmp_path, WRITTEN + "fault 30 kill 1\n" + READ.format(1, "0 3 7 1"))
    assert not judged(tmp_path, WRITTEN + READ.format(0, ""))


def test_what_is_no_history_is_not_taken_for_a_good_one(tmp_path):
    assert not judged(tmp_path, "write synced-0 1 2\n")
    assert not clients.check(tmp_path / "none", strict=False)
