"""Runs a command of garam and its counterpart of Apache Kafka, and compares what they print.

kafka_commands/test_command_parity.py describes the syntax of a case.
"""
import json
import pathlib
import re

from support import garam_tools, kafka_tools

# Output that always differs: times, and the names and IDs of each side's own resources.
ANY = [(r"-[kg]\b", "-@"), (r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}", "TIME"), (r"TopicId: \S{22}", "TopicId: ID"),
       (r"\b\d{13}\b", "MS"), (r"\b\d+ ms ago", "AGO"),
       # A transaction's coordinator, producer ID and age.
       (r"(?m)^\d+\s+(held-@)\s+\d+", r"NODE \1 ID"), (r"MS\s+\d+\b", "MS AGO"),
       (r" Enable debug logging for additional detail\.", ""),
       (r'"replicas":\[[\d,]+\],"log_dirs":\["any"', '"replicas":PROPOSED,"log_dirs":["any"'),
       # For a missing file, Kafka's commands often print only its name.
       (r"(Unable to read file |cannot read |Properties file )?/missing.*", "/missing")]
EXCEPTION = re.compile(r"^[\w.$]+(Exception|Error): ")


def without_traces(text: str) -> str:
    """Removes Java stack traces, and the repeated exception line above them."""
    lines = [line for line in text.splitlines()
             if not re.match(r"\s+(at [\w.$/<>]+\(|\.\.\. \d+ more)|Caused by: |\s*Suppressed: ", line)]
    return "\n".join(line for number, line in enumerate(lines)
                     if not (EXCEPTION.match(line) and number > 0
                             and EXCEPTION.sub("", line) in lines[number - 1]))


def normalized(text: str) -> str:
    """Normalizes the output that always differs."""
    for pattern, name in ANY:
        text = re.sub(pattern, name, text)
    return without_traces(text)


def in_order(value: object) -> object:
    """Sorts the lists of objects in a JSON value. Kafka's commands print some in hash table order."""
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
    """Returns the normalized lines in sorted order."""
    return sorted(line_of(line) for line in normalized(text).splitlines() if line.strip())


def options(text: str) -> list[str] | None:
    """Returns the options of a usage text, or None if `text` has no usage text."""
    if not re.search(r"^(Option  |Option \(\* = required\)|usage: )", text, re.MULTILINE):
        return None
    return sorted(set(re.findall(r"^(?:\* | {0,2})(?:-\w, )?--(\w[\w.-]*)", text, re.MULTILINE)))


def cause(text: str) -> str:
    """Extracts the error message from a command's output, without exception names and spaces."""
    if text.startswith("usage: "):
        text = text[text.find("error:"):]
    else:
        lines = (line for line in text.splitlines() if line.strip() and not line.startswith("[AdminClient"))
        text = next(lines, "")
    return squeezed(text)


def squeezed(text: str) -> str:
    return "".join(re.sub(r"([a-z]+\.)+[\w$]+(Exception|Error): ", "", normalized(text)).split())


def run_both(command: str, bootstrap: str, case: str, directory: pathlib.Path) -> list[str]:
    """Runs the case with both commands and returns the differences."""
    address = not case.startswith("!")
    results = {}
    for mark, tool in (("k", kafka_tools), ("g", garam_tools)):
        words = [re.sub(r"^%", f"{directory}/", word) for word in case.lstrip("!~ ").split()]
        words = [word.replace("-@", f"-{mark}") for word in words if word != "_"]
        if address:
            results[mark] = tool.call(command, bootstrap, *words)
        else:
            results[mark] = tool.run_words(command, words)
    # Kafka's commands run with warnings disabled.
    kafka, garam = results["k"], results["g"]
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
