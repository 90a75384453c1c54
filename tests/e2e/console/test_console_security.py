"""The console's login form, and its pages for users and ACLs."""
import shutil

import pytest
from playwright.sync_api import expect

from support import secure
from support.cluster import Cluster, eventually
from support.console import browser, web_console
from support.console.web_console import Api, Ref, page_url

PASSWORD = "비밀 p@ss:word'"
SCRAM = "SCRAM-SHA-512"
ACL = {"permission": "ALLOW", "resource_type": "TOPIC", "pattern_type": "LITERAL", "host": "*"}


@pytest.fixture(scope="module")
def security(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("secured"), 1)
    try:
        made = web_console.enable_secured(cluster, mechanisms=("PLAIN", "SCRAM-SHA-256", SCRAM, "OAUTHBEARER"))
        web_console.start(cluster)
        shutil.copy(made.properties_file(secure.ADMIN), made.directory / "client.properties")
        yield made
    finally:
        cluster.close()


@pytest.fixture
def admin(security):
    return Api(security.cluster[1], secure.ADMIN)


def open_as(page, security, user, link):
    page.goto(page_url(security.cluster[1], link))
    browser.log_in(page, user)


def submit(page, label):
    page.get_by_role("dialog").get_by_role("button", name=label, exact=True).click()


def test_users_are_created_changed_and_deleted(security, admin):
    admin.post("/users", {"name": "carol", "password": "first", "mechanism": SCRAM})
    assert admin.get("/users", search="CAR")["users"] == [
        {"name": "carol", "ref": "carol", "credentials": [{"mechanism": SCRAM, "iterations": 4096}]}]
    assert admin.error("POST", "/users", {"name": "carol", "password": "other"}).status == 409
    assert security.can_log_in("carol", "first", SCRAM)
    admin.patch("/user", {"password": "second"}, name="carol")
    assert security.can_log_in("carol", "second", SCRAM) and not security.can_log_in("carol", "first", SCRAM)
    admin.delete("/user", name="carol")
    assert not security.can_log_in("carol", "second", SCRAM)
    assert admin.error("DELETE", "/user", name="carol").status == 404
    assert admin.error("PATCH", "/user", {"password": "third"}, name="carol").status == 404


@pytest.mark.parametrize("change", [{"name": ""}, {"name": "*"}, {"name": "ANONYMOUS"}, {"mechanism": "PLAIN"},
                                    {"password": ""}, {"password": ["hunter2"]}, {"password": None}])
def test_an_invalid_user_is_rejected_without_its_password(admin, change):
    error = admin.error("POST", "/users", {"name": "invalid", "password": "hunter2", **change})
    assert error.status == 400 and "hunter2" not in str(error)
    assert admin.get("/users", search="invalid")["users"] == []


def test_a_deletion_removes_exactly_one_acl(admin):
    acl = {**ACL, "principal": "User:dave", "resource_name": "a+b %41"}
    admin.post("/acls", {**acl, "operations": ["READ", "WRITE", "READ"]})
    admin.post("/acls", {**acl, "operations": ["READ"], "pattern_type": "PREFIXED", "host": "::1"})
    exact = {**acl, "operation": "READ"}
    for wide in {"operation": "ANY"}, {"pattern_type": "MATCH"}, {"resource_type": "ANY"}, {"permission": "ANY"}:
        assert admin.error("DELETE", "/acl", **exact | wide).status == 400
    ref = Ref(admin.get("/acls", search="dave")["acls"][0]["refs"]["resource_name"])
    assert [admin.delete("/acl", **exact | {"resource_name": ref})["deleted_count"] for _ in range(2)] == [1, 0]
    assert [(each["operation"], each["host"]) for each in admin.get("/acls", search="dave")["acls"]] == [
        ("WRITE", "*"), ("READ", "0:0:0:0:0:0:0:1")]
    for invalid in {"host": "example"}, {"operations": []}, {"operations": ["CLUSTER_ACTION"]}, {"principal": "dave"}:
        assert admin.error("POST", "/acls", {**acl, "operations": ["READ"], **invalid}).status == 400


def test_the_list_of_acls_is_bounded(admin):
    acl = {**ACL, "principal": "User:many"}
    operations = admin.get("/security")["resource_types"][0]["operations"]
    for number in range(130):
        admin.post("/acls", {**acl, "resource_name": f"topic-{number}", "operations": operations})
    response = admin.get("/acls", search="many")
    assert (len(response["acls"]), response["matching_count"]) == (1000, 130 * len(operations))
    assert len(admin.get("/acls", search="write topic-99")["acls"]) == 1


def test_a_user_without_rights_can_check_only_its_own_access(security, admin):
    bob = Api(security.cluster[1], "bob")
    question = {"operation": "READ", "resource_type": "TOPIC", "resource_name": "secret"}
    acl = {**ACL, "principal": "User:bob", "resource_name": "secret"}
    assert bob.get("/access", **question)["reason"] == "no_matching_acl"
    assert admin.get("/access", **question)["reason"] == "super_user"
    errors = [bob.error("GET", "/access", user="alice", **question), bob.error("GET", "/users"),
              bob.error("GET", "/acls"), bob.error("POST", "/users", {"name": "eve", "password": "x"}),
              bob.error("POST", "/acls", {**acl, "operations": ["READ"]}),
              bob.error("DELETE", "/acl", operation="READ", **acl), bob.error("GET", "/transaction", id="any"),
              bob.error("GET", "/hanging-transactions")]
    assert [each.status for each in errors] == [403] * len(errors)
    assert "Describe on the cluster" in errors[1].hint


