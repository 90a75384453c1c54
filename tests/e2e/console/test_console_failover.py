"""The console's page outlives the broker that served it."""
import re
import signal

import pytest
from playwright.sync_api import expect

from support import secure
from support.console import browser, web_console
from support.console.web_console import Api, page_url


def await_other_broker(page, *lost):
    """Returns the id of the broker that serves the page."""
    serving = page.locator(".serving")
    expect(serving).to_have_text(re.compile(f"Served by broker [^{''.join(map(str, lost))}]"))
    return int(serving.inner_text()[-1])


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
def test_the_page_works_with_one_broker_left(three, page, fault):
    page.goto(page_url(three[1], "#/security"))
    expect(page.get_by_text("No SCRAM users")).to_be_visible()
    three[1].signal(fault)
    second = await_other_broker(page, 1)
    Api(three[second]).post("/users", {"name": "later", "password": "secret"})
    expect(page.get_by_role("row", name="later")).to_be_visible()
    three[second].signal(fault)
    assert await_other_broker(page, 1, second) == 5 - second
    page.get_by_role("link", name="Check access").click()
    page.get_by_label("Resource name").fill("orders")
    page.keyboard.press("Enter")
    expect(page.locator(".decision h2")).to_have_text("Allowed")
    expect(page.locator(".command code")).to_contain_text(f":{three[5 - second].port}")
    for name in "Cluster", "Topics", "Groups", "Transactions":
        page.get_by_role("navigation", name="Pages").get_by_role("link", name=name).click()
        expect(page.get_by_role("heading", level=1)).to_have_text(name)
        expect(page.locator(".page > .stack")).to_be_visible()


def test_a_login_carries_over_and_a_change_is_not_repeated(make_cluster, page):
    cluster = web_console.start(web_console.enable_secured(make_cluster(3)).cluster)
    changes = []

    def freeze(route):
        if route.request.method == "POST":
            cluster[1].signal(signal.SIGSTOP)
        route.continue_()

    page.on("request", lambda request: request.method == "POST" and changes.append(request.url))
    # Chromium may miss a request if the first route is added after the page has loaded.
    page.route(f"{page_url(cluster[1])}api/v1/users", freeze)
    page.goto(page_url(cluster[1], "#/security"))
    browser.log_in(page, secure.ADMIN)
    page.get_by_role("button", name="Create user").click()
    for label in "Name", "Password", "Repeat the password":
        page.get_by_label(label, exact=True).fill("carol")
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog")).to_contain_text("may or may not have been made")
    other = await_other_broker(page, 1)
    assert len(changes) == 1
    assert Api(cluster[other], secure.ADMIN).get("/users")["users"] == []
    page.keyboard.press("Enter")
    expect(page.get_by_role("row", name="carol")).to_be_visible()


def test_the_page_keeps_its_data_until_a_broker_is_back(make_cluster, page):
    cluster = web_console.start(web_console.enable(make_cluster(1)))
    Api(cluster[1]).post("/users", {"name": "before", "password": "secret"})
    page.goto(page_url(cluster[1], "#/security"))
    expect(page.get_by_role("row", name="before")).to_be_visible()
    cluster[1].kill()
    expect(page.get_by_text("No broker responds.")).to_be_visible()
    expect(page.get_by_role("row", name="before")).to_be_visible()
    Api(web_console.start(cluster)[1]).post("/users", {"name": "after", "password": "secret"})
    expect(page.get_by_role("row", name="after")).to_be_visible()
    expect(page.get_by_text("No broker responds.")).to_have_count(0)
