"""The console's routes and page for client quotas."""
from playwright.sync_api import expect

from support.cluster import eventually
from support.console import browser, web_console


def quotas_of(api, search):
    return [({kind: part["name"] for kind, part in quota.items() if kind != "values"}, quota["values"])
            for quota in api.get("/quotas", search=search)["quotas"]]


def setting(name, value):
    return {"set": [{"name": name, "value": value}]}


def test_quotas_are_set_listed_and_removed(healthy, api):
    api.patch("/quotas", setting("request_percentage", "12.5"), user="", client_id="api a&b")
    eventually(lambda: quotas_of(api, "api")
               == [({"user": "", "client_id": "api a&b"}, {"request_percentage": "12.5"})])
    assert quotas_of(api, "API A") == quotas_of(api, "api")
    for name, value in ("producer_byte_rate", "-1"), ("producer_byte_rate", "x"), ("connection_creation_rate", "1"):
        assert api.error("PATCH", "/quotas", setting(name, value), user="api").status == 400
    assert api.error("PATCH", "/quotas", setting("producer_byte_rate", "1")).status == 400
    api.patch("/quotas", {"reset": ["request_percentage"]}, user="", client_id="api a&b")
    eventually(lambda: quotas_of(api, "api") == [])


def test_the_page_and_its_commands(healthy, api, page):
    page.goto(web_console.page_url(healthy[1], "#/quotas"))
    dialog, entity = page.get_by_role("dialog"), {"user": "-김 a", "client_id": ""}

    def submit():
        command = browser.shown_command(page)
        dialog.locator("[type=submit]").click()
        expect(dialog).to_have_count(0)
        return command

    page.get_by_role("button", name="Set quotas").click()
    dialog.get_by_label("Applies to").select_option("both")
    dialog.get_by_label("User", exact=True).fill("-김 a")
    dialog.get_by_label("Produce").fill("1048576")
    dialog.get_by_label("Request time").fill("50")
    create = submit()
    row = page.get_by_role("row", name="-김 a")
    expect(row).to_contain_text("1 MiB/s")
    api.patch("/quotas", setting("connection_creation_rate", "20"), ip="192.0.2.1")
    browser.screenshots(page, "quotas", lambda _: expect(page.locator("tbody tr")).to_have_count(2))
    assert "producer_byte_rate=1048576" in web_console.run_command(page.locator(".command code").inner_text())

    browser.screenshots(page, "quotas-edit", lambda _: row.get_by_role("button").first.click())
    dialog.get_by_label("Produce").fill("")
    dialog.get_by_label("Fetch").fill("2048")
    submit()
    expect(row).to_contain_text("2 KiB/s")
    assert quotas_of(api, "김") == [(entity, {"consumer_byte_rate": "2048", "request_percentage": "50"})]
    row.get_by_role("button", name="Delete").click()
    submit()
    expect(row).to_have_count(0)
    web_console.run_command(create)
    eventually(lambda: quotas_of(api, "김")
               == [(entity, {"producer_byte_rate": "1048576", "request_percentage": "50"})])
