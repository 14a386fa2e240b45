{{/*
The metadata of a pod, from (list $ VALUES LABELS FILE). The pod's file of settings is an annotation: so it belongs to the revision of the
pod, and a container that starts again does not get the settings of a later upgrade.
*/}}
{{- define "milena.podMetadata" -}}
{{- $ := first . }}{{ $own := index . 1 -}}
labels:
  {{- merge (index . 2 | fromYaml) ($own.podLabels | default dict) $.Values.commonLabels | toYaml | nindent 2 }}
annotations:
  {{- merge (dict "milena/file" (last .)) ($own.podAnnotations | default dict) | toYaml | nindent 2 }}
{{- end }}

{{/* What the specs of all pods have, from (list $ VALUES). */}}
{{- define "milena.podSpec" -}}
{{- $ := first . }}{{ $own := last . -}}
{{- $context := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- if not ($.Capabilities.APIVersions.Has "security.openshift.io/v1") -}}
{{- $context = merge $context (dict "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000 "fsGroupChangePolicy" "OnRootMismatch") -}}
{{- end -}}
# A Service named kafka would become the setting KAFKA_PORT.
enableServiceLinks: false
securityContext:
  {{- mergeOverwrite $context $.Values.podSecurityContext | toYaml | nindent 2 }}
{{- with concat $.Values.imagePullSecrets (($.Values.global).imagePullSecrets | default list) }}
imagePullSecrets:
  {{- range . }}
  - name: {{ kindIs "string" . | ternary (dict "name" .) . | dig "name" "" | quote }}
  {{- end }}
{{- end }}
{{- range $key := list "affinity" "topologySpreadConstraints" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $own $key }}
{{ $key }}: {{ toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{/* What all containers have, from (list $ VALUES). */}}
{{- define "milena.container" -}}
{{- $ := first . }}{{ $image := $.Values.image -}}
{{- $tag := $image.tag | default $.Chart.AppVersion | toJson | trimAll "\"" -}}
{{- $repository := list (($.Values.global).imageRegistry | default $image.registry) $image.repository | compact | join "/" -}}
image: {{ printf "%s%s" $repository (empty $image.digest | ternary (printf ":%s" $tag) (printf "@%s" $image.digest)) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
command: [/usr/bin/milena]
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
resources: {{ (last .).resources | default dict | toJson }}
{{- end }}

{{- define "milena.volumes" -}}
- name: tmp
  emptyDir: {}
- name: file
  downwardAPI:
    items:
      - path: file
        fieldRef: {fieldPath: "metadata.annotations['milena/file']"}
{{- end }}

{{- define "milena.mounts" -}}
- {name: tmp, mountPath: /tmp}
- {name: file, mountPath: /mnt/chart, readOnly: true}
{{- end }}

{{/* The volume of a container that acts as the administrator, from (list $ KEY...): the key of another password may follow. */}}
{{- define "milena.loginVolume" -}}
{{- $ := first . -}}
- name: login
  projected:
    sources:
      - secret:
          name: {{ include "milena.nodesSecret" $ }}
          items: [{key: ca.crt, path: ca.crt}]
      - secret:
          name: {{ include "milena.passwordsSecret" $ }}
          items:
            {{- range prepend (rest .) "admin-password" }}
            - {key: {{ . }}, path: {{ . }}}
            {{- end }}
{{- end }}

{{/* A variable with a password, from (list $ USER). */}}
{{- define "milena.password" -}}
- name: PASSWORD_OF_{{ upper (last .) }}
  valueFrom:
    secretKeyRef: {name: {{ include "milena.passwordsSecret" (first .) }}, key: {{ last . }}-password}
{{- end }}

{{/* A properties file. JSON escapes text as such a file does, and writes 1000000000 where a template would write 1e+09. */}}
{{- define "milena.properties" -}}
{{- range $key, $value := . -}}
{{ print $key "=" (toRawJson $value | trimPrefix "\"" | trimSuffix "\"") }}
{{ end -}}
{{- end }}
