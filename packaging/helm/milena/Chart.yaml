apiVersion: v2
name: milena
description: Apache Kafka with a schema registry, connectors, an HTTP API and a console, without a JVM
type: application
version: 0.2.0
appVersion: 0.2.0
# First ordinals of StatefulSets, and the failure policies of Jobs.
kubeVersion: ">=1.31.0-0"
keywords: [kafka, streaming, schema-registry, connect]
