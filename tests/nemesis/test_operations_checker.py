"""Each rule of the checker fails for a wrong history, and passes for the nearest right one."""
import pytest
from operations import events as e
from operations.checker import check
from operations.events import COMPACTED, JOB, LETTERS, OFFSETS, PLAIN, QUEUE, READERS, RESULTS, TRANSACTIONS, WORKERS

INPUT = e.Written(PLAIN, "a", 0)
RESULT = [e.Written(RESULTS, "A", 0, transaction="t", source="a"), e.TransactionCommit("t", True)]
PAYMENT = e.Written(RESULTS, "p", 0, transaction="pay")
READ = e.Delivered(READERS, ["a"])
TASK = [e.Written(QUEUE, "q", 0), e.Delivered(WORKERS, ["q"])]
COMMITS = [e.OffsetCommit(offset, True) for offset in (2, 4, 6)]
BEGAN = e.CopyBegan("copy")


def logs(letters="", **topics):
    """Each character is a value at its position, and a space is a gap."""
    return {topic: [(offset, value) for offset, value in enumerate(values) if value != " "]
            for topic, values in {**topics, LETTERS: letters}.items()}


def rules(*history, **final):
    return {violation.rule for violation in check([*history, e.FinalRead(logs(**final))])}


def copy_rules(*history, offsets=None, **topics):
    copied = e.Copied("copy", logs(**topics), dict.fromkeys(e.INPUTS, -1) | (offsets or {}))
    return {violation.rule for violation in check([*history, copied])} - {"unfinished"}


def loss(*topics, **held):
    return e.LossAnnounced(list(topics), held)


def test_an_acknowledged_record_stays_at_its_offset():
    assert rules(*TASK, queue="q") == set()
    assert rules(*TASK, queue="") == rules(*TASK) == rules(*TASK, queue=" q") == {"lost"}


@pytest.mark.parametrize("stored", ["", "q"])
def test_a_record_without_an_acknowledgement_may_be_stored(stored):
    assert rules(e.Written(QUEUE, "q", None), queue=stored) == set()


def test_an_announcement_covers_only_earlier_records_of_its_topics():
    assert rules(INPUT, loss(PLAIN)) == set()
    assert rules(loss(PLAIN), INPUT) == rules(INPUT, loss(QUEUE, TRANSACTIONS)) == {"lost"}


def test_a_record_that_a_running_broker_has_is_never_lost():
    assert rules(INPUT, loss(PLAIN, plain=["a"])) == {"lost"}


def test_compaction_removes_only_records_with_a_newer_value():
    writes = [e.Written(COMPACTED, "a", 0, "x"), e.Written(COMPACTED, "b", 1, "x"), e.Written(COMPACTED, "c", 2, "y")]
    assert rules(*writes, table=" bc") == set()
    assert rules(*writes, table="a c") == rules(*writes, table="  c") == {"lost"}


def test_a_transaction_is_owed_once_its_commit_is_acknowledged():
    assert rules(PAYMENT, e.TransactionCommit("pay", False)) == set()
    assert rules(PAYMENT, e.TransactionCommit("pay", True)) == {"lost"}
    assert rules(PAYMENT, e.TransactionCommit("pay", True), loss(TRANSACTIONS)) == set()


def test_a_record_is_visible_only_after_its_commit_request():
    commit = e.TransactionCommit("pay", False)
    assert rules(PAYMENT, commit, results="p") == set()
    assert rules(PAYMENT, e.Seen(RESULTS, ["p"]), commit) == {"aborted-visible"}
    assert rules(PAYMENT, loss(RESULTS, TRANSACTIONS), results="p") == {"aborted-visible"}
    assert copy_rules(PAYMENT, BEGAN, results="p") == {"aborted-visible"}


def test_every_record_was_written():
    assert rules(plain="x") == {"unknown-record"}


