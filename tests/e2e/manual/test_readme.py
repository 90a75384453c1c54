"""Runs the README's first commands in a fresh directory, and checks that the Korean README has the same ones."""
import pathlib
import re

from support.manual import play_page, tour


def test_the_first_minutes(tmp_path: pathlib.Path) -> None:
    play_page("README.md", tmp_path)


def test_the_share_group_tutorial(tmp_path: pathlib.Path) -> None:
    play_page("docs/share-groups.md", tmp_path)


def test_the_korean_readme_has_the_same_commands() -> None:
    def commands(name: str) -> list[str]:
        return [re.sub(r"\s+#.*", "", line) for line in tour(name).splitlines()]

    assert commands("README.md") == commands("README.ko.md")
