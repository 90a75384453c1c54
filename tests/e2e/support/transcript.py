"""Matches the lines of a transcript against the output of programs."""
import re


def pattern_of(line: str) -> str:
    """Converts a line to a regular expression: * matches non-blank characters, … anything, and a space any spaces."""
    parts = re.split(r"([*…]|\s+)", line)
    meanings = {"*": r"\S+", "…": r".*"}
    return "".join(meanings.get(part) or (r"\s+" if part.isspace() else re.escape(part))
                   for part in parts)
