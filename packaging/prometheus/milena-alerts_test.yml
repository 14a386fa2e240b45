# Tests of milena-alerts.yml: promtool test rules milena-alerts_test.yml
#
# Each alert is silent until its time has passed, and fires then.
rule_files: [milena-alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'up{instance="kafka-1:9404",job="milena"}'
        values: 0x30
    alert_rule_test:
      - {alertname: ScrapeProblem, eval_time: 2m}
      - alertname: ScrapeProblem
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "kafka-1:9404", job: "milena"}
            exp_annotations:
              summary: "kafka-1:9404 does not answer"
              description: "The node is down, hangs, or cannot be reached from Prometheus."
              action: milena explain ScrapeProblem
  - interval: 1m
    input_series:
      - series: 'process_start_time_seconds{instance="kafka-1:9404",job="milena"}'
        values: 10 10 20 20 30 30 40 40x30
    alert_rule_test:
      - {alertname: NodeRestarts, eval_time: 5m}
      - alertname: NodeRestarts
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "kafka-1:9404", job: "milena"}
            exp_annotations:
              summary: "kafka-1:9404 starts again and again"
              description: "It has started 3 times in 15 minutes. The end of its log has the error."
              action: milena explain NodeRestarts
  - interval: 1m
    input_series:
      - series: 'up{instance="kafka-1:9404",job="milena"}'
        values: 0x30
    alert_rule_test:
      - {alertname: AbnormalControllerState, eval_time: 0m}
      - alertname: AbnormalControllerState
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: "milena"}
            exp_annotations:
              summary: "milena has 0 active controllers"
              description: "Clients are served, but no partition gets a new leader, and no topic can be created."
              action: milena explain AbnormalControllerState
  - interval: 1m
    input_series:
      - series: 'kafka_controller_kafkacontroller_fencedbrokercount{instance="kafka-1:9404",job="milena"}'
        values: 2x30
    alert_rule_test:
      - {alertname: FencedBrokers, eval_time: 4m}
      - alertname: FencedBrokers
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena"}
            exp_annotations:
              summary: "2 brokers of milena are out of service"
              description: "The controller does not hear from them, or they are still opening their logs. Other replicas lead their partitions."
              action: milena explain FencedBrokers
  - interval: 1m
    input_series:
      - series: 'kafka_controller_kafkacontroller_offlinepartitionscount{instance="kafka-1:9404",job="milena"}'
        values: 7x30
    alert_rule_test:
      - {alertname: OfflinePartitions, eval_time: 0m}
      - alertname: OfflinePartitions
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: "milena"}
            exp_annotations:
              summary: "7 partitions of milena have no leader"
              description: "Nobody can read or write them."
              action: milena explain OfflinePartitions
  - interval: 1m
    input_series:
      - series: 'kafka_server_replicamanager_underminisrpartitioncount{instance="kafka-1:9404",job="milena"}'
        values: 3x30
    alert_rule_test:
      - {alertname: UnderMinIsrPartitionCount, eval_time: 0m}
      - alertname: UnderMinIsrPartitionCount
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "kafka-1:9404", job: "milena"}
            exp_annotations:
              summary: "3 partitions on kafka-1:9404 refuse records"
              description: "Fewer replicas are in sync than min.insync.replicas, so producers with acks=all are rejected."
              action: milena explain UnderMinIsrPartitionCount
  - interval: 1m
    input_series:
      - series: 'kafka_server_replicamanager_underreplicatedpartitions{instance="kafka-1:9404",job="milena"}'
        values: 3x30
    alert_rule_test:
      - {alertname: UnderReplicatedPartitions, eval_time: 4m}
      - alertname: UnderReplicatedPartitions
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "kafka-1:9404", job: "milena"}
            exp_annotations:
              summary: "3 partitions on kafka-1:9404 have replicas that are not in sync"
              description: "Clients are served. The loss of another node may stop them."
              action: milena explain UnderReplicatedPartitions
  - interval: 1m
    input_series:
      - series: 'kafka_log_logmanager_offlinelogdirectorycount{instance="kafka-1:9404",job="milena"}'
        values: 1x30
    alert_rule_test:
      - {alertname: OfflineLogDirectoryCount, eval_time: 0m}
      - alertname: OfflineLogDirectoryCount
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "kafka-1:9404", job: "milena"}
            exp_annotations:
              summary: "1 data directories of kafka-1:9404 cannot be used"
              description: "A disk has failed or is not mounted. Its partitions are offline on this node."
              action: milena explain OfflineLogDirectoryCount
  - interval: 1m
    input_series:
      - series: 'milena_log_directory_usable_bytes{instance="kafka-1:9404",job="milena",logDirectory="/data"}'
        values: 10x30
      - series: 'milena_log_directory_total_bytes{instance="kafka-1:9404",job="milena",logDirectory="/data"}'
        values: 100x30
    alert_rule_test:
      - {alertname: KafkaRunningOutOfSpace, eval_time: 4m}
      - alertname: KafkaRunningOutOfSpace
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "kafka-1:9404", job: "milena", logDirectory: "/data"}
            exp_annotations:
              summary: "/data on kafka-1:9404 has 10% free"
              description: "When the disk is full, the node refuses records."
              action: milena explain KafkaRunningOutOfSpace
  - interval: 1m
    input_series:
      - series: 'milena_waits{instance="kafka-1:9404",job="milena",code="partition.no-leader"}'
        values: 4x30
      - series: 'milena_waits{instance="kafka-1:9404",job="milena",code="group.loading"}'
        values: 4x30
    alert_rule_test:
      - {alertname: PartitionNeedsAttention, eval_time: 14m}
      - alertname: PartitionNeedsAttention
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "kafka-1:9404", job: "milena", code: "partition.no-leader"}
            exp_annotations:
              summary: "4 partitions on kafka-1:9404: partition.no-leader"
              description: "milena explain partition.no-leader shows the cause and what helps."
              action: milena explain PartitionNeedsAttention
  - interval: 1m
    input_series:
      - series: 'kafka_consumergroup_lag_seconds{instance="kafka-1:9404",job="milena",consumergroup="bills",topic="orders",partition="0"}'
        values: 3600x30
    alert_rule_test:
      - {alertname: ConsumerGroupLag, eval_time: 9m}
      - alertname: ConsumerGroupLag
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, consumergroup: "bills", job: "milena", topic: "orders"}
            exp_annotations:
              summary: "bills is 1h 0m 0s behind in orders"
              description: "The group does not process records as fast as they arrive, or not at all."
              action: milena explain ConsumerGroupLag
  - interval: 1m
    input_series:
      # The partition gets another leader, and then a letter.
      - series: 'milena_dead_letters_total{instance="kafka-1:9404",job="milena",topic="dlq.jobs",partition="0"}'
        values: 7x4
      - series: 'milena_dead_letters_total{instance="kafka-2:9404",job="milena",topic="dlq.jobs",partition="0"}'
        values: _x5 7x4 8x20
    alert_rule_test:
      - {alertname: DeadLetters, eval_time: 9m}
      - alertname: DeadLetters
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena", topic: "dlq.jobs"}
            exp_annotations:
              summary: "dlq.jobs has new dead letters"
              description: "A share group has given up records in the last 15 minutes."
              action: milena explain DeadLetters
      - {alertname: DeadLetters, eval_time: 26m}
  - interval: 1m
    input_series:
      - series: 'milena_waits{instance="kafka-1:9404",job="milena",code="group.dead-letters-not-written"}'
        values: 1x30
      - series: 'milena_waits{instance="kafka-1:9404",job="milena",code="group.window-is-full"}'
        values: 1x30
    alert_rule_test:
      - {alertname: ShareGroupNeedsAttention, eval_time: 14m}
      - alertname: ShareGroupNeedsAttention
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena", code: "group.dead-letters-not-written"}
            exp_annotations:
              summary: "Share groups of milena: group.dead-letters-not-written"
              description: "milena explain group.dead-letters-not-written shows the cause and what helps."
              action: milena explain ShareGroupNeedsAttention
  - interval: 1m
    input_series:
      - series: 'kafka_server_group_coordinator_metrics_group_count{instance="kafka-1:9404",job="milena",protocol="streams",state="NotReady"}'
        values: 1 stale _x3 1 stale _x3 1 stale
      - series: 'kafka_server_group_coordinator_metrics_group_count{instance="kafka-1:9404",job="milena",protocol="streams",state="Stable"}'
        values: 5x30
    alert_rule_test:
      - {alertname: StreamsGroupNotReady, eval_time: 9m}
      - alertname: StreamsGroupNotReady
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena"}
            exp_annotations:
              summary: "Streams groups of milena get no tasks"
              description: "Topics of their applications are missing, or have the wrong numbers of partitions."
              action: milena explain StreamsGroupNotReady
      - {alertname: StreamsGroupNotReady, eval_time: 17m}
  # The worker of `shop` ends after a minute. `moved` gets a longer retention at another worker.
  - interval: 1m
    input_series:
      - series: 'milena_bus_retention_seconds{instance="connect-1:8083",job="milena",consumergroup="connect-bus-shop",topic="shop"}'
        values: 3600 stale
      - series: 'kafka_consumergroup_lag_seconds{instance="kafka-1:9404",job="milena",consumergroup="connect-bus-shop",topic="shop",partition="0"}'
        values: 0+60x40
      - series: 'milena_bus_retention_seconds{instance="connect-1:8083",job="milena",consumergroup="connect-bus-moved",topic="moved"}'
        values: 3600 stale
      - series: 'milena_bus_retention_seconds{instance="connect-2:8083",job="milena",consumergroup="connect-bus-moved",topic="moved"}'
        values: _ 86400x40
      - series: 'kafka_consumergroup_lag_seconds{instance="kafka-1:9404",job="milena",consumergroup="connect-bus-moved",topic="moved",partition="0"}'
        values: 0+60x40
    alert_rule_test:
      - {alertname: BusNearsRetention, eval_time: 31m}
      - alertname: BusNearsRetention
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena", consumergroup: "connect-bus-shop", topic: "shop"}
            exp_annotations:
              summary: "Events in shop have waited for more than half of their retention"
              description: "Retention will delete them before they are routed or delivered."
              action: milena explain BusNearsRetention
  # Another worker finds the loss, 90 minutes after the end of the first.
  - interval: 1m
    input_series:
      - series: 'milena_bus_lost_events_total{instance="connect-1:8083",job="milena",bus="shop"}'
        values: 0x9 stale
      - series: 'milena_bus_lost_events_total{instance="connect-2:8083",job="milena",bus="shop"}'
        values: _x100 7x70
    alert_rule_test:
      - {alertname: BusLostEvents, eval_time: 5m}
      - alertname: BusLostEvents
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena", bus: "shop"}
            exp_annotations:
              summary: "The bus shop has lost events"
              description: "Retention has deleted them before they were routed or delivered."
              action: milena explain BusLostEvents
      - {alertname: BusLostEvents, eval_time: 161m}
  - interval: 1m
    input_series:
      - series: 'milena_bus_stopped{instance="connect-1:8083",job="milena",bus="shop",rule="orders",target="crm"}'
        values: 1x30
      - series: 'milena_bus_dead_letters{instance="connect-1:8083",job="milena",bus="shop",rule="orders",target="crm"}'
        values: 0 2 0
    alert_rule_test:
      - {alertname: BusTargetStopped, eval_time: 9m}
      - alertname: BusTargetStopped
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena", bus: "shop", rule: "orders", target: "crm"}
            exp_annotations:
              summary: "Events do not pass the rule orders of the bus shop"
              description: "A webhook is down or paused, or the author of the rule has lost a permission."
              action: milena explain BusTargetStopped
      - {alertname: BusDeadLetters, eval_time: 0m}
      - alertname: BusDeadLetters
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: "milena", bus: "shop", rule: "orders"}
            exp_annotations:
              summary: "The bus shop has dead letters"
              description: "They expire after 14 days, unless they are sent back."
              action: milena explain BusDeadLetters
      - {alertname: BusDeadLetters, eval_time: 2m}
  - name: a short outage of the store and the restart of a replica are no alerts, and long ones are
    interval: 1m
    input_series:
      - series: 'milena_diskless_store_away{job="milena", instance="a"}'
        values: 0 1 0x60 1x10
      - series: 'milena_diskless_collection_stopped{job="milena", instance="a"}'
        values: 1x75
    promql_expr_test:
      - expr: 'count(ALERTS{alertname=~"Diskless.*", alertstate="firing"})'
        eval_time: 1m
        exp_samples: []
      - expr: 'count(ALERTS{alertname=~"Diskless.*", alertstate="firing"})'
        eval_time: 70m
        exp_samples:
          - labels: "{}"
            value: 2
  - name: one slow round of the backup and a short fault are no alerts, and lasting ones are
    interval: 1m
    input_series:
      - series: 'milena_backup_unsaved_age_seconds{job="milena", instance="a"}'
        values: 20 70 20 20 60+60x5
      - series: 'milena_backup_faults{job="milena", instance="a"}'
        values: 0 1 0 0 1x5
    alert_rule_test:
      - {alertname: BackupBehind, eval_time: 1m}
      - {alertname: BackupFault, eval_time: 1m}
      - alertname: BackupBehind
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: milena, instance: a}
            exp_annotations:
              summary: "The backup of a is 5m 0s behind"
              description: "A restore would lack the records of that time."
              action: milena explain BackupBehind
      - alertname: BackupFault
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, job: milena, instance: a}
            exp_annotations:
              summary: "A fault stops the backup on a"
              description: "The cluster does not own its objects in the store, or a lost log waits. Producers are refused."
              action: milena explain BackupFault
  - name: a short problem of a link is no alert, and a lasting lag, a failed mirror and late writes are
    interval: 1m
    input_series:
      - series: 'milena_link_lag_seconds{job="milena", instance="a", link="old"}'
        values: 0 700+60x9
      - series: 'milena_link_problems{job="milena", instance="a", link="old"}'
        values: 0 1 0x8
      - series: 'milena_link_mirrors{job="milena", instance="a", link="old", state="FAILED"}'
        values: 0x3 1x6
      - series: 'milena_link_late_records{job="milena", instance="a", link="old"}'
        values: 0x3 5x6
    alert_rule_test:
      - {alertname: LinkBehind, eval_time: 3m}
      - alertname: LinkBehind
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: milena, link: old}
            exp_annotations:
              summary: "The link old is more than ten minutes behind"
              description: "A failover would lose the records of that time."
              action: milena explain LinkBehind
      - {alertname: LinkProblem, eval_time: 3m}
      - alertname: LinkProblem
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: milena, link: old}
            exp_annotations:
              summary: "The link old does not copy everything"
              description: "A mirror has failed, or topics, ACLs or offsets are not copied."
              action: milena explain LinkProblem
      - {alertname: LinkLateWrites, eval_time: 3m}
      - alertname: LinkLateWrites
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: milena, link: old}
            exp_annotations:
              summary: "The source of the link old has records that are not copied"
              description: "They lie beyond the stop point of a promoted topic."
              action: milena explain LinkLateWrites
  - name: a service that one broker hears is up, and each lasting fault of a service is an alert
    interval: 1m
    input_series:
      - series: 'milena_service_up{job="milena", instance="a", kind="connect", url="http://w:8083"}'
        values: 0x9
      - series: 'milena_service_up{job="milena", instance="b", kind="connect", url="http://w:8083"}'
        values: 1x3 0x5
      - series: 'milena_registry_topic_fault{job="milena", instance="r"}'
        values: 0x9
      - series: 'milena_registry_conflicts{job="milena", instance="r"}'
        values: 0x9
      - series: 'milena_registry_has_leader{job="milena", instance="r"}'
        values: 1 0 1 1 0x5
      - series: 'kafka_connect_connector_task_status{job="milena", instance="w", connector="lake", task="0", status="failed"}'
        values: 0x3 1x5
      # 30 days and 5 minutes.
      - series: 'milena_listener_certificate_expiry_timestamp_seconds{job="milena", instance="a", listener="CLIENT"}'
        values: 2592300x9
      - series: 'milena_service_certificate_expiry_timestamp_seconds{job="milena", instance="a", url="https://w:8083"}'
        values: 2592300x9
    promql_expr_test:
      - expr: 'count(ALERTS{alertstate="firing"})'
        eval_time: 3m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="ServiceDown"}', value: 1}
          - {labels: '{alertname="RegistryFault"}', value: 1}
          - {labels: '{alertname="ConnectorFailed"}', value: 1}
          - {labels: '{alertname="CertificateExpires"}', value: 2}
  - name: the storage of a team is the sum of all brokers
    interval: 1m
    input_series:
      - series: 'milena_team_stored_bytes{job="milena", instance="a", team="risk"}'
        values: 40x9
      - series: 'milena_team_stored_bytes{job="milena", instance="b", team="risk"}'
        values: 39x4 40x4
      - series: 'milena_team_storage_limit_bytes{job="milena", instance="a", team="risk"}'
        values: 100x9
      - series: 'milena_team_storage_limit_bytes{job="milena", instance="b", team="risk"}'
        values: 100x9
    promql_expr_test:
      - expr: 'count(ALERTS{alertstate="firing"})'
        eval_time: 3m
        exp_samples: []
      - expr: 'count by (alertname, team) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="TeamNearsStorageLimit", team="risk"}', value: 1}
