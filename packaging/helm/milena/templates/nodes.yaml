{{- $name := include "milena.fullname" . }}
{{- $selector := include "milena.selector" (list . "node") }}
{{- $plain := "org.apache.kafka.common.security.plain.PlainLoginModule required" }}
{{- $hasNodePorts := and .Values.external.enabled (eq .Values.external.type "NodePort") }}
{{- $isPlaced := or .Values.rack.enabled $hasNodePorts }}
apiVersion: v1
kind: Service
metadata:
  {{- include "milena.metadata" (list . $name "node") | nindent 2 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: tcp-clients, port: 9092}
    {{- if .Values.development }}
    - {name: tcp-external, port: 9094}
    {{- end }}
{{- range include "milena.nodes" . | fromJsonArray }}
---
# A node keeps this address. That of its pod changes at each restart, and clients remember it for half a minute.
apiVersion: v1
kind: Service
metadata:
  {{- include "milena.metadata" (list $ .pod "node") | nindent 2 }}
spec:
  # Nodes have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ .pod }}
  ports:
    - {name: tcp-clients, port: 9092}
    - {name: tcp-controller, port: 9093}
{{- end }}
---
# One budget for all pools: a partition may have replicas in several of them.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "milena.metadata" (list . $name "node") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
{{- range $pool := include "milena.pools" . | fromJsonArray }}
{{- if $pool.replicaCount }}
{{- $labels := printf "%s\nmilena/pool: %s" $selector (quote $pool.pool) }}
{{- $others := dict "matchLabels" (fromYaml $selector) }}
{{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $others }}
{{- $hard := dict "requiredDuringSchedulingIgnoredDuringExecution" (list $apart) }}
{{- $soft := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $apart)) }}
{{- $preset := dict "podAntiAffinity" (eq $pool.podAntiAffinityPreset "hard" | ternary $hard $soft) }}
{{- $_ := set $pool "affinity" (hasKey $pool.affinity "podAntiAffinity" | ternary $pool.affinity (merge $preset $pool.affinity)) }}
{{- $zones := dict "maxSkew" 1 "topologyKey" $.Values.rack.topologyKey "whenUnsatisfiable" "ScheduleAnyway" "labelSelector" $others }}
{{- $_ = set $pool "topologySpreadConstraints" ($pool.topologySpreadConstraints | default (list $zones)) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "milena.metadata" (list $ $pool.name "node") | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ int $pool.replicaCount }}
  {{- if $pool.firstId }}
  ordinals: {start: {{ int $pool.firstId }}}
  {{- end }}
  # A quorum cannot become ready one pod after the other.
  podManagementPolicy: Parallel
  # The Job after an upgrade replaces the pods, each when clients do not notice it.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels:
      {{- $labels | nindent 6 }}
  template:
    metadata:
      {{- include "milena.podMetadata" (list $ $pool $labels (include "milena.nodeSettings" (list $ $pool))) | nindent 6 }}
    spec:
      {{- include "milena.podSpec" (list $ $pool) | nindent 6 }}
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ $.Values.rack.enabled }}
      # Time for a clean stop; then the next start does not have to check the logs.
      terminationGracePeriodSeconds: 300
      {{- if $isPlaced }}
      initContainers:
        - name: place
          {{- include "milena.container" (list $ $pool) | nindent 10 }}
          args:
            - kubernetes
            - place
            - /mnt/shared/config/server.properties
            - --id=$(KAFKA_NODE_ID)
            - --advertised={{ include "milena.advertised" (list $ $pool) }}
            {{- if $hasNodePorts }}
            - --first-port={{ int $.Values.external.firstNodePort }}
            {{- end }}
            {{- if $.Values.rack.enabled }}
            - --rack-label={{ $.Values.rack.topologyKey }}
            - --machine=$(MACHINE)
            {{- end }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
          volumeMounts:
            - {name: place, mountPath: /mnt/shared/config}
      {{- end }}
      containers:
        - name: milena
          {{- include "milena.container" (list $ $pool) | nindent 10 }}
          args: [start]
          env:
            - {name: MILENA_CONFIG, value: /mnt/chart/file}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # A pod with a new volume keeps its id.
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: CLUSTER_ID, valueFrom: {configMapKeyRef: {name: {{ $name }}-cluster, key: cluster-id}}}
            {{- if not $isPlaced }}
            - name: KAFKA_ADVERTISED_LISTENERS
              value: {{ include "milena.advertised" (list $ $pool) }}
            {{- end }}
            {{- if $.Values.security.enabled }}
            {{- include "milena.password" (list $ "node") | nindent 12 }}
            {{- include "milena.password" (list $ "admin") | nindent 12 }}
            - name: KAFKA_MILENA_HTTP_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ include "milena.passwordsSecret" $ }}, key: metrics-password}
            {{- range list "CLIENT" "CONTROLLER" }}
            - name: KAFKA_LISTENER_NAME_{{ . }}_PLAIN_SASL_JAAS_CONFIG
              value: >-
                {{ $plain }} username="node" password="$(PASSWORD_OF_NODE)"
                user_node="$(PASSWORD_OF_NODE)" user_admin="$(PASSWORD_OF_ADMIN)";
            {{- end }}
            {{- if include "milena.hasExternal" $ }}
            - name: KAFKA_LISTENER_NAME_EXTERNAL_PLAIN_SASL_JAAS_CONFIG
              value: {{ $plain }} user_admin="$(PASSWORD_OF_ADMIN)";
            {{- end }}
            {{- end }}
            {{- with $pool.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- $from := $pool.extraEnvFrom }}
          {{- with $.Values.objectStore.existingSecret }}{{ $from = prepend $from (dict "secretRef" (dict "name" .)) }}{{ end }}
          {{- with $from }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports:
            - {name: clients, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: external, containerPort: 9094}
            - {name: metrics, containerPort: 9404}
          readinessProbe:
            httpGet: {path: "/readyz?replicas", port: 9404}
            periodSeconds: 2
            timeoutSeconds: 10
          livenessProbe:
            httpGet: {path: /livez, port: 9404}
            timeoutSeconds: 15
            failureThreshold: 6
          volumeMounts:
            {{- include "milena.mounts" $ | nindent 12 }}
            - {name: data, mountPath: /var/lib/kafka/data}
            {{- if $.Values.security.enabled }}
            - {name: tls, mountPath: /mnt/tls, readOnly: true}
            {{- end }}
            {{- if $isPlaced }}
            - {name: place, mountPath: /mnt/shared/config, readOnly: true}
            {{- end }}
            {{- with $pool.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        {{- include "milena.volumes" $ | nindent 8 }}
        {{- if $.Values.security.enabled }}
        - {name: tls, secret: {secretName: {{ include "milena.nodesSecret" $ }}}}
        {{- end }}
        {{- if $isPlaced }}
        - {name: place, emptyDir: {}}
        {{- end }}
        {{- with $pool.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec: {{ include "milena.claim" $pool }}
{{- end }}
{{- end }}
