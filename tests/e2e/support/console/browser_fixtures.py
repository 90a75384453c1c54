"""The fixtures of the tests that use a browser. A directory's conftest.py imports them."""
import pytest
from playwright.sync_api import expect, sync_playwright

from support.console import browser

expect.set_options(timeout=browser.TIMEOUT_MS)


@pytest.fixture(scope="module")
def chromium():
    """Playwright occupies the thread's event loop, so it ends before the tests of another file run."""
    with sync_playwright() as playwright:
        yield browser.launch(playwright)


@pytest.fixture
def page(chromium):
    """A tab in a new browser profile, 1400 px wide, in English and in the zone UTC+9."""
    problems = []
    context = browser.new_context(chromium, problems)
    yield context.new_page()
    context.unroute_all(behavior="ignoreErrors")
    context.close()
    assert not problems
