"""garam's commands beside Apache Kafka's own, on the same cluster: the cases of parity/.

parity/COMMAND.txt has a case a line: the arguments, without --bootstrap-server. Both run it, Kafka's
first; exit code, standard output and the cause on standard error must be the same. Blanks count once,
and lines may come in any order. In a case

  @      is k for Kafka's command and g for garam's: what a case makes gets a name of each
  ~ …    is run again and again until both say the same: the cluster takes its time to show a change
  ! …    is run without an address
  _      is no argument: for a case of none
  > FILE TEXT   adds a line to a file that later cases name %FILE

Lines with # are comments. Usage texts must name the same options, not describe them in the same words.
A case that the table of docs/commands.md lists must answer otherwise than Kafka, with the same exit code.
"""
import functools
import json
import pathlib
import re

import confluent_kafka
import pytest

import garam_tools
import kafka_tools
import test_commands
from cluster import eventually, lasting
from streams_member import StreamsMember, Subtopology

CASES = pathlib.Path(__file__).parent / "parity"
MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs" / "commands.md"
WAIT = 20
# Shell scripts in Kafka: there is nothing to run beside them. test_garam.py and test_script_commands.py type them.
SCRIPTS = {"kafka-run-class", "kafka-server-start", "kafka-server-stop"}
# What differs by itself: times, and names and ids of what each side made for itself.
ANY = [(r"-[kg]\b", "-@"), (r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}", "TIME"), (r"TopicId: \S{22}", "TopicId: ID"),
       (r"\b\d{13}\b", "MS"), (r"\b\d+ ms ago", "AGO"),
       # Of a transaction: its coordinator, its producer's id, and for how long it has been open.
       (r"(?m)^\d+\s+(held-@)\s+\d+", r"NODE \1 ID"), (r"MS\s+\d+\b", "MS AGO"),
       (r" Enable debug logging for additional detail\.", ""),
       (r'"replicas":\[[\d,]+\],"log_dirs":\["any"', '"replicas":PROPOSED,"log_dirs":["any"'),
       # Of a file that is not there, Kafka's commands often say no more than its name.
       (r"(Unable to read file |cannot read |Properties file )?/missing.*", "/missing")]
EXCEPTION = re.compile(r"^[\w.$]+(Exception|Error): ")


def without_traces(text: str) -> str:
    """Java's stack traces, and the exception that stands above one once more."""
    lines = [line for line in text.splitlines()
             if not re.match(r"\s+(at [\w.$/]+\(|\.\.\. \d+ more)|Caused by: |\s*Suppressed: ", line)]
    return "\n".join(line for number, line in enumerate(lines)
                     if not (EXCEPTION.match(line) and number > 0
                             and EXCEPTION.sub("", line) in lines[number - 1]))


def compared(text: str) -> str:
    """Without what differs by itself."""
    for pattern, name in ANY:
        text = re.sub(pattern, name, text)
    return without_traces(text)


def in_order(value: object) -> object:
    """JSON with its lists of objects sorted: Kafka's commands have some in the order of a hash table."""
    if isinstance(value, dict):
        return {key: in_order(each) for key, each in value.items()}
    if isinstance(value, list) and all(isinstance(each, dict) for each in value):
        return sorted(map(in_order, value), key=json.dumps)
    return value


def line_of(text: str) -> str:
    try:
        return json.dumps(in_order(json.loads(text)))
    except ValueError:
        return " ".join(text.split())


def plain(text: str) -> list[str]:
    """The lines, as they are compared."""
    return sorted(line_of(line) for line in compared(text).splitlines() if line.strip())


def options(text: str) -> list[str] | None:
    """Those of a usage text; None where there is none."""
    if not re.search(r"^(Option  |Option \(\* = required\)|usage: )", text, re.MULTILINE):
        return None
    return sorted(set(re.findall(r"^(?:\* | {0,2})(?:-\w, )?--(\w[\w.-]*)", text, re.MULTILINE)))


def cause(text: str) -> str:
    """What went wrong, of all that a command writes: without names of exceptions, and without blanks."""
    if text.startswith("usage: "):
        text = text[text.find("error:"):]
    else:
        lines = (line for line in text.splitlines() if line.strip() and not line.startswith("[AdminClient"))
        text = next(lines, "")
    return squeezed(text)


def squeezed(text: str) -> str:
    return "".join(re.sub(r"([a-z]+\.)+[\w$]+(Exception|Error): ", "", compared(text)).split())


@functools.cache
def listed() -> frozenset[str]:
    """The command lines that docs/commands.md gives a reason for."""
    return frozenset(re.findall(r"^\| `(kafka-[^`]+)`", MANUAL.read_text(), re.MULTILINE))


