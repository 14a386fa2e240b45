{{- $name := include "milena.fullname" . }}
{{- $secured := .Values.security.enabled }}
{{- $domain := include "milena.host" (list . "-services") }}
# Registries and workers forward requests to each other, and a consumer of REST v2 lives in one pod: each pod needs a name of its own.
apiVersion: v1
kind: Service
metadata:
  {{- include "milena.metadata" (list . (print $name "-services") "services") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    milena/service-of: {{ $name }}
  ports:
    {{- range list "registry" "rest" "connect" "amqp" "console" }}
    - {name: {{ . }}, port: {{ include "milena.port" . }}}
    {{- end }}
    - {name: amqp-api, port: 15672}
{{- range $service := list "registry" "rest" "connect" "amqp" "console" }}
{{- $own := get $.Values $service }}
{{- if $own.enabled }}
{{- $selector := include "milena.selector" (list $ $service) }}
{{- $port := include "milena.port" $service }}
{{- $hasUser := and $secured (ne $service "console") }}
{{- $isConsole := eq $service "console" }}
{{- $machines := dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway" }}
{{- $spread := list (set $machines "labelSelector" (dict "matchLabels" (fromYaml $selector))) }}
{{- $own = merge (deepCopy $own) (dict "topologySpreadConstraints" $spread) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "milena.metadata" (list $ (print $name "-" $service) $service) | nindent 2 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: {{ eq $service "amqp" | ternary "amqp" "http" }}{{ if $secured }}s{{ end }}, port: {{ $port }}}
---
apiVersion: apps/v1
kind: {{ $isConsole | ternary "Deployment" "StatefulSet" }}
metadata:
  {{- include "milena.metadata" (list $ (print $name "-" $service) $service) | nindent 2 }}
spec:
  replicas: {{ or $isConsole $.Values.development | ternary 1 $own.replicaCount | int }}
  {{- if not $isConsole }}
  serviceName: {{ $name }}-services
  # With OrderedReady, a pod that a bad upgrade has broken would hold up the rollback.
  podManagementPolicy: Parallel
  {{- end }}
  minReadySeconds: 2
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      {{- $labels := printf "%s\nmilena/service-of: %s" $selector $name }}
      {{- include "milena.podMetadata" (list $ $own $labels (include "milena.serviceSettings" (list $ $service))) | nindent 6 }}
        {{- if and $isConsole $secured }}
        # Everybody logs in with their own password.
        milena/client: |
          security.protocol=SASL_SSL
          sasl.mechanism=SCRAM-SHA-512
          ssl.truststore.type=PEM
          ssl.truststore.location=/mnt/tls/ca.crt
        {{- end }}
    spec:
      {{- include "milena.podSpec" (list $ $own) | nindent 6 }}
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      # Only this container has the administrator's password.
      initContainers:
        - name: grant
          {{- include "milena.container" (list $ $own) | nindent 10 }}
          args:
            - kubernetes
            - grant
            - --bootstrap-server={{ include "milena.bootstrap" $ }}
            {{- if $secured }}
            - --secrets=/mnt/login
            {{- end }}
            {{- if $hasUser }}
            - {{ $service }}
            {{- end }}
          volumeMounts:
            - {name: grant, mountPath: /tmp}
            {{- if $secured }}
            - {name: login, mountPath: /mnt/login, readOnly: true}
            {{- end }}
      containers:
        - name: milena
          {{- include "milena.container" (list $ $own) | nindent 10 }}
          args:
            - {{ $service }}
            - --config=/mnt/chart/file
            {{- if $isConsole }}
            - --bootstrap-server={{ include "milena.bootstrap" $ }}
            {{- if $secured }}
            - --command-config=/mnt/client/file
            {{- end }}
            {{- with $own.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
            {{- else }}
            - --override={{ get (dict "connect" "rest.advertised." "amqp" "advertised.") $service }}host.name=$(POD_NAME).{{ $domain }}
            {{- end }}
          {{- if eq $service "connect" }}
          # Without logins, connectors reach the files of this directory.
          workingDir: /tmp
          {{- end }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if $hasUser }}
            {{- include "milena.password" (list $ $service) | nindent 12 }}
            - name: {{ get (dict "registry" "SCHEMA_REGISTRY_KAFKASTORE" "rest" "KAFKA_REST_CLIENT" "connect" "CONNECT" "amqp" "MILENA_AMQP") $service }}_SASL_JAAS_CONFIG
              value: >-
                org.apache.kafka.common.security.scram.ScramLoginModule required
                username="{{ $service }}" password="$(PASSWORD_OF_{{ upper $service }})";
            {{- end }}
            {{- with $own.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with $own.extraEnvFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports:
            - {name: {{ $service }}, containerPort: {{ $port }}}
            {{- if eq $service "amqp" }}
            - {name: amqp-api, containerPort: 15672}
            {{- end }}
          readinessProbe:
            {{- $page := get (dict "console" "/readyz" "connect" "/health" "amqp" "/health") $service }}
            {{- if $page }}
            httpGet: {path: {{ $page }}, port: {{ eq $service "amqp" | ternary 15672 $port }}, scheme: {{ $secured | ternary "HTTPS" "HTTP" }}}
            {{- else }}
            tcpSocket: {port: {{ $port }}}
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: 15
          volumeMounts:
            {{- include "milena.mounts" $ | nindent 12 }}
            {{- if $secured }}
            - {name: tls, mountPath: /mnt/tls, readOnly: true}
            {{- end }}
            {{- if and $isConsole $secured }}
            - {name: client, mountPath: /mnt/client, readOnly: true}
            {{- end }}
            {{- with $own.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        {{- include "milena.volumes" $ | nindent 8 }}
        {{- if and $isConsole $secured }}
        - name: client
          downwardAPI:
            items:
              - path: file
                fieldRef: {fieldPath: "metadata.annotations['milena/client']"}
        {{- end }}
        - {name: grant, emptyDir: {medium: Memory}}
        {{- if $secured }}
        - {name: tls, secret: {secretName: {{ include "milena.servicesSecret" $ }}}}
        {{- include "milena.loginVolume" ($hasUser | ternary (list $ (print $service "-password")) (list $)) | nindent 8 }}
        {{- end }}
        {{- with $own.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
{{- end }}
