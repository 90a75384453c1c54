"""Matches the lines of a transcript against the output of programs.

kafka_commands/test_commands.py describes the transcripts that `rows_of` reads.
"""
import re
import typing


def pattern_of(line: str) -> str:
    """Converts a line to a regular expression: * matches non-blank characters, … anything, and a space any spaces."""
    parts = re.split(r"([*…]|\s+)", line)
    meanings = {"*": r"\S+", "…": r".*"}
    return "".join(meanings.get(part) or (r"\s+" if part.isspace() else re.escape(part))
                   for part in parts)


class Row(typing.NamedTuple):
    command: str
    arguments: list
    code: int
    again: bool
    lines: list
    errors: list

    def __str__(self):
        return " ".join([self.command, *self.arguments])


def rows_of(text, directory):
    """Returns each command of a transcript, and whether it may print more lines. Writes the transcript's files."""
    rows, more = [], set()
    for line in filter(None, map(str.strip, text.splitlines())):
        sign, _, rest = line.partition(" ")
        if sign in ("$", "~"):
            words = rest.split()
            code = int(words.pop()[1:-1]) if re.fullmatch(r"\[\d\]", words[-1]) else 0
            arguments = [str(directory / word[1:]) if word[0] == "@" else word for word in words[1:]]
            rows.append(Row(words[0], arguments, code, sign == "~", [], []))
        elif sign == ">":
            name, _, content = rest.partition(" ")
            with open(directory / name, "a") as file:
                file.write(content + "\n")
        elif sign == "E:":
            rows[-1].errors.append(rest)
        elif line == "+":
            more.add(len(rows) - 1)
        else:
            rows[-1].lines.append(line)
    return [(row, number in more) for number, row in enumerate(rows)]


def difference(row, more, ended):
    """Returns the differences between a command's result and its transcript."""
    found = [line.strip() for line in ended.out.splitlines() if line.strip()]
    wrong = [] if ended.code == row.code else [f"code {ended.code}"]
    for line in row.lines:
        match = next((each for each in found if re.fullmatch(pattern_of(line), each)), None)
        if match is None:
            wrong.append(f"missing: {line}")
        else:
            found.remove(match)
    wrong += [f"not on standard error: {text}" for text in row.errors if text not in ended.err]
    if not more:
        wrong += [f"unexpected: {line}" for line in found]
    if wrong and ended.err:
        wrong.append("standard error: " + "\n".join(ended.err.splitlines()[:3]))
    return wrong
