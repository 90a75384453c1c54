"""Downloads and builds the clients and applications of the tests. ./dev runs this while it compiles.

The tests do the same on first use.
"""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "e2e"))

import maven  # noqa: E402
from support import client_programs  # noqa: E402  This import needs the path above.

client_programs.build_all()
for pom in sorted(maven.HERE.glob("*/pom.xml")):
    maven.package(pom.parent.name)
