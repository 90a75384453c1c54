"""addons.py DIRECTORY DNSMASQ_PID: stands in for CoreDNS and for a provisioner of volumes, inside node.sh."""
import http.client
import json
import os
import pathlib
import signal
import ssl
import sys
import time
import typing
import urllib.parse

POLL_SECONDS = 0.5
type Resource = dict[str, typing.Any]


class Api:
    def __init__(self, directory: pathlib.Path) -> None:
        config = json.loads((directory / "config").read_text())
        cluster = config["clusters"][0]["cluster"]
        self.headers = {"Authorization": f"Bearer {config['users'][0]['user']['token']}"}
        self.connection = http.client.HTTPSConnection(
            urllib.parse.urlsplit(cluster["server"]).netloc, timeout=30,
            context=ssl.create_default_context(cafile=cluster["certificate-authority"]))

    def call(self, method: str, path: str, body: Resource | None = None) -> Resource:
        self.connection.request(method, path, body and json.dumps(body), self.headers)
        return json.load(self.connection.getresponse())

    def items(self, path: str) -> list[Resource]:
        return self.call("GET", f"{path}?resourceVersion=0")["items"]


def hosts(api: Api) -> str:
    """The records of Services, and of the ready pods of headless Services."""
    lines = [f"{service['spec']['clusterIP']} {service['metadata']['name']}.{service['metadata']['namespace']}"
             for service in api.items("/api/v1/services") if service["spec"].get("clusterIP", "None") != "None"]
    for group in api.items("/apis/discovery.k8s.io/v1/endpointslices"):
        service = f"{group['metadata']['labels']['kubernetes.io/service-name']}.{group['metadata']['namespace']}"
        lines += [f"{endpoint['addresses'][0]} {endpoint['hostname']}.{service}"
                  for endpoint in group["endpoints"] or []
                  if "hostname" in endpoint and endpoint["conditions"]["ready"]]
    return "".join(f"{line}.svc.cluster.local\n" for line in sorted(lines))


def provision(api: Api, directory: pathlib.Path) -> None:
    """Gives each new claim a volume that looks like a new file system, and that only root may write to.

    The claims of a namespace wait while the file hold-NAMESPACE exists.
    """
    for claim in api.items("/api/v1/persistentvolumeclaims"):
        if "volumeName" in claim["spec"] or (directory / f"hold-{claim['metadata']['namespace']}").exists():
            continue
        owner = {key: claim["metadata"][key] for key in ("namespace", "name", "uid")}
        path = directory / "volumes" / owner["uid"]
        (path / "lost+found").mkdir(mode=0o700, parents=True, exist_ok=True)
        on_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        api.call("POST", "/api/v1/persistentvolumes", {
            "metadata": {"name": owner["uid"]},
            "spec": {"capacity": claim["spec"]["resources"]["requests"], "accessModes": claim["spec"]["accessModes"],
                     "storageClassName": claim["spec"].get("storageClassName", ""), "claimRef": owner,
                     "local": {"path": str(path)}, "nodeAffinity": {"required": {"nodeSelectorTerms": [on_node]}}}})


def main() -> None:
    directory, dnsmasq = pathlib.Path(sys.argv[1]), int(sys.argv[2])
    api = Api(directory)
    while True:
        time.sleep(POLL_SECONDS)
        try:
            provision(api, directory)
            records = hosts(api)
        except (OSError, KeyError, http.client.HTTPException) as error:
            print(repr(error), flush=True)
            api.connection.close()
            continue
        if records != (directory / "hosts").read_text():
            (directory / "hosts.new").write_text(records)
            (directory / "hosts.new").replace(directory / "hosts")
            os.kill(dnsmasq, signal.SIGHUP)


if __name__ == "__main__":
    main()
