"""Properties files with one `key=value` on each line. Values are neither escaped nor unescaped."""
import pathlib
from collections.abc import Mapping


def text_of(settings: Mapping[str, object]) -> str:
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def write(path: pathlib.Path, settings: Mapping[str, object]) -> None:
    path.write_text(text_of(settings))


def read(path: pathlib.Path) -> dict[str, str]:
    return dict(line.split("=", 1) for line in path.read_text().splitlines() if "=" in line and line[0] != "#")