def test_each_group_gets_every_record():
    assert rules(INPUT, *RESULT, READ, plain="a", results="A") == set()
    assert rules(INPUT, *RESULT, plain="a", results="A") == {"skipped"}
    assert rules(*TASK, loss(QUEUE), e.Written(QUEUE, "n", 0), queue="n") == {"skipped"}


def test_the_job_has_one_result_for_each_input_since_the_last_loss():
    again = e.Written(RESULTS, "B", 1, transaction="t", source="a")
    assert rules(loss(OFFSETS), INPUT, READ, plain="a") == {"not-exactly-once"}
    assert rules(INPUT, READ, *RESULT, again, plain="a", results="AB") == {"not-exactly-once"}
    assert rules(INPUT, READ, *RESULT, loss(OFFSETS), again, plain="a", results="AB") == set()


@pytest.mark.parametrize(("offset", "is_right"), [(6, True), (4, True), (2, False), (-1, False), (7, False)])
def test_a_coordinator_lags_by_at_most_one_commit(offset, is_right):
    assert rules(*COMMITS, e.OffsetFetched(offset)) == (set() if is_right else {"stale-offset"})


def test_an_old_offset_is_right_after_a_loss_or_a_failed_commit():
    assert rules(*COMMITS, loss(OFFSETS), e.OffsetFetched(-1)) == set()
    assert rules(e.OffsetCommit(1, False), *COMMITS, e.OffsetFetched(1)) == set()
    assert rules(loss(OFFSETS), *COMMITS, e.OffsetFetched(-1)) == {"stale-offset"}


def test_a_copy_has_what_was_acknowledged_before_it_began():
    assert copy_rules(BEGAN, INPUT) == copy_rules(INPUT, BEGAN, plain="a") == set()
    assert copy_rules(INPUT, BEGAN) == {"incomplete-copy"}
    assert copy_rules(*COMMITS, BEGAN, offsets={READERS: 6}) == set()
    assert copy_rules(*COMMITS, BEGAN, offsets={READERS: 2}) == {"incomplete-copy"}


def test_no_group_of_a_copy_is_past_a_record_that_it_has_not_processed():
    assert copy_rules(INPUT, BEGAN, *RESULT, plain="a", results="A", offsets={JOB: 1}) == set()
    assert copy_rules(INPUT, BEGAN, *RESULT, plain="a", offsets={JOB: 1}) == {"inconsistent-copy"}
    assert copy_rules(TASK[0], BEGAN, queue="q", offsets={WORKERS: 1}) == {"inconsistent-copy"}


def test_a_redrive_sends_each_record_once():
    history = [*TASK, e.Redriven(["q"])]
    assert rules(*history, queue="qq", letters="qq") == set()
    assert rules(*history, queue="q", letters="q") == {"incomplete-redrive"}
    assert rules(*history, queue="qqq", letters="qq") == rules(*TASK, queue="qq") == {"duplicate"}


def test_a_drain_leaves_no_replica():
    assert rules(e.Drained(1, [])) == set()
    assert rules(e.Drained(1, [PLAIN])) == {"incomplete-drain"}


def test_two_clusters_are_never_both_healthy():
    assert rules(e.Healthy([("x", [1, 2]), ("x", [1, 2, 3])])) == set()
    assert rules(e.Healthy([("x", [1]), ("x", [2, 3])])) == {"two-clusters"}
    assert rules(e.Healthy([("x", [1, 2]), ("y", [2, 3])])) == {"two-clusters"}


def test_a_sequence_must_reach_its_end():
    assert rules(e.Stuck("no step"), e.Crashed(1, "signal 6")) == {"stuck", "crash"}
    assert [violation.rule for violation in check([INPUT])] == ["unfinished"]


def test_a_saved_history_gives_the_same_result(tmp_path):
    history, saved = [INPUT, *TASK, e.FinalRead(logs(queue="q"))], e.History(tmp_path / "history")
    for event in history:
        saved.add(event)
    assert check(e.load(tmp_path / "history")) == check(history) != []
