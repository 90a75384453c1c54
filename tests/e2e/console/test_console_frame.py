"""The parts that all pages of the console share: switches, keyboard use, tables, polling and formats."""
import subprocess

import pytest
from playwright.sync_api import expect

from support.cluster import Cluster
from support.console import browser, web_console
from support.console.web_console import Api, page_url


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    """One broker with the users user-0 to user-59."""
    cluster = web_console.enable(Cluster(tmp_path_factory.mktemp("frame"), 1))
    try:
        api = Api(web_console.start(cluster)[1])
        for number in range(60):
            api.post("/users", {"name": f"user-{number}", "password": "secret", "mechanism": "SCRAM-SHA-256"})
        yield cluster[1]
    finally:
        cluster.close()


@pytest.fixture
def users(broker, page):
    browser.use_source(page.context)
    page.goto(page_url(broker, "#/security"))
    expect(page.locator("tbody tr")).to_have_count(50)
    return page


def call(page, module, function, *arguments):
    return page.evaluate("async ([module, name, values]) => (await import(module))[name](...values)",
                         [f"./lib/{module}.js", function, arguments])


def tab_to(page, target):
    for _ in range(40):
        page.keyboard.press("Tab")
        if target.evaluate("(element) => element === document.activeElement"):
            return
    raise AssertionError(f"the Tab key does not reach {target}")


def test_the_switches_last_beyond_a_reload(users):
    def background():
        return users.evaluate("getComputedStyle(document.body).backgroundColor")

    light = background()
    assert call(users, "format", "formatTime", "1700000000007") == "2023-11-15 07:13:20.007 UTC+9"
    for name in "Dark", "UTC", "한국어":
        users.get_by_role("button", name=name).click()
    for _ in range(2):
        expect(users.get_by_role("heading", level=1)).to_have_text("사용자와 ACL")
        expect(users.locator("html")).to_have_attribute("lang", "ko")
        assert background() != light
        assert call(users, "format", "formatTime", "1700000000007") == "2023-11-14 22:13:20.007 UTC"
        users.reload()


def test_a_form_is_used_with_the_keyboard_alone(users):
    users.keyboard.press("Tab")
    expect(users.get_by_role("button", name="Skip to the content")).to_be_focused()
    users.keyboard.press("Enter")
    create = users.get_by_role("button", name="Create user")
    tab_to(users, create)
    users.keyboard.press("Enter")
    users.keyboard.press("Escape")
    expect(create).to_be_focused()
    users.keyboard.press("Space")
    for text in "z-typed", "secret", "secret":
        users.keyboard.type(text)
        users.keyboard.press("Tab")
    tab_to(users, users.get_by_role("button", name="Copy"))
    users.keyboard.press("Enter")
    expect(users.get_by_text("Copied")).to_be_attached()
    assert users.evaluate("navigator.clipboard.readText()").startswith("garam user create z-typed --brokers ")
    tab_to(users, users.get_by_role("button", name="Create", exact=True))
    users.keyboard.press("Enter")
    expect(users.get_by_text("Created the user z-typed.")).to_be_visible()


def test_live_data_keep_the_focus_and_the_selection(broker, users):
    row = users.get_by_role("row", name="user-7 ")
    row.get_by_role("button", name="Delete").focus()
    row.locator(".name").evaluate("(name) => getSelection().selectAllChildren(name)")
    Api(broker).post("/users", {"name": "a-first", "password": "secret"})
    expect(users.locator("tbody tr").first).to_contain_text("a-first")
    expect(row.get_by_role("button", name="Delete")).to_be_focused()
    assert users.evaluate("getSelection().toString()") == "user-7"
    users.keyboard.press("Enter")
    expect(users.get_by_role("dialog")).to_contain_text("Delete the user user-7")


def test_the_link_holds_the_state_of_a_table(users):
    users.get_by_role("searchbox").fill("user-")
    users.get_by_role("button", name="Name").click()
    users.get_by_role("button", name="Next page").click()
    assert users.url.endswith("#/security?q=user-&sort=-name&page=2")
    users.reload()
    expect(users.locator("tbody .name")).to_have_text([f"user-{number}" for number in range(9, -1, -1)])
    users.get_by_role("searchbox").fill("nobody")
    expect(users.get_by_text("Nothing matches the filter")).to_be_visible()


