"""The code that the tests of real brokers share. tests/e2e/README.md describes it."""
