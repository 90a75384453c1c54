"""Fixtures of the tests of tiered storage."""
from support.console.browser_fixtures import chromium, page

__all__ = ["chromium", "page"]
