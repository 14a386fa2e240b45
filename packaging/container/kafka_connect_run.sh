#!/bin/sh
# Starts a worker with the settings that Strimzi's operator mounts into the pods of a KafkaConnect (docs/install.md).
set -eu

mounted=/opt/kafka/custom-config/kafka-connect.properties
settings=/tmp/milena-connect.properties

# Strimzi's provider asks Kubernetes for ${strimzisecrets:NAMESPACE/SECRET:KEY}. Here that is the file /mnt/secrets/SECRET/KEY.
# This provider has no allowed.paths, so the settings of connectors cannot use it to read the worker's password.
sed -e 's|^\(config\.providers\.strimzisecrets\.class\)=.*|\1=org.apache.kafka.common.config.provider.DirectoryConfigProvider|' \
  -e 's|\({strimzisecrets:\)[^/}]*/|\1/mnt/secrets/|g' $mounted >$settings

# The settings name this variable. It only identifies the worker, because workers do not connect to each other.
ADVERTISED_HOSTNAME=$(hostname)
export ADVERTISED_HOSTNAME

# Probes come from outside the pod. With this listener, the worker starts only if its brokers can check logins.
port=$(sed -n 's/^rest\.advertised\.port=//p' $settings)
exec /usr/bin/milena connect --config $settings --listener ":${port:-8083}"
