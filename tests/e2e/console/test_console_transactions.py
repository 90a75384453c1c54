"""The console's list of transactions, and how it aborts open and hanging ones."""
import confluent_kafka
from playwright.sync_api import expect

from support.cluster import eventually
from support.console import browser, web_console
from support.console.web_console import Api, Ref, page_url
from support.transactional_producer import NEW_EPOCHS, WAIT, Producer
from support.transactions import await_committed, read_all, write_non_transactional
from tools.cluster import wire

STATE = "__transaction_state"
MARKUP = "<img src=x onerror=alert(1)> 결제 'a'&b=%41+$HOME"


def begin(cluster, name, topic, partitions=(0,)):
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "transactional.id": name,
                                         "transaction.timeout.ms": 600_000})
    producer.init_transactions(WAIT)
    cluster.wait_whole(STATE)  # The console needs all coordinators, and the producer has waited only for its own.
    producer.begin_transaction()
    for partition in partitions:
        producer.produce(topic, b"open", partition=partition)
    assert producer.flush(WAIT) == 0
    return producer


def listed(api, search):
    return api.get("/transactions", search=search)["transactions"]


def hang(cluster, topics):
    """Leaves a transaction open in each topic, behind which a record waits, and makes the coordinators forget them."""
    producers = []
    for topic in topics:
        cluster.create_topic(topic, 1)
        producers.append(Producer(cluster, topic, NEW_EPOCHS).began())
        write_non_transactional(cluster, topic)
    with cluster[1].connect() as connection:
        assert connection.delete_topic(STATE) == wire.NONE
    eventually(lambda: all(STATE not in cluster.metadata(node=node).topics for node in cluster.brokers))
    return producers


def test_open_transactions_come_first_with_their_partitions(healthy, api):
    healthy.create_topic("listed", 3)
    begin(healthy, "list-a", "listed").commit_transaction(WAIT)
    _producer = begin(healthy, "list-z", "listed", (0, 2))
    eventually(lambda: [each["state"] for each in listed(api, "list-")] == ["Ongoing", "CompleteCommit"])
    first = listed(api, "list-")[0]
    assert (first["id"], first["topics"], first["partition_count"]) == ("list-z", ["listed"], 2)
    assert first["coordinator"] == healthy.coordinator("list-z", wire.TRANSACTION)
    assert "list-z" in [each["id"] for each in listed(api, first["producer_id"])]
    partitions = api.get("/transaction", id="list-z")["partitions"]
    assert [each["partition"] for each in partitions] == [0, 2]
    assert partitions[1]["start_offset"] == "0" != partitions[0]["start_offset"]
    assert api.error("GET", "/transaction", id="unknown").status == 404


def test_a_repeated_termination_spares_the_next_transaction(healthy, api):
    healthy.create_topic("fenced", 1)
    _old = begin(healthy, "fence", "fenced")
    write_non_transactional(healthy, "fenced")
    request = {"start_ms": listed(api, "fence")[0]["start_ms"]}
    api.post("/transaction/terminate", request, id="fence")
    await_committed(healthy, "fenced", [b"beside"])
    new = begin(healthy, "fence", "fenced")
    assert api.error("POST", "/transaction/terminate", request, id="fence").status == 409
    new.commit_transaction(WAIT)
    assert api.error("POST", "/transaction/terminate", request, id="unused").status == 404
    assert listed(api, "unused") == []


def test_a_live_transaction_is_not_aborted_as_hanging(healthy, api):
    healthy.create_topic("live", 1)
    producer = Producer(healthy, "live", NEW_EPOCHS).began()
    assert api.get("/hanging-transactions", topic="live", idle_minutes=0)["hanging"] == []
    request = {"topic": "live", "partition": 0, "producer_id": str(producer.id), "start_offset": "0"}
    assert "does not hang" in api.error("POST", "/hanging-transactions/abort", request).message
    assert producer.end(commit=True) == wire.NONE
    await_committed(healthy, "live", [b"x"])
    for query in {"idle_minutes": -1}, {"first": -1}, {"first": "x"}:
        assert api.error("GET", "/hanging-transactions", **query).status == 400
    assert api.error("GET", "/hanging-transactions", topic="absent").status in (400, 404)
    beyond = api.get("/hanging-transactions", first=2**31 - 1)
    assert beyond["searched_count"] == beyond["partition_count"]


