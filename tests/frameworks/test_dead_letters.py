"""The console and `garam dlq` with the dead letters that the frameworks write."""
import concurrent.futures
import os
import pathlib

import pytest
from playwright.sync_api import expect, sync_playwright

import maven
from connect_worker import WAIT, Worker
from programs import Programs
from support.cluster import Cluster, eventually
from support.console import browser, web_console
from support.console.letters_support import dlq, dlq_json, stored
from support.console.records_support import produce


@pytest.fixture(scope="module")
def broker_settings() -> dict[str, str]:
    return {"group.initial.rebalance.delay.ms": "0"}


def first_letter(cluster: Cluster, topic: str) -> dict:
    """Waits until `garam dlq list` has recognized the headers in `topic`."""
    eventually(lambda: any(row["topic"] == topic and row["source_from"] == "headers"
                           for row in dlq_json(cluster, "list")[0]), WAIT, f"a letter in {topic}", pause=0.3)
    letter = dlq_json(cluster, "show", topic, "--letters")[0][0]["letter"]
    (shown,) = dlq_json(cluster, "show", topic, letter)
    assert shown["original"]["value"] == shown["record"]["value"]
    assert "\tat " in shown["stack_trace"]
    return shown


@pytest.mark.skipif(os.environ.get("GARAMD") == "kafka", reason="Kafka has no console")
def test_spring_consumes_letters_that_were_corrected_in_the_browser(make_cluster, broker_settings) -> None:
    cluster = web_console.start(web_console.enable(make_cluster(3, broker_settings)))
    problems: list[str] = []
    with concurrent.futures.ThreadPoolExecutor(1) as pool, sync_playwright() as playwright:
        application = pool.submit(maven.mvn, "spring", "test", "-Dtest=CorrectionApp",
                                  settings={"SPRING_KAFKA_BOOTSTRAP_SERVERS": cluster.bootstrap()})
        page = browser.new_context(browser.launch(playwright), problems).new_page()
        for topic, convention in ("invoices", "spring"), ("refunds", "spring-retryable-topic"):
            letter = first_letter(cluster, f"{topic}-dlt")
            assert (letter["convention"], letter["exception"]) == (convention, "java.lang.NumberFormatException")
            page.goto(web_console.page_url(cluster[1], "#/dead_letters"))
            page.get_by_role("link", name=f"{topic}-dlt").click()
            page.get_by_role("link", name=letter["letter"], exact=True).click()
            page.get_by_role("button", name="Correct and send").click()
            page.locator("dialog").get_by_label("Value", exact=True).fill("5")
            page.locator("dialog").get_by_role("button", name="Send", exact=True).click()
            expect(page.get_by_text(f"consumed by {topic}", exact=True)).to_be_visible(timeout=browser.TIMEOUT_MS)
        application.result()
    assert not problems


def test_cloud_stream(three: Cluster) -> None:
    maven.mvn("cloud-stream", "test", settings={"SPRING_KAFKA_BOOTSTRAP_SERVERS": three.bootstrap()})
    assert first_letter(three, "error.orders.billing")["convention"] == "spring-cloud-stream"
    assert [cause["letters"] for cause in dlq_json(three, "show", "error.orders.billing")[0]] == [5]
    outcome = dlq_json(three, "redrive", "error.orders.billing", "--all")[0]
    (record,) = [each for each in stored(three, "orders")
                 if (each.partition(), each.offset()) == (outcome["partition"], outcome["offset"])]
    assert not [name for name, _ in record.headers() if name.startswith("x-")]


def test_connect(three: Cluster, tmp_path: pathlib.Path) -> None:
    three.create_topic("lines", 1)
    produce(three, "lines", [{"value": "not JSON"}])
    sink = tmp_path / "sink"
    config = {"connector.class": "FileSink", "topics": "lines", "file": str(sink), "tasks.max": "1",
              "value.converter": "org.apache.kafka.connect.json.JsonConverter",
              "value.converter.schemas.enable": "false",
              "errors.tolerance": "all", "errors.deadletterqueue.topic.name": "rejects",
              "errors.deadletterqueue.context.headers.enable": "true"}
    with Programs(tmp_path) as programs:
        worker = Worker(programs, three)
        eventually(lambda: worker.call("connectors/sink/config", config), WAIT, "the connector", pause=0.3)
        letter = first_letter(three, "rejects")
        assert (letter["convention"], letter["group"]) == ("connect", "connect-sink")
        dlq(three, "redrive", "rejects", letter["letter"], "--value", '"corrected"')
        eventually(lambda: sink.read_text() == "corrected\n", WAIT, "the corrected line")
    assert stored(three, "lines")[1].headers() is None


def test_streams(three: Cluster, tmp_path: pathlib.Path) -> None:
    for topic in "numbers", "rejects":
        three.create_topic(topic, 1)
    produce(three, "numbers", [{"value": "five"}])
    with Programs(tmp_path) as programs:
        parser = programs.start(*maven.java("streams"), "Parser", three.bootstrap(), str(tmp_path / "state"))
        letter = first_letter(three, "rejects")
        assert letter["convention"] == "streams" and "NumberFormatException" in letter["exception"]
        dlq(three, "redrive", "rejects", letter["letter"], "--value", "5")
        eventually(lambda: "parsed 5" in parser.log.read_text(), WAIT, "the corrected number")
    assert stored(three, "numbers")[1].headers() is None
