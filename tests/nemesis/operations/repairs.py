"""Recovery and unclean elections by the steps of docs/recovery.md, and the way back to a healthy cluster."""
import json
import time

from operations import advice, events
from operations.commands import GaveUp
from operations.sequence import BROKERS
from operations.site import Site
from support.cluster import PATIENCE, looks
from tools.cluster.wire import Message

RECOVER_SECONDS = 70  # The command itself waits a minute for its plan.
FENCE_SECONDS = 15
ADVICE_SECONDS = 5  # How long the cluster has to heal by itself before the operator follows a message.
HEAL_SECONDS = 25
REPAIRS_MAX = 5


class Repairs:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.lost: set[int] = set()  # The nodes that were declared lost and still have their files.
        self.survivors: set[int] = set()  # The brokers that know of the last recovery, and that every node knows.
        self.emptied: set[int] = set()  # The nodes that were emptied or added since the cluster was last healthy.
        self.has_elected = False
        self.is_throttled = False

    def wipe(self, number: int) -> None:
        self.site.kill([number])
        self.site.nodes[number].wipe()
        self.emptied.add(number)
        self.lost.discard(number)
        self.survivors.discard(number)

    def start(self, number: int) -> None:
        """A lost node keeps its files only if a survivor can reject it. Otherwise it would serve its old history."""
        if number in self.lost and number not in self.emptied and self.survivors & set(self.site.client.members()):
            self.site.start(number)
            if not self.site.await_exit(number, FENCE_SECONDS):
                raise GaveUp(f"node {number} was declared lost, but runs with its old files")
            self.lost.remove(number)
            self.emptied.add(number)
        elif number in self.lost:
            self.site.history.tell(f"emptying lost node {number}")
            self.wipe(number)
        self.site.start(number)

    def recover(self) -> None:
        """Declares the nodes lost that are down. The command may refuse to plan, but must carry out a plan."""
        site, lost = self.site, self.site.nodes.down()
        line, plan = self._plan(set(lost))
        if not plan:
            return
        held = self._held()
        line += " --yes" + " --allow-empty" * any(row["loss"] == "all" for row in plan["partitions"])
        self._announce(plan, held)
        for _ in range(2):
            ended = site.run(line, RECOVER_SECONDS, patient=True)
            if ended.out:
                result = json.loads(ended.out)
                self._announce(result, held)  # Without --json, the command prints this plan before it acts.
                for row in result["offsets_beyond_end"]:
                    if not row.get("reset"):
                        self.reset(row["group"], row["end_offset"], row["command"])
                    elif row["group"] == events.READERS:
                        site.history.add(events.OffsetCommit(row["end_offset"], acknowledged=True))
            if ended.code != 1:
                break
        if not ended.ok:
            raise GaveUp(f"`{line}` does not finish: {ended.err.strip() or ended.text}")
        self.lost.update(lost)
        self.survivors = set(BROKERS) - self.emptied - self.lost
        self.has_elected = False

    def _plan(self, down: set[int]) -> tuple[str, Message]:
        """The command and its plan. An emptied node counts as lost until it has joined, even while it runs."""
        lost = down
        for _ in range(REPAIRS_MAX):
            line = "garam cluster recover --json" + f" --lost {','.join(map(str, sorted(lost)))}" * bool(lost)
            ended = self.site.run(line, RECOVER_SECONDS, patient=True)
            if ended.ok:
                return line, json.loads(ended.out)
            if ended.code is None or advice.is_only_to_repeat(ended.text):
                raise GaveUp(f"`{line}` makes no plan: {ended.text}")
            refused, lost = lost, advice.corrected(lost, ended.text) & (down | self.emptied)
            if lost == refused:
                break
        return line, {}

    def _held(self) -> dict[str, list[str]]:
        return self.site.nodes.held([*self.site.workloads.topics, events.RESULTS])

    def _announce(self, plan: Message, held: dict[str, list[str]]) -> None:
        topics = [row["topic"] for row in plan["partitions"] if row["loss"] != "none"]
        if plan["metadata_survivor"] is not None:  # The plan says that the last metadata changes may be missing.
            topics += [topic for topic in held if topic not in events.TOPICS]
        self.site.history.add(events.LossAnnounced(topics, held))

    def reset(self, group: str, offset: int, line: str) -> None:
        ended = self.site.run(line)
        if group == events.READERS:
            self.site.history.add(events.OffsetCommit(offset, ended.ok))

    def elect(self, topic: str) -> None:
        """Asking for an unclean election accepts the loss of what only the stopped brokers have."""
        held, scope = self._held(), f"--topic {topic} --partition 0" if topic else "--all-topic-partitions"
        ended = self.site.run(f"kafka-leader-election --election-type unclean {scope}", 15, patient=True)
        topics = [topic] if topic else list(self.site.client.partitions())
        if ended.ok:  # After an error, an election may still take place.
            topics = [name for name in topics if f" {name}-0" in ended.text and "Successfully" in ended.text]
        self.site.history.add(events.LossAnnounced(topics, held))
        self.has_elected = True

    def heal(self) -> None:
        """Starts all nodes, and then does only what the messages say."""
        for _ in range(REPAIRS_MAX):
            for number in self.site.nodes.down():
                self.start(number)
            step, problems = self._await_health()
            if not problems and not self.has_elected:
                self.emptied.clear()
                return
            self._follow(step or advice.Advice.RECOVER)  # The manual asks for it after an unclean election.
        raise GaveUp(f"the cluster is not healthy after {REPAIRS_MAX} repairs: {problems}")

    def _follow(self, step: advice.Advice) -> None:
        self.site.history.tell(f"following the advice: {step.value}")
        match step:
            case advice.Advice.RECOVER:
                self.recover()
            case advice.Advice.KEEP_ONE_CLUSTER:
                for number in self.emptied - set(self.site.client.members()):
                    self.wipe(number)
                self.site.client.await_leaders(ADVICE_SECONDS)
                self.recover()
            case advice.Advice.REPLACE:
                for number in self.site.nodes.down():
                    self.wipe(number)

    def _await_health(self) -> tuple[advice.Advice | None, advice.Problems]:
        """Returns when the cluster is healthy, or names a step."""
        self.site.client.await_leaders(ADVICE_SECONDS)
        began = time.monotonic()
        for _ in looks(HEAL_SECONDS, 1.5):
            if not (problems := self._problems()):
                return None, problems
            if time.monotonic() - began <= ADVICE_SECONDS * PATIENCE:
                continue
            if step := advice.named_in(problems):
                return step, problems
            if self.is_throttled:
                self._raise_throttles()
        raise GaveUp(f"the cluster does not heal, and names no step: {problems}")

    def _raise_throttles(self) -> None:
        """A reassignment's throttle also applies to a later rebuild, and is below the clients' rate."""
        rates = " ".join(f"{side}.replication.throttled.rate=1000000000" for side in ("leader", "follower"))
        self.is_throttled = not all(self.site.run(f"garam config set --broker {node.node} {rates}").ok
                                    for node in self.site.nodes.brokers())

    def _problems(self) -> advice.Problems:
        site = self.site
        reports = [report.text for report in site.health() if not report.ok]
        site.note_exits()
        brokers = {node.node for node in site.nodes.brokers()}
        whole = {node for node in site.client.members() if site.client.views[node].brokers.keys() == brokers}
        if whole != brokers:
            reports.append(f"brokers {sorted(brokers - whole)} do not show the whole cluster")
        return advice.Problems(reports, {number: site.nodes[number].last_line() for number in site.nodes.down()})
