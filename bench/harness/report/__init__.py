"""Turns the saved results of bench/run into tables, plots and the published files."""
