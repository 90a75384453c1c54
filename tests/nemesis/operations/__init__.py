"""Runs seeded sequences of operator actions on real clusters, and checks that nothing is lost silently."""
