"""The parts of the test of operations that need no cluster, except the checker."""
from operations import batches, sequence
from operations.advice import Advice, Problems, corrected, named_in
from tools.cluster import wire

DRAWN = [sequence.draw(seed) for seed in range(300)]


def test_a_seed_always_draws_the_same_sequence():
    assert sequence.draw(7) == DRAWN[7] != DRAWN[8]


def test_the_seeds_cover_all_layouts_and_actions():
    drawn_fields = set(sequence.Layout._fields) - {"tiered"}  # An option of the command sets it.
    assert len({layout for layout, _ in DRAWN}) == 2 ** len(drawn_fields)
    assert {step.action for _, steps in DRAWN for step in steps} == set(
        "stop kill start wipe add drain balance reassign cancel create recover elect heal backup restore migrate "
        "reset redrive".split())


def test_one_broker_always_keeps_its_data():
    for _, steps in DRAWN:
        wiped = set()
        for step in steps:
            if step.action == "heal":
                wiped.clear()
            wiped.update(step.nodes if step.action == "wipe" else ())
            assert not wiped.issuperset(sequence.BROKERS)


def transactions():
    """Producer 1 aborts `a` and commits `c`. Producer 2 commits `b` and leaves `e` open."""
    def record(producer, value):
        return batches.build("", [value], (producer, 0, 0), batches.TRANSACTIONAL)

    def marker(producer, commit):
        return batches.build("\0\0\0" + chr(commit), ["."], (producer, 0, -1), batches.TRANSACTIONAL | batches.CONTROL)

    built = [record(1, "a"), record(2, "b"), marker(1, False), record(1, "c"), marker(2, True), marker(1, True),
             batches.build("", ["d"], batches.NO_PRODUCER), record(2, "e")]
    return [offset.to_bytes(8, "big") + batch[8:] for offset, batch in enumerate(built)]


def test_a_fetch_and_a_segment_show_the_same_committed_records():
    private = batches.FRAME_HEAD.pack(0, 8, 1, ord("G")) + b"abc"
    in_file = batches.committed(batches.in_segment(private.join(transactions()) + bytes(100)))
    fetched = batches.without_aborted(wire.batches(b"".join(transactions()[:-1])), [(1, 0)])
    assert in_file == fetched == [(1, "b"), (3, "c"), (6, "d")]


def test_the_operator_takes_only_a_step_that_a_message_names():
    assert named_in(Problems(["1 partition without a leader"], {2: "the port is in use"})) is None
    assert named_in(Problems(["run `garam cluster recover --lost 2,3`"], {})) == Advice.RECOVER
    assert named_in(Problems([], {2: "start it with an empty data directory"})) == Advice.REPLACE


def test_a_refusal_corrects_the_lost_nodes():
    assert corrected({3}, "name the others as lost (--lost 3,7)") == {3, 7}
    assert corrected({3, 4}, "broker 4 is not a member of this cluster") == corrected({3}, "another reason") == {3}
