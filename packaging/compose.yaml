# Kafka, a schema registry, the HTTP API, Connect, JMS and a console in one container, for development: docs/install.md.
# Nobody logs in, so every port is published only on this machine.
services:
  milena:
    image: ${MILENA_IMAGE:-milena:0.2.0}
    command: [start, --all]
    ports:
      - 127.0.0.1:9092:9092 # Kafka; other containers use milena:29092
      - 127.0.0.1:8081:8081 # the schema registry
      - 127.0.0.1:8082:8082 # the HTTP API
      - 127.0.0.1:8083:8083 # Connect
      - 127.0.0.1:5672:5672 # JMS and AMQP 1.0
      - 127.0.0.1:9080:9080 # the console; `docker compose logs` shows its link
    environment:
      KAFKA_LISTENERS: HOST://:9092,CONTAINERS://:29092,CONTROLLER://127.0.0.1:9093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,CONTAINERS://milena:29092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,CONTAINERS:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: HOST
      KAFKA_MILENA_REGISTRY_LISTENER: ":8081"
      KAFKA_MILENA_REST_LISTENER: ":8082"
      KAFKA_MILENA_CONNECT_LISTENER: ":8083"
      KAFKA_MILENA_AMQP_LISTENER: ":5672"
      KAFKA_MILENA_CONSOLE_LISTENER: ":9080"
      CONNECT_MILENA_LOGINS: never
      CONNECT_MILENA_FILES_DIRECTORIES: /var/lib/connect
      MILENA_AMQP_MILENA_LOGINS: never
    volumes:
      - data:/var/lib/kafka/data
      - files:/var/lib/connect
    stop_grace_period: 30s
volumes:
  data:
  files:
