"""The secured cluster of deploy/secure/, as docs/containers.md describes it."""
import pathlib
import re
import shlex

from engine import Engine
from support.paths import ROOT


def test_the_printed_settings_work_and_others_are_refused(engine: Engine, tmp_path: pathlib.Path) -> None:
    printed = engine.run("env", f"GARAM_CLIENT_DIR={tmp_path}", ROOT / "deploy" / "secure" / "up").stdout
    kcat = shlex.split(re.search(r"(?m)^\s*(kcat -L .*)$", printed.replace("\\\n", " "))[1])
    assert "3 brokers" in engine.run(*kcat).stdout
    assert engine.run("kcat", "-L", "-m", 1, "-b", "127.0.0.1:9092", check=False).returncode != 0

    def garam(*words: object, **more: object) -> str:
        return engine.docker("exec", "--interactive", "kafka1", "garam", *words, **more)

    garam("topic", "create", "orders")
    garam("user", "create", "alice", "--generate", "--save", "/tmp/alice.properties")
    garam("acl", "allow", "alice", "producer", "topic:orders")
    garam("produce", "orders", "--command-config", "/tmp/alice.properties", text="one\n")
    assert "one" not in garam("consume", "orders", "--end", "--command-config",
                              "/tmp/alice.properties", check=False)
    assert garam("consume", "orders", "--end").strip().endswith("one")
