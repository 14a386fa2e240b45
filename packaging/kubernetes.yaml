# Three nodes of Milena on Kubernetes, without Helm, TLS and logins. Clients in the cluster connect to kafka:9092.
# docs/kubernetes.md has the chart, which is secured and can grow.
#
# Replace the image by the name under which you have pushed it. A new image replaces one pod at a time, each when the one before has
# caught up. The number of nodes cannot change.
apiVersion: v1
kind: Service
metadata:
  name: kafka
spec:
  clusterIP: None
  # As in the earlier version of this file, so that a cluster which runs that one survives an attempt with this one.
  publishNotReadyAddresses: true
  selector:
    app: kafka
  ports:
    - name: clients
      port: 9092
    - name: controller
      port: 9093
# A node keeps the address of its Service. That of its pod changes at each restart, and clients remember it for half a minute.
---
apiVersion: v1
kind: Service
metadata: {name: kafka-0}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: kafka-0, role: node}
  ports: [{name: clients, port: 9092}, {name: controller, port: 9093}]
---
apiVersion: v1
kind: Service
metadata: {name: kafka-1}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: kafka-1, role: node}
  ports: [{name: clients, port: 9092}, {name: controller, port: 9093}]
---
apiVersion: v1
kind: Service
metadata: {name: kafka-2}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: kafka-2, role: node}
  ports: [{name: clients, port: 9092}, {name: controller, port: 9093}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kafka
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: kafka
      role: node
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
spec:
  serviceName: kafka
  replicas: 3
  # A quorum cannot become ready one pod after the other.
  podManagementPolicy: Parallel
  # Time for clients to connect again.
  minReadySeconds: 3
  selector:
    matchLabels:
      app: kafka
      role: node
  template:
    metadata:
      labels:
        app: kafka
        role: node
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
    spec:
      # Time for a clean stop; then the next start does not have to check the logs.
      terminationGracePeriodSeconds: 300
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: kafka}}
      containers:
        - name: milena
          image: milena:0.2.0
          args: [start]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: DOMAIN, value: $(NAMESPACE).svc.cluster.local}
            # Give each cluster its own before the first start: milena storage random-uuid prints one.
            - {name: CLUSTER_ID, value: bWlsZW5hLWt1YmVybmV0ZQ}
            - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
            - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: "0@kafka-0.$(DOMAIN):9093,1@kafka-1.$(DOMAIN):9093,2@kafka-2.$(DOMAIN):9093"}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092,CONTROLLER://:9093"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD_NAME).$(DOMAIN):9092,CONTROLLER://$(POD_NAME).$(DOMAIN):9093"}
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/node}
            - {name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: "3"}
            - {name: KAFKA_MIN_INSYNC_REPLICAS, value: "2"}
          ports:
            - containerPort: 9092
            - containerPort: 9093
            - containerPort: 9404
          readinessProbe:
            httpGet: {path: "/readyz?replicas", port: 9404}
            periodSeconds: 2
            timeoutSeconds: 10
          livenessProbe:
            httpGet: {path: /livez, port: 9404}
            timeoutSeconds: 15
            failureThreshold: 6
          volumeMounts:
            - name: data
              mountPath: /var/lib/kafka/data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