def run_both(command: str, bootstrap: str, case: str, folder: pathlib.Path) -> list[str]:
    """What garam's answer to the case has otherwise than Kafka's."""
    address = not case.startswith("!")
    answers = {}
    for mark, tool in (("k", kafka_tools), ("g", garam_tools)):
        words = [re.sub(r"^%", f"{folder}/", word) for word in case.lstrip("!~ ").split()]
        words = [word.replace("-@", f"-{mark}") for word in words if word != "_"]
        if address:
            answers[mark] = tool.call(command, bootstrap, *words)
        else:
            answers[mark] = tool.run_words(command, words)
    # Kafka's are run without warnings.
    kafka, garam = answers["k"], answers["g"]
    garam = garam._replace(err=re.sub(r"^\[[^]]*\] WARN .*\n", "", garam.err, flags=re.MULTILINE))
    wrong = []
    if kafka.code != garam.code:
        wrong.append(f"exit code {garam.code}, not {kafka.code}")
    usages = [options(text) for text in (kafka.out, kafka.err, garam.out, garam.err)]
    if usages[:2] != usages[2:]:
        wrong.append(f"options in Kafka's usage: {usages[:2]}\ngaram's: {usages[2:]}")
    if usages[0] is None and plain(kafka.out) != plain(garam.out):
        wrong.append(f"Kafka's output:\n{kafka.out}garam's:\n{garam.out}")
    asks_for_help = case.lstrip("! ") in ("", "--help")
    why = cause(kafka.err)
    if not asks_for_help and (why not in squeezed(garam.err) or bool(why) != bool(garam.err)):
        wrong.append(f"Kafka's errors:\n{kafka.err[:600]}\ngaram's:\n{garam.err[:600]}")
    return wrong


@pytest.fixture(scope="module")
def broker_settings():
    """The records are of 2023, and stay."""
    return {"log.retention.ms": "-1", "group.streams.initial.rebalance.delay.ms": 0,
            "group.streams.assignment.interval.ms": 0}


@pytest.fixture(scope="module")
def filled(shared):
    """orders has ten records in each of its three partitions, logs five; a transaction is open in held."""
    test_commands.records(shared)
    shared.create_topic("held", 1)
    for name in "held-k", "held-g":
        producer = confluent_kafka.Producer({"bootstrap.servers": shared.bootstrap(), "transactional.id": name,
                                             "transaction.timeout.ms": 900_000})
        producer.init_transactions(WAIT)
        producer.begin_transaction()
        producer.produce("held", b"held")
        assert producer.flush(WAIT) == 0


def commit(cluster, group):
    ended = garam_tools.call("kafka-consumer-groups", cluster.bootstrap(), "--reset-offsets", "--group", group,
                             "--topic", "orders", "--to-offset", 3, "--execute")
    assert ended.code == 0 and "Error" not in ended.out, ended


def old_applications(cluster):
    for group in "old-k", "old-g":
        commit(cluster, group)
        cluster.create_topic(f"{group}-a-changelog", 1)


def streams_groups(cluster):
    for group in "left-k", "left-g", "gone-k", "gone-g", "running":
        commit(cluster, group)
        member = StreamsMember(cluster, group, "a", Subtopology("orders", f"{group}-a-changelog"))
        eventually(lambda one=member: one.send().active == {"0": [0, 1, 2]}, WAIT, "it has its tasks")
        if group != "running":
            assert member.send(epoch=-1).error == 0


# What the cases of a command need beside `filled`.
PREPARATIONS = {"kafka-streams-application-reset": old_applications, "kafka-streams-groups": streams_groups}
# Each case of these costs a new JVM.
LONG = {"kafka-verifiable-consumer", "kafka-verifiable-producer"}


@pytest.mark.parametrize("command", [pytest.param(name, marks=[pytest.mark.long] if name in LONG else [])
                                     for name in sorted(path.stem for path in CASES.glob("*.txt"))])
def test_garams_commands_answer_as_kafkas(healthy, filled, tmp_path, command):
    if command in PREPARATIONS:
        PREPARATIONS[command](healthy)
    differences = []
    for case in filter(None, map(str.strip, (CASES / f"{command}.txt").read_text().splitlines())):
        if case.startswith("#"):
            continue
        if case.startswith(">"):
            _, name, content = case.split(maxsplit=2)
            with open(tmp_path / name, "a") as file:
                file.write(content + "\n")
            continue
        answer = functools.partial(run_both, command, healthy.bootstrap(), case, tmp_path)
        found = lasting(answer, WAIT if case.startswith("~") else 0)
        if f"{command} {case.lstrip('!~ ')}" in listed():
            found = [] if found and "exit code" not in found[0] else ["is as docs/commands.md says it isn't"]
        if found:
            differences.append("\n".join([f"$ {command} {case}", *found]))
    assert not differences, "\n\n".join(differences)


def test_every_command_has_cases():
    assert garam_tools.names() - SCRIPTS == {path.stem for path in CASES.glob("*.txt")}


def test_listed_differences_are_cases():
    cases = {f"{path.stem} {line.lstrip('!~ ')}" for path in CASES.glob("*.txt")
             for line in path.read_text().splitlines()}
    assert listed() and listed() <= cases


def test_differences_are_seen():
    assert plain("b  c-k\n\na") == plain("a\nb c-g\n") != plain("a\nb d-g\n")
    assert plain('{"a":[{"b":1},{"b":0}]}') == plain('{"a":[{"b":0},{"b":1}]}')
    assert plain('{"a":[2,1]}') != plain('{"a":[1,2]}')
    assert options("x\nOption  D\n--a <String>  d\n--b  e\n") == ["a", "b"]
    assert options("usage: x [-h]\n\n  -h, --help  h\n  --a A  a\n") == ["a", "help"]
    assert cause("\norg.apache.X$YException: why: so-k\n\tat x(Y.java)") == "why:so-@"
    assert cause("usage: x\nx: error: too  few\n") == "error:toofew"
    assert without_traces("Error: a\nx.YException: a\n\tat x(Y)\nb") == "Error: a\nb"
