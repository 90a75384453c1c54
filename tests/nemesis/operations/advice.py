"""Finds the step that a message tells the operator to take. It does no I/O."""
import dataclasses
import enum
import re


@dataclasses.dataclass
class Problems:
    reports: list[str]  # The output of `garam health`.
    exits: dict[int, str]  # The last log line of each node that has exited.

    def __bool__(self) -> bool:
        return bool(self.reports or self.exits)

    def __str__(self) -> str:
        return "; ".join([*self.reports, *(f"node {node} has exited: {line}" for node, line in self.exits.items())])


class Advice(enum.Enum):
    START_AGAIN = "declared lost"
    KEEP_ONE_CLUSTER = "Choose the cluster to keep"
    RECOVER = "garam cluster recover"
    REPLACE = "with an empty data directory"


def named_in(problems: Problems) -> Advice | None:
    return next((advice for advice in Advice if advice.value in str(problems)), None)


def corrected(lost: set[int], refusal: str) -> set[int]:
    """The nodes to name in --lost after `garam cluster recover` has refused `lost`."""
    if named := re.search(r"\(--lost ([\d,]+)\)", refusal):
        return set(map(int, named[1].split(",")))
    return lost - set(map(int, re.findall(r"broker (\d+) is not a member", refusal)))


def is_only_to_repeat(refusal: str) -> bool:
    """Whether `garam cluster recover` has timed out."""
    return "Run the command again" in refusal
