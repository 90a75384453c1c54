"""Draws a layout and the operator's steps from a seed. It does no I/O."""
import random
import typing

from operations.events import INTERNAL_TOPICS, PLAIN, QUEUE, READERS, RESULTS, TOPICS, WORKERS

BROKERS, ADDED_BROKER = (1, 2, 3), 4
CONTROLLERS = (7, 8, 9)
STEPS = 12


class Layout(typing.NamedTuple):
    dedicated: bool
    voter_count: int
    fixed_id: bool
    replicas: int
    transaction_version: int  # That of the producers. With 2, each transaction has its own epoch.
    tiered: bool = False

    @property
    def voters(self) -> tuple[int, ...]:
        return (CONTROLLERS if self.dedicated else BROKERS)[:self.voter_count]

    @property
    def nodes(self) -> list[int]:
        return sorted({*BROKERS, *self.voters})

    def __str__(self) -> str:
        return (f"{'dedicated' if self.dedicated else 'combined'} voters {list(self.voters)}, "
                f"{'a fixed' if self.fixed_id else 'no'} cluster ID, {self.replicas} replicas, "
                f"transaction version {self.transaction_version}{', tiered' * self.tiered}")


class Step(typing.NamedTuple):
    action: str
    nodes: tuple[int, ...] = ()
    subject: str = ""  # A topic or a group.
    slowly: bool = False  # With a throttle; for a migration, following the source first.

    def __str__(self) -> str:
        words = [self.action, self.subject, ",".join(map(str, self.nodes)), "slowly" if self.slowly else ""]
        return " ".join(filter(None, words))


class Planner:
    """Tracks the state that the steps so far should leave, to prefer the actions that have an effect in it."""

    def __init__(self, layout: Layout, chance: random.Random) -> None:
        self.layout, self.chance = layout, chance
        self.nodes = layout.nodes
        self.down: list[int] = []  # In the order of their stops.
        # The brokers whose data is certain to exist. Without one, a new cluster would be the right result.
        self.intact = set(BROKERS)
        self.lost: set[int] = set()  # Those of `down` that a recovery has removed.
        self.done: list[str] = []

    def next(self) -> Step:
        weights = self._weights()
        (action,) = self.chance.choices(list(weights), list(weights.values()))
        step = self._step(action)
        self._apply(step)
        return step

    def _brokers(self) -> list[int]:
        return [node for node in self.nodes if node not in CONTROLLERS]

    def _up(self, nodes: typing.Iterable[int]) -> list[int]:
        return [node for node in nodes if node not in self.down]

    def _weights(self) -> dict[str, float]:
        up = self._up(self._brokers())
        if not up:
            return {"start": 8, "wipe": 1}
        missing = set(self.down) - self.lost
        is_degraded = len(missing - set(CONTROLLERS)) > 1
        voters = self.layout.voters if self.layout.dedicated else BROKERS
        has_controller = 2 * len(missing.intersection(voters)) < len(voters)
        last = self.done[-1] if self.done else ""
        change = 1 if has_controller else 0.1
        stop = 1 if is_degraded else 8 if missing else 4  # A second stop leaves the first node out of date.
        return {
            "stop": stop,
            "kill": stop,
            "wipe": 1 if is_degraded else 3,
            "start": (16 if last in ("wipe", "recover", "elect") else 3) * bool(self.down),
            "recover": (10 if is_degraded or not has_controller else 1.5) * bool(missing and self._up(self.intact)),
            "elect": 16 * change * (is_degraded and last != "elect"),
            "heal": 1 * (bool(self.down) or len(self.intact) < len(BROKERS)),
            "add": 1.5 * change * (ADDED_BROKER not in self.nodes),
            "drain": 2 * change * (len(self._brokers()) > self.layout.replicas),
            "balance": 0.5 * change,
            "reassign": 1.5 * change,
            "cancel": 6 * (last == "reassign"),
            "create": 0.7 * change,
            "backup": 2,
            "restore": 20 if last == "backup" else 0.3 * ("backup" in self.done),
            "migrate": 1,
            "reset": 0.7,
            "redrive": 1,
        }

    def _one_of(self, *choices: typing.Sequence[int]) -> tuple[int, ...]:
        nodes = self.chance.choice([choice for choice in choices if choice])
        return tuple(self.chance.sample(nodes, len(nodes)))

    def _some(self, nodes: list[int], count: int) -> list[int]:
        return self.chance.sample(nodes, min(count, len(nodes)))

    def _step(self, action: str) -> Step:
        brokers, slowly = self._brokers(), self.chance.random() < 0.5
        up, running = self._up(brokers), self._up(self.nodes)
        match action:
            case "stop" | "kill" if up == brokers:
                return Step(action, self._one_of(*([node] for node in up), self._some(running, 2), running))
            case "stop" | "kill":
                return Step(action, self._one_of(self._some(running, 1), up, up, running))
            case "start":
                oldest = [node for node in self.down if node in brokers][:1]
                controllers = [node for node in self.down if node not in brokers]
                likely = self.down if up else oldest + controllers
                return Step(action, self._one_of(oldest, likely, likely, self._some(self.down, 2), self.down))
            case "wipe":
                kept = self.chance.choice(sorted(self.intact))
                others = [node for node in self.nodes if node != kept]
                voters = [node for node in self.layout.voters if node != kept]
                return Step(action, self._one_of(self._some(others, 1), self._some(others, 2), voters, voters))
            case "add":
                return Step(action, (ADDED_BROKER,))
            case "drain":
                return Step(action, self._one_of(self._some(brokers, 1), [n for n in brokers if n not in up][:1]))
            case "reassign":
                return Step(action, tuple(self._some(up, self.chance.choice((2, 3)))),
                            self.chance.choice(TOPICS + INTERNAL_TOPICS), slowly)
            case "create":
                return Step(action, subject=f"later-{len(self.done) + 1}")
            case "elect":  # In one topic, or in all.
                return Step(action, subject=self.chance.choice((PLAIN, RESULTS, QUEUE, QUEUE, "")))
            case "reset":
                return Step(action, subject=self.chance.choice((READERS, WORKERS)))
        return Step(action, slowly=slowly and action in ("backup", "migrate"))

    def _apply(self, step: Step) -> None:
        self.done.append(step.action)
        match step.action:
            case "stop" | "kill":
                self.down += step.nodes
            case "wipe":
                self.down += self._up(step.nodes)
                self.intact -= set(step.nodes)
            case "start":
                self.down = [node for node in self.down if node not in step.nodes]
                self.lost -= set(step.nodes)
            case "add":
                self.nodes += step.nodes
            case "recover":
                self.lost = set(self.down)
                self.intact -= self.lost
            case "heal":
                self.down, self.lost, self.intact = [], set(), set(BROKERS)


def draw(seed: int) -> tuple[Layout, list[Step]]:
    chance = random.Random(seed)
    layout = Layout(dedicated=chance.random() < 0.5, voter_count=chance.choice((1, 3)), fixed_id=chance.random() < 0.5,
                    replicas=chance.choice((2, 3)), transaction_version=chance.choice((1, 2)))
    planner = Planner(layout, chance)
    return layout, [planner.next() for _ in range(STEPS)]
