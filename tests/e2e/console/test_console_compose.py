"""The console of a broker that has the two listeners of a compose file."""
import pytest
from playwright.sync_api import expect

from support.console import web_console
from support.console.group_setup import commit, produce
from support.console.web_console import Api, page_url
from tools.cluster.ports import HOST, free_ports


@pytest.fixture
def single(make_cluster):
    cluster = web_console.enable(make_cluster(1, {"offsets.topic.num.partitions": 1}))
    inside, published = cluster[1].port, free_ports(1)[0]
    # LOCALHOST resolves, but the broker takes it for the name of a container.
    cluster[1].settings |= {"listeners": f"PLAINTEXT://{HOST}:{inside},HOST://LOCALHOST:{published}",
                            "advertised.listeners": f"PLAINTEXT://LOCALHOST:{inside},HOST://{HOST}:{published}",
                            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT"}
    return web_console.start(cluster)


def test_a_command_names_the_address_inside_the_container(single, page):
    page.goto(page_url(single[1], "#/topics"))
    expect(page.locator(".command code")).to_contain_text(f"LOCALHOST:{single[1].port}")
    expect(page.locator(".command .hint")).to_contain_text(HOST)
    assert "Created topic" in web_console.run_command(page.locator(".command code").inner_text())


def test_offset_commits_are_not_produced_records(single):
    single.create_topic("orders", 1)
    produce(single, "orders", 0, 10)
    commit(single, "app", "orders", {0: 4})
    assert int(Api(single[1]).get("/cluster/events")["brokers"][0]["report"]["records_in"]) == 10


def test_the_page_does_not_offer_to_delete_the_history_of_dead_letters(single, page):
    single.create_topic("__garam_dead_letters", 1)
    page.goto(page_url(single[1], "#/topics?topic=__garam_dead_letters"))
    expect(page.locator(".badge", has_text="internal")).to_be_visible()
    expect(page.get_by_role("button", name="Delete")).to_have_count(0)