def test_the_list_is_bounded_and_the_search_reaches_the_rest(healthy, api):
    healthy.create_topic("many", 1)
    producer = Producer(healthy, "many", NEW_EPOCHS)
    for number in range(510):
        producer.name = f"many-{number:03}"
        assert producer.init() == wire.NONE
    response = api.get("/transactions", search="many-")
    assert (len(response["transactions"]), response["matching_count"]) == (500, 510)
    assert [each["id"] for each in listed(api, "many-509")] == ["many-509"]


def test_the_page_aborts_a_transaction_whose_id_is_markup(healthy, api, page):
    healthy.create_topic("payments", 3)
    _producers = begin(healthy, MARKUP, "payments", (0, 1)), begin(healthy, "checkout-1", "payments", (2,))
    page.goto(page_url(healthy[2], "#/transactions"))
    expect(page.locator("tbody tr").first).to_contain_text("Ongoing")
    browser.screenshots(page, "transactions")
    page.get_by_role("searchbox").fill("checkout")
    expect(page.locator("tbody tr")).to_have_count(1)
    page.get_by_role("button", name="Abort").click()
    page.get_by_role("dialog").get_by_role("button", name="Abort").click()
    expect(page.locator("tbody")).to_contain_text("Empty")

    page.get_by_role("searchbox").fill("결제")
    page.get_by_role("link", name=MARKUP).click()
    expect(page.get_by_role("heading", level=1)).to_have_text(MARKUP)
    expect(page.locator("tbody tr")).to_have_count(2)
    browser.screenshots(page, "transaction")
    page.get_by_role("button", name="Abort").click()
    web_console.run_command(browser.shown_command(page))
    ref = Ref(listed(api, "결제")[0]["ref"])
    assert not api.get("/transaction", id=ref)["transaction"]["is_open"]


def test_hanging_transactions_are_found_and_aborted(three, page):
    producers = hang(three, ["by-command", "by-page"])
    api = Api(three[1])
    assert api.get("/hanging-transactions")["hanging"] == [], "they are younger than 15 minutes"
    found = api.get("/hanging-transactions", idle_minutes=0)["hanging"]
    assert [int(each["producer_id"]) for each in found] == [each.id for each in producers]
    request = {"topic": "by-page", "partition": 0, "producer_id": found[1]["producer_id"], "start_offset": "7"}
    assert api.error("POST", "/hanging-transactions/abort", request).status == 409
    assert read_all(three, "by-page") == []

    page.goto(page_url(three[1], "#/transactions?tab=hanging&minutes=0"))
    browser.screenshots(page, "hanging", lambda _: expect(page.locator("tbody tr")).to_have_count(2))
    page.get_by_role("row", name="by-command").get_by_role("button").click()
    web_console.run_command(browser.shown_command(page))
    page.keyboard.press("Escape")
    page.get_by_role("row", name="by-page").get_by_role("button").click()
    page.get_by_role("dialog").get_by_role("button", name="Abort").click()
    expect(page.get_by_text("No hanging transactions found")).to_be_visible()
    for topic in "by-command", "by-page":
        await_committed(three, topic, [b"beside"])
    web_console.run_command(page.locator(".command code").inner_text())


def test_without_coordinators_the_list_says_so_and_nothing_counts_as_hanging(three):
    three.create_topic("open", 1)
    Producer(three, "open", NEW_EPOCHS).began()
    three[2].kill()
    three[3].kill()
    api = Api(three[1])
    eventually(lambda: set(three.leaders(STATE).values()) == {-1})
    assert api.get("/transactions")["error"]
    assert api.error("GET", "/hanging-transactions", idle_minutes=0).status == 503
