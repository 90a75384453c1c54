"""Starts the clusters and their loads, and measures what they use. Every script of bench/ needs it."""
