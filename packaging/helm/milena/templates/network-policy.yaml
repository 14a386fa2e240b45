{{- if .Values.networkPolicy.enabled }}
{{- $nodes := dict "matchLabels" (include "milena.selector" (list . "node") | fromYaml) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "milena.metadata" (list . (include "milena.fullname" .) "node") | nindent 2 }}
spec:
  podSelector: {{ toJson $nodes }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9092}, {port: 9094}]
    - ports: [{port: 9093}]
      from: [{podSelector: {{ toJson $nodes }}}]
    # The Jobs ask a node why it is not ready.
    - ports: [{port: 9404}]
      {{- $jobs := dict "podSelector" (dict "matchLabels" (include "milena.selector" (list . "job") | fromYaml)) }}
      from: {{ prepend .Values.networkPolicy.metricsFrom $jobs | toJson }}
{{- end }}
