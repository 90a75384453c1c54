"""The Python code of the scripts in bench/. The modules of this directory plan and run the rounds of bench/run."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))  # For tools.cluster.
