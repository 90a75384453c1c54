"""Where things are, and what they are called."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = ROOT / "build" / "optimized"
GENERATOR = BUILD / "bench" / "garam-bench"
FLOOR = BUILD / "bench" / "floor-bench"
LIBRDKAFKA_LOAD = BUILD / "bench" / "librdkafka-bench"
JAVA_LOAD = ROOT / "bench" / "stock" / "JavaLoad.java"
GARAM = BUILD / "cli" / "garam"
KAFKA_TOPICS = BUILD / "bin" / "kafka-topics"
KAFKA_LOG_DIRS = BUILD / "bin" / "kafka-log-dirs"
PRODUCER_PERF_TEST = BUILD / "bin" / "kafka-producer-perf-test"
GARAMD = BUILD / "broker" / "app" / "garamd"
KAFKA_POM = ROOT / "bench" / "kafka" / "pom.xml"
KAFKA_VERSION = re.findall(r"kafka_2\.13</artifactId>\s*<version>(.+?)<", KAFKA_POM.read_text())[0]
KAFKA_JARS = ROOT / "build" / "kafka" / KAFKA_VERSION
RESULTS = ROOT / "build" / "bench"
DATA = RESULTS / "data"
