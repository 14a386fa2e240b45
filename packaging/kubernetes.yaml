# One cluster of Milena on Kubernetes: a first node, which is also the controller, and two brokers that join it. For a single node,
# leave out the second StatefulSet. Clients in the cluster connect to kafka:9092.
#
# The probes ask the page of metrics and health: a node that checks its logs after a crash is alive, and not ready yet.
#
# Replace the image by the name under which you have pushed it.
apiVersion: v1
kind: Service
metadata:
  name: kafka
spec:
  # Each pod has its own name, such as kafka-0.kafka.
  clusterIP: None
  # Nodes have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app: kafka
  ports:
    - name: clients
      port: 9092
    - name: controller
      port: 9093
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
spec:
  serviceName: kafka
  replicas: 1
  selector:
    matchLabels:
      app: kafka
      role: controller
  template:
    metadata:
      labels:
        app: kafka
        role: controller
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
    spec:
      # Time for a clean stop; then the next start does not have to check the logs.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: milena
          image: milena:0.1.1
          args: [start]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: KAFKA_MILENA_HTTP_LISTENER
              value: :9404
            - name: KAFKA_LISTENERS
              value: PLAINTEXT://:9092,CONTROLLER://:9093
            - name: KAFKA_ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD_NAME).kafka:9092,CONTROLLER://$(POD_NAME).kafka:9093
          ports:
            - containerPort: 9092
            - containerPort: 9093
            - containerPort: 9404
          readinessProbe:
            httpGet:
              path: /readyz
              port: 9404
            periodSeconds: 5
            timeoutSeconds: 10
          livenessProbe:
            httpGet:
              path: /livez
              port: 9404
            periodSeconds: 10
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
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka-broker
spec:
  serviceName: kafka
  replicas: 2
  # One after the other: each new broker takes the lowest free id.
  podManagementPolicy: OrderedReady
  selector:
    matchLabels:
      app: kafka
      role: broker
  template:
    metadata:
      labels:
        app: kafka
        role: broker
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
    spec:
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: milena
          image: milena:0.1.1
          # Later starts on the same volume do not join again.
          args: [start, --join, "kafka-0.kafka:9092", --data-dir, /var/lib/kafka/data/node]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: KAFKA_MILENA_HTTP_LISTENER
              value: :9404
            - name: KAFKA_LISTENERS
              value: PLAINTEXT://:9092
            - name: KAFKA_ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD_NAME).kafka:9092
          ports:
            - containerPort: 9092
            - containerPort: 9404
          readinessProbe:
            httpGet:
              path: /readyz
              port: 9404
            periodSeconds: 5
            timeoutSeconds: 10
          livenessProbe:
            httpGet:
              path: /livez
              port: 9404
            periodSeconds: 10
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
