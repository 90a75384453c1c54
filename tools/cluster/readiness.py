"""Waits until brokers that have been started form a cluster."""
import time
from collections.abc import Callable, Collection, Hashable, Sequence

from tools.cluster import wire
from tools.cluster.broker import BrokerProcess

POLL_SECONDS = 0.01


class StartError(Exception):
    """The message is for the user."""


def wait_ready(brokers: Sequence[BrokerProcess], why_not_ready: Callable[[], str], seconds: float,
               log_lines: int = 15) -> None:
    """Returns when `why_not_ready` returns "". Raises StartError if a broker exits, or the time is up."""
    deadline = time.monotonic() + seconds
    while True:
        for broker in brokers:
            if not broker.is_running():
                raise StartError(f"broker {broker.node} exited with code {broker.wait()}; the last lines of "
                                 f"{broker.log}:{broker.log_tail(log_lines)}")
        if not (reason := why_not_ready()):
            return
        if time.monotonic() > deadline:
            raise StartError(f"not ready after {seconds:g} s: {reason}; see "
                             f"{brokers[0].log}:{brokers[0].log_tail(log_lines)}")
        time.sleep(POLL_SECONDS)


def why_no_cluster(nodes: Collection[int], metadata_of: Callable[[int], wire.Metadata],
                   view: Callable[[wire.Metadata], Hashable] = lambda metadata: metadata.controller) -> str:
    """Returns "" if each of the nodes lists all of them, and all have the same `view`.

    A view should include the controller, because each broker names itself while there is none.
    """
    views = set()
    for node in nodes:
        try:
            metadata = metadata_of(node)
        except (wire.ConnectionLost, OSError) as error:
            return f"broker {node} does not respond: {error}"
        if missing := set(nodes) - set(metadata.brokers):
            return f"broker {node} does not know broker {min(missing)} yet"
        views.add(view(metadata))
    return "" if len(views) == 1 else "the brokers do not agree on the controller and addresses yet"
