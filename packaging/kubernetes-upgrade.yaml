# Replaces the outdated pods of a cluster with the StatefulSets kafka and kafka-broker, one at a time: docs/kubernetes.md has the steps.
# The image has to be one with the command milena kubernetes, also for a rollback.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kafka-upgrade
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kafka-upgrade
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [pods], verbs: [list, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create, get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kafka-upgrade
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kafka-upgrade}
subjects:
  - {kind: ServiceAccount, name: kafka-upgrade}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: kafka-upgrade
spec:
  backoffLimit: 0
  template:
    spec:
      serviceAccountName: kafka-upgrade
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: milena
          image: milena:0.1.1
          # Such a cluster has one controller, so its restart is an outage of decisions; so is that of a topic's only replica.
          args: [kubernetes, restart, --selector=app=kafka, --bootstrap-server=kafka:9092, --accept-outage, --pause=60s]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