def test_the_menu_collapses_on_a_narrow_screen(users):
    users.set_viewport_size(browser.NARROW)
    link = users.get_by_role("link", name="Transactions", exact=True)
    expect(link).to_be_hidden()
    users.get_by_role("button", name="Menu").click()
    link.click()
    expect(users.get_by_text("No transactional IDs")).to_be_visible()
    expect(link).to_be_hidden()
    users.evaluate("location.hash = '#/constructor?%=%zz'")
    expect(users.get_by_text("This page does not exist")).to_be_visible()


def test_polls_do_not_overlap_and_stop_in_a_hidden_tab_and_with_the_page(users):
    counts = users.evaluate("""async () => {
      const { Page } = await import("./lib/page.js");
      const leaving = new AbortController();
      const page = new Page("topics", "", leaving.signal);
      const counts = [];
      let calls = 0;
      let finish;
      const step = async (action) => {
        action();
        page.refresh();
        await new Promise((resolve) => setTimeout(resolve));
        counts.push(calls);
      };
      const hide = (value) => {
        Object.defineProperty(document, "hidden", { value, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));
      };
      page.poll(() => new Promise((resolve) => { calls++; finish = resolve; }), Infinity);
      await step(() => {});
      await step(() => finish());
      await step(() => { hide(true); finish(); });
      await step(() => hide(false));
      await step(() => { leaving.abort(); finish(); });
      return counts;
    }""")
    assert counts == [1, 2, 2, 3, 3]


def test_a_read_waits_while_the_console_is_busy(users):
    busy = {"error": {"code": "BUSY", "message": "the queue is full"}}
    users.route("**/api/v1/security", lambda route: route.fulfill(status=503, json=busy), times=1)
    assert call(users, "api", "get", "/security", {})["user"] == "ANONYMOUS"


def test_numbers_are_exact_and_shell_words_keep_their_bytes(users):
    assert call(users, "format", "formatNumber", str(2**63 - 1)) == f"{2**63 - 1:,}"
    assert call(users, "format", "formatTime", str(2**63 - 1)) == str(2**63 - 1)
    assert [call(users, "format", "formatBytes", each) for each in (0, 1023, "1536")] == ["0 B", "1,023 B", "1.5 KiB"]
    assert [call(users, "format", "formatDuration", each) for each in (999, 59_999, 200_000, 86_400_000)] == [
        "999 ms", "59.9 s", "3 min 20 s", "1 d"]
    words = ["plain-1.a", "", "it's $HOME `x` *", "한 글", "a\n\x1b\x85\\'b", "a\n"]
    line = call(users, "command", "shellLine", words) + " " + users.evaluate(
        """async () => (await import("./lib/command.js"))
             .shellWord(new (await import("./lib/query.js")).Ref("a%FFb%27"))""")
    assert line.startswith("plain-1.a '' ") and line.isprintable()
    printed = subprocess.run(["bash", "-c", f"printf '%s\\0' {line}"], capture_output=True, check=True).stdout
    assert printed.split(b"\0")[:-1] == [*(word.encode() for word in words), b"a\xffb'"]


def test_the_fixtures_notice_script_errors_policy_violations_and_undeclared_properties(broker, chromium):
    problems = []
    with browser.new_context(chromium, problems) as context:
        page = context.new_page()
        page.goto(page_url(broker, "#/security"))
        for script in "setTimeout(() => missing())", "document.body.setAttribute('style', 'color: red')":
            with context.expect_event("weberror"):
                page.evaluate(script)
    assert "missing" in problems[0] and "style-src" in problems[1]
    session = Api(broker).get("/session")
    with pytest.raises(AssertionError, match="extra"):
        web_console.validate({**session, "extra": 1}, {"$ref": "#/components/schemas/Session"}, "the session")
