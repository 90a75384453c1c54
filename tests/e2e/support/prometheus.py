"""Runs Debian's Prometheus against a test's brokers, with the configuration and rules of deploy/monitoring.

All durations are divided by SPEED: 10 s in the configuration is 2 s here.
"""
import json
import math
import re
import subprocess
import time
import urllib.parse
import urllib.request

import yaml

from support.cluster import PATIENCE, eventually
from support.paths import ROOT
from tools.cluster.ports import HOST, free_ports

MONITORING = ROOT / "deploy" / "monitoring"
CONFIG = MONITORING / "prometheus" / "prometheus.yml"
SPEED = 5
_DURATION = re.compile(r"\b(\d+)([smh])\b")
_MS = {"s": 1000, "m": 60_000, "h": 3_600_000}


def faster(text):
    return _DURATION.sub(lambda found: f"{int(found[1]) * _MS[found[2]] // SPEED}ms", text)


def panels():
    """Returns {(dashboard, panel): queries}, as Grafana would send them with everything selected."""
    found = {}
    for path in (MONITORING / "grafana" / "dashboards").glob("*.json"):
        dashboard = json.loads(path.read_text())
        for panel in dashboard["panels"]:
            queries = [target["expr"].replace("$__rate_interval", "20s").replace("$__range", "5m")
                       for target in panel["targets"]]
            found[dashboard["title"], panel["title"]] = [
                faster(re.sub(r"\$\w+", ".*", query)) for query in queries]
    return found


class Prometheus:
    """Scrapes the brokers until close() is called. They must have garam.http.listener set."""

    def __init__(self, directory, cluster, config_text=None):
        config = yaml.safe_load(faster(config_text or CONFIG.read_text()))
        listeners = [str(broker.settings["garam.http.listener"]) for broker in cluster.brokers.values()]
        for job in config["scrape_configs"]:
            (group,) = job["static_configs"]
            group["targets"] = listeners[-len(group["targets"]):]
        (directory / CONFIG.name).write_text(yaml.safe_dump(config))
        for name in config["rule_files"]:
            (directory / name).write_text(faster((CONFIG.parent / name).read_text()))
        self.address = f"{HOST}:{free_ports(1)[0]}"
        self.began = time.time()
        self.log = directory / "prometheus.log"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "prometheus", f"--config.file={directory / CONFIG.name}",
                 f"--storage.tsdb.path={directory / 'series'}", f"--web.listen-address={self.address}"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        eventually(lambda: self.query("up"), what="Prometheus has scraped")

    def close(self):
        self.process.kill()
        self.process.wait(30)

    def _request(self, endpoint, **parameters):
        url = f"http://{self.address}/api/v1/{endpoint}?{urllib.parse.urlencode(parameters)}"
        with urllib.request.urlopen(url, timeout=10 * PATIENCE) as response:
            return json.load(response)["data"]["result"]

    def query(self, query):
        """Runs an instant query and returns [(labels, value)]."""
        return [(series["metric"], float(series["value"][1])) for series in self._request("query", query=query)]

    def has_shown(self, query):
        """Whether the query has had a non-zero value since Prometheus started."""
        # End one step in the future, because the last step before now would miss the newest samples.
        curves = self._request("query_range", query=query, start=self.began, end=time.time() + 1, step=1)
        values = [float(value) for curve in curves for _, value in curve["values"]]
        return any(value and not math.isnan(value) for value in values)

    def firing(self):
        return {labels["alertname"] for labels, _ in self.query('ALERTS{alertstate="firing"}')}

    def fired_since(self, moment):
        """The alerts that have fired, however briefly, since `moment` (a time.monotonic() value)."""
        passed = int((time.monotonic() - moment) * 1000)
        found = self.query(f'count_over_time(ALERTS{{alertstate="firing"}}[{passed}ms])')
        return {labels["alertname"] for labels, _ in found}


def series(page):
    """{name with labels: value}"""
    lines = [line for line in page.splitlines() if line and not line.startswith("#")]
    return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines)}
