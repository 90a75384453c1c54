apiVersion: v2
name: garam
description: Kafka-compatible brokers that restart and scale safely without an operator
type: application
version: 0.1.0
kubeVersion: ">= 1.28.0-0"
keywords: [kafka, streaming]
