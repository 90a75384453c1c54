"""Remembers which sources have passed clang-tidy, for all clones. A finding is never stored."""
import hashlib
import os
import pathlib
import re

DIRECTORY = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "garam" / "lint"
INCLUDE = re.compile(r'^\s*#\s*include\s*["<](.+?)[">]', re.MULTILINE)


class LintCache:
    """A source's key covers `settings`, the source, and every file that it includes from `include_path`."""

    def __init__(self, directory: pathlib.Path, include_path: list[pathlib.Path], settings: str) -> None:
        self.directory = directory
        self.include_path = include_path
        self.settings = settings
        self._files: dict[str, tuple[str, list[str]]] = {}

    def has_passed(self, source: str) -> bool:
        return self._entry(source).exists()

    def record_pass(self, source: str) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        self._entry(source).touch()

    def _entry(self, source: str) -> pathlib.Path:
        digests: dict[str, str] = {}
        pending = [source]
        while pending:
            name = pending.pop()
            if name not in digests:
                digests[name], included = self._read(name)
                pending += included
        return self.directory / hashlib.sha256(repr((self.settings, digests)).encode()).hexdigest()

    def _read(self, name: str) -> tuple[str, list[str]]:
        """Returns the file's digest and its includes. Each file is read once, before the linter runs."""
        if name not in self._files:
            paths = (directory / name for directory in self.include_path)
            data = next((path.read_bytes() for path in paths if path.is_file()), b"")
            self._files[name] = hashlib.sha256(data).hexdigest(), INCLUDE.findall(data.decode(errors="replace"))
        return self._files[name]
