"""The time that clients need to leave a cut-off broker is derived from a history."""
import cut_off
from cut_off import Stay

CUT = f"fault {10 * 10**9} isolate 1>2 2>1 for 60.00 s"


def call(kind, client, broker, start, end, error=0):
    return f"{kind} synced-0 {client} {broker} 3 {start * 10**9} {end * 10**9} {error} -1 -1"


def test_a_stay_lasts_from_the_cut_until_another_broker_serves_the_client():
    history = [call("write", 0, 1, 5, 6), CUT, call("write", 0, 1, 9, 11, -2), call("write", 0, 1, 13, 13, 19),
               call("write", 0, 2, 14, 14, 6), call("write", 0, 3, 14, 15), call("write", 0, 3, 16, 17),
               call("read", 4, 2, 11, 12)]
    found = cut_off.stays(history, 1, 60)
    assert found == [Stay("producers", 5.0, True)]
    assert not cut_off.problems(found)
    assert cut_off.summary(found) == [
        "producers: 1 moves to the majority (median 5.00 s, longest 5.00 s); 0 had not moved when the cut ended",
        "consumers: 0 moves to the majority; 0 had not moved when the cut ended"]


def test_a_client_that_returns_to_the_broker_has_another_stay():
    history = [CUT, call("read", 4, 1, 10, 11), call("end", 4, 2, 11, 12), call("read", 4, 1, 20, 21),
               call("read", 4, 2, 22, 23)]
    assert [stay.seconds for stay in cut_off.stays(history, 1, 60)] == [2.0, 3.0]


def test_a_client_that_moves_only_after_the_cut_is_a_problem():
    found = cut_off.stays([CUT, call("read", 4, 1, 15, 16), call("read", 4, 2, 71, 72)], 1, 60)
    assert found == [Stay("consumers", 55.0, False)]
    assert cut_off.problems(found)


def test_a_run_that_measures_nothing_is_a_problem():
    assert cut_off.problems(cut_off.stays([CUT, call("read", 4, 2, 11, 12)], 1, 60))