def test_the_login_form_takes_a_password_or_a_token(security, page):
    page.goto(page_url(security.cluster[1], "#/security?tab=check"))
    browser.submit_login(page, "alice", "wrong")
    expect(page.get_by_role("alert")).to_have_text("The user name or the password is wrong.")
    browser.screenshots(page, "login")
    browser.log_in(page, "alice")
    expect(page.get_by_role("heading", name="May this user do that?")).to_be_visible()
    page.reload()
    expect(page.locator(".account")).to_have_text("alice")
    assert "Basic" not in page.evaluate("JSON.stringify(localStorage)")
    page.get_by_role("link", name="ACLs", exact=True).click()
    expect(page.get_by_role("heading", name="You do not have permission")).to_be_visible()
    browser.screenshots(page, "denied")
    page.get_by_role("button", name="Log out").click()
    assert page.evaluate("sessionStorage.length") == 0

    page.get_by_role("button", name="Token").click()
    page.get_by_label("Token").fill(secure.unsigned_token("bob"))
    page.keyboard.press("Enter")
    expect(page.locator(".account")).to_have_text("bob")


def test_a_user_from_the_page_logs_in_until_it_is_deleted(security, admin, page):
    urls = []
    page.on("request", lambda request: urls.append(request.url))
    open_as(page, security, secure.ADMIN, "#/security")
    page.get_by_role("button", name="Create user").click()
    page.get_by_label("Name", exact=True).fill("민준")
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.get_by_label("Repeat the password").fill("typo")
    submit(page, "Create")
    expect(page.get_by_role("alert")).to_contain_text("The two passwords differ.")
    page.get_by_label("Repeat the password").fill(PASSWORD)
    command = browser.shown_command(page)
    submit(page, "Create")
    expect(page.get_by_role("row", name="민준")).to_contain_text(SCRAM)
    assert not [text for text in (command, page.content(), *urls) if "p@ss" in text or "p%40ss" in text]
    web_console.run_command(command.replace("민준", "by-command"), security.directory, stdin="piped\n")
    assert security.can_log_in("by-command", "piped", SCRAM)
    browser.screenshots(page, "users")
    page.get_by_role("row", name="by-command").get_by_role("button", name="Delete").click()
    submit(page, "Delete")
    expect(page.get_by_role("row", name="by-command")).to_have_count(0)

    page.get_by_role("button", name="Log out").click()
    browser.log_in(page, "민준", PASSWORD)
    expect(page.locator(".account")).to_have_text("민준")
    admin.delete("/user", name="민준")
    expect(page.get_by_text("Your login is no longer valid.")).to_be_visible()


def test_a_denied_access_is_allowed_from_the_check(security, admin, page):
    open_as(page, security, secure.ADMIN, "#/security?tab=check")
    page.get_by_label("User", exact=True).fill("alice")
    page.get_by_label("Operation").select_option("Write")
    page.get_by_label("Resource name").fill("orders")
    page.keyboard.press("Enter")
    expect(page.locator(".decision")).to_contain_text("No ACL allows it.")
    page.get_by_role("button", name="Allow it").click()
    page.get_by_role("button", name="For a producer").click()
    submit(page, "Add")
    expect(page.locator(".decision h2")).to_have_text("Allowed")
    assert "allowed" in web_console.run_command(page.locator(".command code").inner_text(), security.directory)
    assert [each["operation"] for each in admin.get("/acls", search="alice")["acls"]] == ["WRITE", "CREATE", "DESCRIBE"]
    browser.screenshots(page, "access")


def test_the_commands_for_acls_do_what_the_dialogs_do(security, admin, page):
    def acls():
        return admin.get("/acls", search="frank")["acls"]

    admin.post("/acls", {**ACL, "principal": "User:frank", "resource_name": "orders", "operations": ["READ"]})
    open_as(page, security, secure.ADMIN, "#/security?tab=acls&q=frank")
    browser.screenshots(page, "add-acl", lambda _: page.locator(".toolbar .primary").click())
    for label, value in ("User", "frank"), ("Host", "192.0.2.7"), ("Resource name", "<b>it's</b>"):
        page.get_by_label(label, exact=True).fill(value)
    for label, value in ("Permission", "Deny"), ("Resource type", "Transactional ID"), ("Match", "Prefix"):
        page.get_by_label(label, exact=True).select_option(value)
    page.get_by_label("TwoPhaseCommit").check()
    command = browser.shown_command(page)
    submit(page, "Add")
    row = page.get_by_role("row", name="<b>it's</b>")
    expect(row).to_contain_text("Deny")
    browser.screenshots(page, "acls")
    both = acls()
    row.get_by_role("button", name="Delete").click()
    web_console.run_command(browser.shown_command(page), security.directory)
    assert acls() == both[:1]
    web_console.run_command(command, security.directory)
    assert acls() == both
    submit(page, "Delete")
    eventually(lambda: acls() == both[:1])


def test_without_an_authorizer_the_page_explains_how_to_get_one(make_cluster, page):
    cluster = web_console.start(web_console.enable(make_cluster(1), "metadata"))
    assert Api(cluster[1]).error("GET", "/acls").code == "SECURITY_DISABLED"
    page.goto(page_url(cluster[1], "#/security"))
    expect(page.get_by_text("No SCRAM users")).to_be_visible()
    expect(page.get_by_role("button", name="Create user")).to_have_count(0)
    page.get_by_role("link", name="ACLs", exact=True).click()
    expect(page.get_by_text("authorizer.class.name=")).to_be_visible()
    browser.screenshots(page, "no-authorizer")
    page.get_by_role("link", name="Records").click()
    expect(page.get_by_text("Records are hidden")).to_be_visible()
