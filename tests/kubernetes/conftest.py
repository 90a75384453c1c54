"""Prints the measurements of the tests, which may have run in several processes."""
import pytest

import report


def pytest_sessionstart(session: pytest.Session) -> None:
    if not hasattr(session.config, "workerinput"):
        report.clear()


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if lines := report.lines():
        terminalreporter.section("measurements")
        for line in lines:
            terminalreporter.line(line)
