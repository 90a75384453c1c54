"""What the scripts of bench/ share. Standard library only."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))  # For tools.cluster.
