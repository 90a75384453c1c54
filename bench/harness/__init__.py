"""The parts of bench/run: its scenarios, its rounds and its reports."""
