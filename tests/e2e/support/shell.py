"""A shell on a pseudo-terminal that replays sessions line by line, as tutorials show them.

Each line of a session is one of

  $ COMMAND     is typed; its complete output follows, in order
  ~ COMMAND     the same, but repeated until the output matches
  >TEXT         is typed once the program shows its prompt
  ^C            is pressed; after >TEXT, once the program shows its next prompt
  …             on a line of its own: matches any lines
  # TEXT        a comment
  other lines   the expected output: * matches non-blank characters, … matches anything
"""
import codecs
import fcntl
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios
import time
import typing

from support.cluster import PATIENCE
from support.transcript import pattern_of

LINE_SECONDS = 60
RETRY_SECONDS = 60
# How much of the terminal a Difference shows. It is short because logs may be truncated.
SHOWN_LINES = 8
SHOWN_COLUMNS = 160
# The shell's prompt, which contains the exit code of the previous command.
PROMPT = re.compile(r"@(\d+)@ $")
CONTROL_CODES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


class Difference(AssertionError):
    """The first line of output that does not match the session."""


class Command(typing.NamedTuple):
    number: int  # The line number in the session.
    text: str
    retry: bool
    steps: list[str]


def commands_of(session: str) -> list[Command]:
    commands: list[Command] = []
    for number, line in enumerate(session.splitlines(), start=1):
        if not line.strip() or line.startswith("# "):
            continue
        if line[:2] in ("$ ", "~ "):
            commands.append(Command(number, line[2:], line[0] == "~", []))
        else:
            commands[-1].steps.append(line.strip())
    return commands


def attach_terminal() -> None:
    """Sets the controlling terminal and restores SIGINT, which is ignored if the tests run in the background."""
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)
    signal.signal(signal.SIGINT, signal.SIG_DFL)


class Shell:
    """bash on a pseudo-terminal. `command` is a prefix that can run it in another network namespace."""

    def __init__(self, command: list[str], directory: os.PathLike, environment: dict[str, str]) -> None:
        self.terminal, inner = pty.openpty()
        fcntl.ioctl(inner, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 400, 0, 0))  # No line wraps.
        self.process = subprocess.Popen(
            [*command, "bash", "--norc", "--noprofile", "--noediting", "-i"], stdin=inner, stdout=inner,
            stderr=inner, cwd=directory, start_new_session=True,
            preexec_fn=attach_terminal,
            env={**environment, "PS1": "@$?@ ", "TERM": "xterm"})
        os.close(inner)
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")
        self._text = ""
        self._seen = ""  # The tail of the terminal's output.
        self._wait(PROMPT.search, "the shell starts")
        self._text = ""

    def close(self) -> None:
        os.close(self.terminal)  # Hangs up, like closing a terminal window.
        self.process.wait(30)

    def play(self, commands: list[Command]) -> None:
        """Types all commands. Raises Difference at the first line that does not match."""
        for command in commands:
            deadline = time.monotonic() + RETRY_SECONDS * PATIENCE
            while True:
                try:
                    self._run(command)
                    break
                except Difference as difference:
                    if not command.retry or time.monotonic() > deadline:
                        raise Difference(f"line {command.number}, `{command.text}`: {difference}\n"
                                         f"The terminal's last lines:\n{self._last_lines()}") from None
                    time.sleep(0.2)

    def _last_lines(self) -> str:
        lines = [line for line in CONTROL_CODES.sub("", self._seen).splitlines() if line.strip()]
        return "\n".join(line[:SHOWN_COLUMNS] for line in lines[-SHOWN_LINES:])

    def _run(self, command: Command) -> None:
        """Runs one command and consumes its output up to the shell's next prompt."""
        self._type(command.text + "\n")
        self._next_line()  # The terminal's echo of the command.
        try:
            skips = self._follow(command.steps)
        except Difference:
            self._finish()
            raise
        left, code = self._finish()
        if "^C" in command.steps:
            return
        if left and not skips:
            raise Difference(f"not expected: {left[0]}")
        if code != 0:
            raise Difference("\n".join([f"ended with {code}", *left[-10:]]))

    def _follow(self, steps: list[str]) -> bool:
        """Matches the steps. Returns whether more lines may follow the last one."""
        skips = False
        prompts = False
        for step in steps:
            if step == "…":
                skips = True
            elif step == "^C":
                # Ctrl-C discards input that the program has not read yet.
                if prompts:
                    self._wait_prompt()
                self._type("\x03")
            elif step.startswith(">"):
                prompts = True
                self._wait_prompt()
                self._type(step[1:] + "\n")
                self._expect(step, skips=False)
            else:
                self._expect(step, skips)
                skips = False
        return skips

    def _wait_prompt(self) -> None:
        self._wait(lambda text: text.endswith(">"), "the program's prompt")

    def _expect(self, step: str, skips: bool) -> None:
        """Checks that the next line matches `step`. With `skips`, a later line may match instead."""
        passed = []
        while True:
            line = self._next_line()
            if line is None:
                raise Difference(f"expected: {step}; printed: " + "\n".join(passed[-20:]))
            if re.fullmatch(pattern_of(step), line):
                return
            if not skips:
                raise Difference(f"expected: {step}; printed: {line}")
            passed.append(line)

    def _next_line(self) -> str | None:
        """Returns the next non-empty line, or None if the command has ended."""
        while True:
            self._wait(lambda text: "\n" in text or PROMPT.search(text), "a line, or the end")
            if "\n" not in self._text:
                return None
            line, self._text = self._text.split("\n", 1)
            if line.strip():
                return line.strip()

    def _finish(self) -> tuple[list[str], int]:
        """Waits for the shell's prompt. Returns the lines before it and the command's exit code."""
        code = int(self._wait(PROMPT.search, "the command ends").group(1))
        left = [line.strip() for line in self._text.split("\n")[:-1] if line.strip()]
        self._text = ""
        return left, code

    def _type(self, text: str) -> None:
        os.write(self.terminal, text.encode())

    def _wait(self, condition: typing.Callable[[str], typing.Any], what: str) -> typing.Any:
        """Waits until condition(unread output) is true, and returns its value."""
        deadline = time.monotonic() + LINE_SECONDS * PATIENCE
        while True:
            value = condition(self._text)
            if value:
                return value
            ready, _, _ = select.select([self.terminal], [], [], max(0.0, deadline - time.monotonic()))
            if not ready:
                raise Difference(f"timed out waiting for: {what}; printed: {self._text[-2000:]}")
            read = self._decoder.decode(os.read(self.terminal, 65536))
            read = read.replace("\r\n", "\n").replace("\r", "\n")
            self._seen = (self._seen + read)[-SHOWN_LINES * 1000:]
            self._text = CONTROL_CODES.sub("", self._text + read)
