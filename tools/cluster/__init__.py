"""Runs brokers on this machine, for ./dev cluster, the tests and the benchmarks.

  ports       reserves ports
  properties  reads and writes properties files
  broker      the files and the process of one broker
  pidfd       waits for and signals a process by a descriptor
  readiness   waits until brokers form a cluster
  wire        sends Kafka requests

./dev cluster runs this package with the system's Python, so it uses only the standard library.
"""
