"""A saved history is read and checked. tests/unit/cli/experiment/checker_test.cc covers each kind of violation."""
import clients

WRITTEN = "write synced-0 1 2 3 10 20 0 -1 -1 0 -1 7 1\n"
READ = "final synced-0 -1 2 3 50 60 0 -1 {0} {1}\n"


def passes_check(tmp_path, text):
    history = tmp_path / "history"
    history.write_text(text)
    return clients.check(history, strict=False)


def test_a_loss_is_found_in_a_history(tmp_path):
    assert passes_check(tmp_path, WRITTEN + "fault 30 kill 1\n" + READ.format(1, "0 3 7 1"))
    assert not passes_check(tmp_path, WRITTEN + READ.format(0, ""))


def test_a_malformed_or_missing_history_fails_the_check(tmp_path):
    assert not passes_check(tmp_path, "write synced-0 1 2\n")
    assert not clients.check(tmp_path / "none", strict=False)
