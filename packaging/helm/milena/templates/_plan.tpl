{{/* The spec of a pool's claims, as JSON. */}}
{{- define "milena.claim" -}}
{{- $spec := dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" (dict "storage" .persistence.size)) -}}
{{- with .persistence.storageClass }}{{ $_ := set $spec "storageClassName" (eq . "-" | ternary "" .) }}{{ end -}}
{{ toJson $spec }}
{{- end }}

{{/* What the Jobs bring about: crates/apps/commands/src/kubernetes/plan.rs reads it. */}}
{{- define "milena.plan" -}}
{{- $name := include "milena.fullname" . }}{{ $security := .Values.security -}}
{{- if and (not $security.enabled) (or .Values.users .Values.acls) }}{{ fail "users and acls need security.enabled" }}{{ end -}}
{{- if and $security.tls.existingServicesSecret (not $security.tls.existingSecret) }}
{{- fail "security.tls.existingServicesSecret needs security.tls.existingSecret, from the same authority" }}
{{- end -}}
{{- range .Values.users }}{{ if has (lower .name) (list "node" "admin" "registry" "rest" "connect" "amqp") }}
{{- fail (printf "users: the chart has the user %s already; acls can name it" .name) }}
{{- end }}{{ end -}}
{{- $hasStore := or .Values.objectStore.bucket (hasKey .Values.config "remote.log.storage.system.enable") -}}
{{- range .Values.topics }}
{{- if and (eq (toString .storage) "tiered") (not $hasStore) }}{{ fail (printf "topic %s needs objectStore.bucket" .name) }}{{ end }}
{{- if and (eq (toString .storage) "diskless") (not $.Values.objectStore.diskless) }}
{{- fail (printf "topic %s needs objectStore.diskless" .name) }}
{{- end }}
{{- end -}}
{{- $more := concat (list "localhost" "127.0.0.1") $security.tls.extraNames -}}
{{- $ofNodes := include "milena.serviceNames" (list . "") | fromJsonArray -}}
{{- range include "milena.nodes" . | fromJsonArray }}{{ $ofNodes = append $ofNodes (print .pod "." (include "milena.domain" $)) }}{{ end -}}
{{- if and .Values.external.enabled .Values.external.host -}}
{{- range include "milena.nodes" . | fromJsonArray }}{{ $ofNodes = append $ofNodes (replace "{id}" .id $.Values.external.host) }}{{ end -}}
{{- end -}}
{{- $ofServices := list -}}
{{- range list "console" "registry" "rest" "connect" "amqp" -}}
{{- $ofServices = concat $ofServices (include "milena.serviceNames" (list $ .) | fromJsonArray) -}}
{{- end -}}
{{- $ofServices = append $ofServices (print "*." (include "milena.host" (list . "-services"))) -}}
name: {{ $name }}
hasAmqp: {{ .Values.amqp.enabled }}
selector: milena/cluster={{ $name }},app.kubernetes.io/component=node
renamedSelector: >-
  app.kubernetes.io/name={{ .Chart.Name }},app.kubernetes.io/instance={{ .Release.Name }},
  app.kubernetes.io/component=node,milena/cluster,milena/cluster!={{ $name }}
servicesSelector: milena/service-of={{ $name }}
isBare: {{ or .Values.config .Values.nodes.config .Values.topics .Values.users .Values.acls $hasStore | empty }}
bootstrap: {{ include "milena.bootstrap" . }}
clusterId: {{ quote .Values.clusterId }}
fixed:
  controllers: {{ include "milena.controllers" . }}
  secured: {{ $security.enabled }}
  domain: {{ include "milena.domain" . }}
pools:
  {{- range include "milena.pools" . | fromJsonArray }}
  - name: {{ .name }}
    firstId: {{ int .firstId }}
    replicas: {{ int .replicaCount }}
    claim: {{ include "milena.claim" . }}
    settings: {{ include "milena.nodeSettings" (list $ .) | toJson }}
  {{- end }}
passwords: {name: {{ include "milena.passwordsSecret" . }}, isGiven: {{ not (empty $security.existingSecret) }}}
certificates:
  - secret: {name: {{ include "milena.nodesSecret" . }}, isGiven: {{ not (empty $security.tls.existingSecret) }}}
    names: {{ concat $ofNodes $more | uniq | toJson }}
  - secret: {name: {{ include "milena.servicesSecret" . }}, isGiven: {{ not (empty $security.tls.existingSecret) }}}
    names: {{ concat $ofServices $more | uniq | toJson }}
upgrade: {{ set (deepCopy .Values.upgrade) "acceptOutage" (or .Values.upgrade.acceptOutage .Values.development) | toJson }}
features: {{ .Values.objectStore.diskless | ternary (dict "milena.tiering" 1 "milena.diskless" 1) dict | toJson }}
{{- end }}

{{/*
The topics, users and ACLs, one entry a line, in parts of 100 kB, as JSON. kubectl apply and Argo CD copy each object into an annotation,
which can have 256 KiB.
*/}}
{{- define "milena.lists" -}}
{{- $parts := list }}{{ $lines := list }}{{ $bytes := 0 -}}
{{- range $list := list "topics" "users" "acls" }}{{ range get $.Values $list -}}
{{- $line := toJson (dict $list .) -}}
{{- if gt (add $bytes (len $line)) 100000 }}{{ $parts = append $parts (join "\n" $lines) }}{{ $lines = list }}{{ $bytes = 0 }}{{ end -}}
{{- $lines = append $lines $line }}{{ $bytes = add $bytes (len $line) -}}
{{- end }}{{ end -}}
{{ append $parts (join "\n" $lines) | toJson }}
{{- end }}
