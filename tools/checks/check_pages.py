#!/usr/bin/env python3
"""Fails on a broken link to the manual, a page that the index omits, and a word that Kafka's manual would not use.

The links are those between pages, every `docs/...` in pages, sources and scripts, and the source paths that a page
quotes as code. The file or directory must exist, and so must the heading after a `#`.
The words are listed in TERMS; code in a page is exempt.
The index, docs/README.md, must link to every page below docs/. A link to a directory does not list its pages.

Prints the file, and the line if there is one, for each finding.
"""
import functools
import pathlib
import re
import sys
from collections.abc import Container, Iterator

KINDS = {".md", ".h", ".cc", ".py", ".sh", ".txt", ".cmake", ".yaml", ".yml", ".proto", ""}
SKIPPED = {"build"}  # Names that begin with a dot are skipped too.
INDEX = "docs/README.md"

LINK = re.compile(r"\]\(([^)\s]+)\)")
CITE = re.compile(r"(?<![\w./-])(docs/[\w./-]*[\w/](?:#[\w-]+)?)")
SOURCE_PATH = re.compile(
    r"`((?:bench|broker|cli|client|cmake|common|console|coordinator|deploy|proto|raft|security|storage|tests|tools)"
    r"/[\w./-]*)`")
HEADING = re.compile(r"^#+ +(.+?) *$", re.MULTILINE)
CODE_BLOCK = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
INLINE_CODE = re.compile(r"`[^`]*`")

# A pattern of whole words, and the term to write instead.
TERMS = {
    r"answer(s|ed|ing)?": "response, or respond",
    r"folders?": "directory",
    r"boards?": "dashboard",
    r"rooms?": "module, or space",
    r"doors?": "interface",
    r"house": "architecture",
    r"unpack(s|ed|ing)?": "decompress, or extract",
    r"pack(s|ed|ing)?": "compress",
    r"mend(s|ed|ing)?": "fix",
    r"anew": "again",
    r"(stand(s|ing)?|stood) for election": "become a candidate",
    r"mode [FP]": "acknowledge after fsync, or before fsync",
    r"group [1-9]\d*": "the topic and partition",  # Group 0 is the metadata log.
    r"whoever": "the name of the subject",
}


@functools.cache
def headings(page: pathlib.Path) -> set[str]:
    """Returns the anchors of the headings: lower case, without punctuation, with dashes for spaces."""
    text = CODE_BLOCK.sub("", page.read_text())
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in HEADING.findall(text)}


def exists(page: pathlib.Path, heading: str) -> bool:
    return page.exists() and (not heading or page.suffix != ".md" or heading in headings(page))


def cited(root: pathlib.Path, source: pathlib.Path, line: str) -> Iterator[tuple[str, pathlib.Path, str]]:
    """Yields the text, the target page and the anchor of each link in the line."""
    for cite in CITE.findall(line):
        path, _, heading = cite.partition("#")
        yield cite, root / path, heading
    # The changelog also names the files of earlier releases.
    for path in SOURCE_PATH.findall(line) if source.suffix == ".md" and source.name != "CHANGELOG.md" else []:
        yield path, root / path, ""
    for link in LINK.findall(line) if source.suffix == ".md" else []:
        path, _, heading = link.partition("#")
        if ":" not in link:
            yield link, source.parent / path if path else source, heading


def unusual_terms(page: str) -> Iterator[tuple[int, str]]:
    """Yields the line number and a message for each word of TERMS in the prose of a page."""
    prose = CODE_BLOCK.sub(lambda block: "\n" * block[0].count("\n"), page)
    for number, line in enumerate(prose.splitlines(), start=1):
        for pattern, term in TERMS.items():
            if found := re.search(rf"\b(?:{pattern})\b", INLINE_CODE.sub("", line), re.IGNORECASE):
                yield number, f'instead of "{found[0]}", write {term}'


def sources(root: pathlib.Path, suffixes: Container[str] = KINDS) -> Iterator[pathlib.Path]:
    for path in sorted(root.iterdir()):
        if path.name.startswith(".") or path.name in SKIPPED or path.is_symlink():
            continue
        if path.is_dir():
            yield from sources(path, suffixes)
        elif path.suffix in suffixes:
            yield path


def unlisted_pages(root: pathlib.Path) -> list[pathlib.Path]:
    """Returns the pages in the index's directory and below it that the index does not link to."""
    index = root / INDEX
    links = LINK.findall(index.read_text()) if index.exists() else []
    listed = {index.resolve(), *((index.parent / link.partition("#")[0]).resolve() for link in links)}
    return [page for page in sources(index.parent, {".md"}) if page.resolve() not in listed]


def check_tree(root: pathlib.Path) -> list[str]:
    """Returns the list of complaints about the tree at root."""
    errors = []
    for source in sources(root):
        text = source.read_text(errors="replace")
        if source.suffix == ".md":
            errors += [f"{source.relative_to(root)}:{number}: {message}" for number, message in unusual_terms(text)]
        for number, line in enumerate(text.splitlines(), start=1):
            for cite, page, heading in cited(root, source, line):
                if not exists(page, heading):
                    errors.append(f"{source.relative_to(root)}:{number}: there is no {cite}")
    return errors + [f"{page.relative_to(root)}: {INDEX} does not list this page" for page in unlisted_pages(root)]


def main() -> int:
    default = pathlib.Path(__file__).resolve().parent.parent.parent
    errors = check_tree(pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else default)
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
