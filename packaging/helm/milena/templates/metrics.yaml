{{- $name := include "milena.fullname" . }}
{{- $job := printf "milena-%s-%s" .Release.Namespace $name }}
{{- with .Values.metrics.podMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "milena.metadata" (list $ $name "node" .labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "milena.selector" (list $ "node") | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ .interval }}
      {{- if $.Values.security.enabled }}
      authorization:
        credentials: {name: {{ include "milena.passwordsSecret" $ }}, key: metrics-password}
      {{- end }}
      # Alerts and dashboards look for jobs that begin with milena. A pod keeps its name, and not its address.
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- $monitor := . }}
{{- $users := list }}
{{- range $.Values.users }}{{ $users = append $users .name }}{{ end }}
{{- range $service, $port := dict "registry" "registry" "connect" "connect" "amqp" "amqp-api" }}
{{- if (get $.Values $service).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "milena.metadata" (list $ (print $name "-" $service) $service $monitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "milena.selector" (list $ $service) | nindent 6 }}
  podMetricsEndpoints:
    - port: {{ $port }}
      interval: {{ $monitor.interval }}
      {{- if $.Values.security.enabled }}
      {{- if not (has $monitor.user $users) }}
      {{- fail "Prometheus has to log in at the services: name one of users in metrics.podMonitor.user, who needs no ACLs" }}
      {{- end }}
      {{- $secret := include "milena.userSecret" (list $ $monitor.user) }}
      scheme: https
      tlsConfig:
        serverName: {{ include "milena.host" (list $ (print "-" $service)) }}
        ca: {secret: {name: {{ $secret }}, key: ca.crt}}
      basicAuth:
        username: {name: {{ $secret }}, key: username}
        password: {name: {{ $secret }}, key: password}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
{{- $sets := list }}
{{- range include "milena.pools" $ | fromJsonArray }}{{ $sets = append $sets .name }}{{ end }}
{{- $own := printf "{namespace=%q, statefulset=~%q}" $.Release.Namespace (join "|" $sets) }}
{{- $count := include "milena.nodes" $ | fromJsonArray | len }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "milena.metadata" (list $ $name "node" .labels) | nindent 2 }}
spec:
  groups:
    {{- /* Only for this release, so that a second release does not double each alert. */}}
    {{- ($.Files.Get "files/milena-alerts.yml" | replace "milena.*" $job | fromYaml).groups | toYaml | nindent 4 }}
    # What remains if the Jobs were skipped, or have stopped. The numbers are those of kube-state-metrics.
    - name: milena-kubernetes
      rules:
        - alert: MissingNodes
          expr: sum by (namespace) (kube_statefulset_status_replicas_ready{{ $own }}) < {{ $count }}
          for: 15m
          labels: {severity: critical}
          annotations:
            summary: {{ $name }} has fewer than the {{ $count }} ready nodes of its values
            description: A pod does not start, or kubectl scale has removed it. The volume stays. helm upgrade --force-conflicts brings the pod back.
        - alert: OutdatedPods
          expr: kube_statefulset_status_replicas_updated{{ $own }} < kube_statefulset_status_replicas{{ $own }}
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: pods of {{ $name }} have an earlier image or earlier settings
            description: kubectl logs job/{{ $name }}-apply says why the upgrade has stopped. helm upgrade continues it.
{{- end }}
{{- end }}
{{- with .Values.metrics.dashboards }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "milena.metadata" (list $ (print $name "-dashboards") "node" .labels) | nindent 2 }}
data:
  {{- ($.Files.Glob "files/*.json").AsConfig | nindent 2 }}
{{- end }}
{{- end }}
