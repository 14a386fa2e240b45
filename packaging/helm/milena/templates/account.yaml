{{- $name := include "milena.fullname" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "milena.metadata" (list . $name "node") | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- if .Values.rack.enabled }}
{{- $role := printf "%s.%s" $name .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- omit (include "milena.metadata" (list . $role "node") | fromYaml) "namespace" | toYaml | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- omit (include "milena.metadata" (list . $role "node") | fromYaml) "namespace" | toYaml | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
{{- end }}
