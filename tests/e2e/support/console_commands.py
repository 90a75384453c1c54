"""Starts garam's console and perf commands, and normalizes their output."""
import re
import subprocess

from support import garam_tools

SERIALIZATION = "org.apache.kafka.common.serialization"


def start(command, cluster, *arguments, **pipes):
    return subprocess.Popen(
        [garam_tools.program(), command, "--bootstrap-server", cluster.bootstrap(), *map(str, arguments)],
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, **pipes)


def shape(text):
    """Replaces every number and date with #, because they differ between runs."""
    return re.sub(r"[\d:-]*\d(\.\d+)?", "#", re.sub(r"\d{4}-\d\d-\d\d [\d:]+", "#", text)).splitlines()
