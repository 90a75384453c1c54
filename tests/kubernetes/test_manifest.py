"""deploy/kubernetes/garam.yaml, applied over that of the last release."""
import contextlib

from load import PARTITIONS, TOPIC, Load
from namespace import Namespace, run
from support.paths import ROOT

RELEASE = "72d49aba"
MANIFEST = "deploy/kubernetes/garam.yaml"


def apply(namespace: Namespace, manifest: str, image: str) -> None:
    assert manifest.count("image: garam\n") == 1
    fitting = manifest.replace("image: garam\n", f"image: {image}\n").replace("cpu: 250m", "cpu: 10m")
    assert "Warning" not in run("kubectl", "--namespace", namespace.name, "apply", "--filename=-", text=fitting).stderr
    namespace.await_healthy()


def test_upgrade_of_the_released_manifest_and_two_pods_down() -> None:
    released = ROOT / "build" / "released" / RELEASE
    with contextlib.closing(Namespace("manifest", service="kafka")) as namespace:
        apply(namespace, (released / MANIFEST).read_text(), f"garam:{RELEASE}")
        namespace.garam("topic", "create", TOPIC, "--partitions", PARTITIONS)
        load = Load(namespace.directory, namespace.bootstrap)
        with load.step(f"the manifest: an upgrade from {RELEASE}"):
            apply(namespace, (ROOT / MANIFEST).read_text(), "garam")
        with load.step("the manifest: two pods down (unplanned)"):
            namespace.assert_survivor_serves_reads(TOPIC)
        load.finish()
        with namespace.removal("kubectl delete of the manifest"):
            namespace.kubectl("delete", "--filename", ROOT / MANIFEST)
