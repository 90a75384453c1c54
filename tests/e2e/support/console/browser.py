"""Drives the console in Chromium."""
import os
import pathlib
import re
import shutil
import urllib.parse

from support import secure
from support.cluster import PATIENCE
from support.console.web_console import SOURCE
from tools.cluster.ports import HOST

TIMEOUT_MS = 15_000 * PATIENCE
WIDE, NARROW = {"width": 1400, "height": 900}, {"width": 400, "height": 800}
FLAGS = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync"]
LANGUAGES = {"en": "English", "ko": "한국어"}
THEMES = {"light": re.compile("Light|밝게"), "dark": re.compile("Dark|어둡게")}
REPORT_VIOLATIONS = """addEventListener("securitypolicyviolation",
    (event) => reportError(new Error(`${event.violatedDirective} forbids ${event.blockedURI}`)))"""
# A table may scroll inside its card, but the page and dialogs may not.
OVERFLOW = """() => Math.max(...[document.documentElement, ...document.querySelectorAll(".dialog-body")]
    .map((element) => element.scrollWidth - element.clientWidth))"""


def launch(playwright):
    path = shutil.which("chromium")
    assert path, "chromium is not on PATH"
    return playwright.chromium.launch(executable_path=path, args=FLAGS)


def serve_from_source(route):
    """Keeps the broker's Content-Security-Policy."""
    origin, _, name = route.request.url.partition("/console/")
    policy = route.fetch(url=f"{origin}/console/").headers["content-security-policy"]
    route.fulfill(path=SOURCE / "web" / (name or "index.html"), headers={"Content-Security-Policy": policy})


def use_source(context):
    """Loads the page's files from the source tree. A test can then import a module, which the broker does not serve."""
    # Chromium does not know that a substituted page is local.
    context.grant_permissions(["local-network-access"])
    context.route(re.compile(r"/console/((?!api/)[\w/]+\.(js|css|svg|html))?$"), serve_from_source)


def new_context(chromium, problems, **options):
    """Script errors, violations of the Content-Security-Policy and requests to other hosts are added to `problems`."""
    def check_host(request):
        if urllib.parse.urlsplit(request.url.removeprefix("blob:")).hostname not in (HOST, "localhost"):
            problems.append(f"a request to {request.url}")

    context = chromium.new_context(**{"viewport": WIDE, "locale": "en-US", "timezone_id": "Asia/Seoul",
                                      "reduced_motion": "reduce", **options})
    context.set_default_timeout(TIMEOUT_MS)
    context.grant_permissions(["clipboard-read", "clipboard-write"])
    context.add_init_script(REPORT_VIOLATIONS)
    context.on("weberror", lambda event: problems.append(event.error.stack or event.error.message))
    context.on("request", check_host)
    if os.environ.get("GARAM_CONSOLE_SOURCE"):
        use_source(context)
    return context


def submit_login(page, user, password=None):
    page.get_by_label("User", exact=True).fill(user)
    page.get_by_label("Password", exact=True).fill(secure.password_of(user) if password is None else password)
    page.get_by_role("button", name="Log in", exact=True).click()


def log_in(page, user, password=None):
    """Waits until the login form is gone, because other pages have fields with the same labels."""
    submit_login(page, user, password)
    page.locator("form.login").wait_for(state="detached")


def shown_command(page):
    """The equivalent command in the open dialog."""
    return page.locator("dialog .command code").inner_text()


def set_language(page, language):
    """Shows the page again, which closes its dialogs."""
    page.locator(".sidebar button", has_text=LANGUAGES[language]).dispatch_event("click")


def screenshots(page, name, prepare=None):
    """Shows the page in both languages, themes and widths, and fails if it overflows horizontally.

    A change of language shows the page again. prepare(page) runs after it, to wait for content or to open a dialog.
    The pictures are saved if GARAM_CONSOLE_SHOTS names a directory. The page is left in English.
    """
    directory = os.environ.get("GARAM_CONSOLE_SHOTS")
    for language in "ko", "en":
        set_language(page, language)
        page.locator(".page-status .loading").wait_for(state="detached")
        if prepare:
            prepare(page)
        for size in NARROW, WIDE:
            page.set_viewport_size(size)
            for theme in ("dark", "light") if directory else ():
                page.locator(".sidebar button", has_text=THEMES[theme]).dispatch_event("click")
                page.screenshot(path=pathlib.Path(directory) / f"{name}-{size['width']}-{language}-{theme}.png",
                                full_page=not page.locator("dialog[open]").count())
            assert page.evaluate(OVERFLOW) <= 0, f"{name} overflows at {size['width']} px in {language}"
