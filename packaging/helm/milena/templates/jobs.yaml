{{- $name := include "milena.fullname" . }}
{{- $plan := include "milena.plan" . | fromYaml }}
{{- with $plan.Error }}{{ fail . }}{{ end }}
{{- $read := list $plan.passwords.name (include "milena.nodesSecret" .) (include "milena.servicesSecret" .) (print $name "-authority") }}
{{- $ofUsers := list (print $name "-user-admin") }}
{{- range .Values.users }}
{{- $ofUsers = append $ofUsers (include "milena.userSecret" (list $ .name)) }}
{{- with .existingSecret }}{{ $read = append $read . }}{{ end }}
{{- end }}
{{- $parts := include "milena.lists" . | fromJsonArray }}
{{- /* Argo CD compares no hooks. With this checksum in a ConfigMap, it runs the Jobs also for values that only they read. */}}
{{- $_ := set $plan "checksum" (list $plan $parts .Values.jobs | toJson | sha256sum) }}
{{- range $verb, $phase := dict "prepare" "pre" "apply" "post" }}
{{- $own := print $name "-" $verb }}
{{- $hook := dict "helm.sh/hook" (printf "%[1]s-install,%[1]s-upgrade,%[1]s-rollback" $phase) }}
{{- /* Before an installation, only hooks exist. The rights of the later Job stay, because that Job may outlast Helm's patience. */}}
{{- $early := dict }}
{{- if eq $phase "pre" }}
{{- $early = merge (dict "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded") $hook }}
{{- end }}
{{- $lists := list }}
{{- range $index, $part := $parts }}
{{- $lists = append $lists (printf "%s-%d" $own $index) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "milena.metadata" (list $ (last $lists) "job") | nindent 2 }}
  annotations: {{ toJson $early }}
data:
  {{- dict "checksum" $plan.checksum "entries" $part | toYaml | nindent 2 }}
{{- end }}
{{- $_ := set $plan "lists" $lists }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "milena.metadata" (list $ $own "job") | nindent 2 }}
  annotations: {{ toJson $early }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "milena.metadata" (list $ $own "job") | nindent 2 }}
  annotations: {{ toJson $early }}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ $name }}], verbs: [get, update]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-cluster], verbs: [get, update]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: {{ toJson $lists }}, verbs: [get]}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $ofUsers }}, verbs: [get, update]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch]}
  {{- $pods := list }}
  {{- range include "milena.nodes" $ | fromJsonArray }}{{ $pods = append $pods .pod }}{{ end }}
  {{- if eq $phase "pre" }}
  - {apiGroups: [""], resources: [configmaps, secrets], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ uniq $read | toJson }}, verbs: [get, update]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [patch]}
  {{- $sets := list }}
  {{- range $plan.pools }}{{ $sets = append $sets .name }}{{ end }}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: {{ toJson $sets }}, verbs: [get, delete]}
  {{- else }}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ uniq $read | toJson }}, verbs: [get]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [delete]}
  - {apiGroups: [""], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "milena.metadata" (list $ $own "job") | nindent 2 }}
  annotations: {{ toJson $early }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $own }}}
subjects:
  - {kind: ServiceAccount, name: {{ $own }}, namespace: {{ $.Release.Namespace }}}
{{- /* A rollback takes no values, so it cannot have forgotten any. */}}
{{- $before := dict $own "pre-install,pre-upgrade" (print $name "-rollback") "pre-rollback" }}
{{- range $job, $events := eq $phase "pre" | ternary $before (dict $own (get $hook "helm.sh/hook")) }}
{{- $plan := mergeOverwrite (deepCopy $plan) (eq $events "pre-rollback" | ternary (dict "upgrade" (dict "acceptDefaults" true)) dict) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "milena.metadata" (list $ $job "job") | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
    {{- if eq $phase "post" }}
    # Argo CD would wait for all pods to be ready first, also for one that only this Job can replace.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
    {{- end }}
spec:
  # For its log. Helm does not remove the Jobs of hooks with the release.
  ttlSecondsAfterFinished: 86400
  # A pod that was killed or evicted is replaced. One that has said why it stops ends the Job.
  podFailurePolicy:
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
      - {action: FailJob, onExitCodes: {containerName: milena, operator: NotIn, values: [137, 143]}}
  template:
    metadata:
      {{- include "milena.podMetadata" (list $ $.Values.jobs (include "milena.selector" (list $ "job")) (toJson $plan)) | nindent 6 }}
    spec:
      {{- include "milena.podSpec" (list $ $.Values.jobs) | nindent 6 }}
      serviceAccountName: {{ $own }}
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: milena
          {{- include "milena.container" (list $ $.Values.jobs) | nindent 10 }}
          args: [kubernetes, {{ $verb }}, /mnt/chart/file]
          volumeMounts:
            {{- include "milena.mounts" $ | nindent 12 }}
      volumes:
        {{- include "milena.volumes" $ | nindent 8 }}
{{- end }}
{{- end }}
