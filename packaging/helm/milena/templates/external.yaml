{{- with $external := .Values.external }}
{{- if .enabled }}
{{- $nodes := include "milena.nodes" $ | fromJsonArray }}
{{- if not $.Values.security.enabled }}{{ fail "external.enabled needs security.enabled" }}{{ end }}
{{- if and (ne .type "NodePort") (or (not .host) (and (gt (len $nodes) 1) (not (contains "{id}" .host)))) }}
{{- fail "external.host needs a name for each broker, such as kafka-{id}.example.org" }}
{{- end }}
{{- if not (or .host $.Values.security.tls.extraNames $.Values.security.tls.existingSecret) }}
{{- fail "clients would refuse the certificate: set external.host, or list the addresses of the machines in security.tls.extraNames" }}
{{- end }}
{{- if and (eq .type "TLSRoute") (not .parentRefs) }}{{ fail "external.parentRefs has to name the gateway" }}{{ end }}
{{- range $node := $nodes }}
{{- $last := add (int $external.firstNodePort) (int $node.id) }}
{{- if and (eq $external.type "NodePort") (le (int $external.firstNodePort) 32767) (gt $last 32767) }}
{{- fail (printf "node %s would have the port %d, above those of Kubernetes: lower external.firstNodePort" $node.id $last) }}
{{- end }}
{{- $name := printf "%s-external-%s" (include "milena.fullname" $) $node.id }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "milena.metadata" (list $ $name "node") | nindent 2 }}
  {{- with $external.annotations }}
  annotations: {{ toJson . | replace "{id}" $node.id }}
  {{- end }}
spec:
  type: {{ eq $external.type "TLSRoute" | ternary "ClusterIP" $external.type }}
  {{- if eq $external.type "LoadBalancer" }}
  {{- range $key := list "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- with get $external $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- end }}
  # A broker may lead partitions while others catch up.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $node.pod }}
  ports:
    - name: tcp-external
      port: {{ int $external.port }}
      targetPort: 9094
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add (int $external.firstNodePort) (int $node.id) }}
      {{- end }}
{{- if eq $external.type "TLSRoute" }}
---
apiVersion: {{ $external.routeApiVersion }}
kind: TLSRoute
metadata:
  {{- include "milena.metadata" (list $ $name "node") | nindent 2 }}
spec:
  parentRefs: {{ toJson $external.parentRefs }}
  hostnames: [{{ replace "{id}" $node.id $external.host | quote }}]
  rules:
    - backendRefs: [{name: {{ $name }}, port: {{ int $external.port }}}]
{{- end }}
{{- end }}
{{- end }}
{{- end }}
