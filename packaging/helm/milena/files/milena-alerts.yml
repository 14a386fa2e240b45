# Alerts for Milena. Name this file under rule_files in prometheus.yml.
#
# The name of the scrape job has to begin with "milena". Each cluster needs its own job, such as "milena-production".
# milena explain NAME shows what to do about an alert. The names are Strimzi's where it has the same alert.
groups:
  - name: milena
    rules:
      - alert: ScrapeProblem
        expr: 'up{job=~"milena.*"} == 0'
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "The node is down, hangs, or cannot be reached from Prometheus."
          action: milena explain ScrapeProblem
      - alert: NodeRestarts
        expr: 'changes(process_start_time_seconds{job=~"milena.*"}[15m]) > 2'
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} starts again and again"
          description: "It has started {{ $value }} times in 15 minutes. The end of its log has the error."
          action: milena explain NodeRestarts
      - alert: AbnormalControllerState
        expr: |-
          (
            sum by (job) (kafka_controller_kafkacontroller_activecontrollercount{job=~"milena.*"})
            or sum by (job) (up{job=~"milena.*"} * 0)
          ) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} active controllers"
          description: "Clients are served, but no partition gets a new leader, and no topic can be created."
          action: milena explain AbnormalControllerState
      - alert: FencedBrokers
        expr: 'max by (job) (kafka_controller_kafkacontroller_fencedbrokercount{job=~"milena.*"}) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} brokers of {{ $labels.job }} are out of service"
          description: "The controller does not hear from them, or they are still opening their logs. Other replicas lead their partitions."
          action: milena explain FencedBrokers
      - alert: OfflinePartitions
        expr: 'max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount{job=~"milena.*"}) > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          description: "Nobody can read or write them."
          action: milena explain OfflinePartitions
      - alert: UnderMinIsrPartitionCount
        expr: 'kafka_server_replicamanager_underminisrpartitioncount{job=~"milena.*"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }} refuse records"
          description: "Fewer replicas are in sync than min.insync.replicas, so producers with acks=all are rejected."
          action: milena explain UnderMinIsrPartitionCount
      - alert: UnderReplicatedPartitions
        expr: 'kafka_server_replicamanager_underreplicatedpartitions{job=~"milena.*"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }} have replicas that are not in sync"
          description: "Clients are served. The loss of another node may stop them."
          action: milena explain UnderReplicatedPartitions
      - alert: OfflineLogDirectoryCount
        expr: 'kafka_log_logmanager_offlinelogdirectorycount{job=~"milena.*"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} data directories of {{ $labels.instance }} cannot be used"
          description: "A disk has failed or is not mounted. Its partitions are offline on this node."
          action: milena explain OfflineLogDirectoryCount
      - alert: KafkaRunningOutOfSpace
        expr: 'milena_log_directory_usable_bytes{job=~"milena.*"} / milena_log_directory_total_bytes{job=~"milena.*"} < 0.15'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free"
          description: "When the disk is full, the node refuses records."
          action: milena explain KafkaRunningOutOfSpace
      - alert: PartitionNeedsAttention
        expr: 'sum by (job, instance, code) (milena_waits{job=~"milena.*", code=~"partition\\..*"}) > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }}: {{ $labels.code }}"
          description: "milena explain {{ $labels.code }} shows the cause and what helps."
          action: milena explain PartitionNeedsAttention
      - alert: DisklessStoreAway
        expr: 'milena_diskless_store_away{job=~"milena.*"} > 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Remote storage takes no objects from {{ $labels.instance }}"
          description: "The batches of diskless topics are replicated whole, or refused."
          action: milena explain DisklessStoreAway
      - alert: DisklessObjectsPileUp
        expr: 'max by (job) (milena_diskless_collection_stopped{job=~"milena.*"}) > 0'
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "No shared object of {{ $labels.job }} is deleted"
          description: "The bucket keeps a second copy of all that producers write to diskless topics."
          action: milena explain DisklessObjectsPileUp
      - alert: BackupBehind
        expr: 'milena_backup_unsaved_age_seconds{job=~"milena.*"} > 60'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
          description: "A restore would lack the records of that time."
          action: milena explain BackupBehind
      - alert: BackupFault
        expr: 'milena_backup_faults{job=~"milena.*"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A fault stops the backup on {{ $labels.instance }}"
          description: "The cluster does not own its objects in the store, or a lost log waits. Producers are refused."
          action: milena explain BackupFault
      - alert: LinkBehind
        expr: 'max by (job, link) (milena_link_lag_seconds{job=~"milena.*"}) > 600'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The link {{ $labels.link }} is more than ten minutes behind"
          description: "A failover would lose the records of that time."
          action: milena explain LinkBehind
      - alert: LinkProblem
        expr: 'max by (job, link) (milena_link_problems{job=~"milena.*"} + ignoring (state) milena_link_mirrors{job=~"milena.*", state="FAILED"}) > 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The link {{ $labels.link }} does not copy everything"
          description: "A mirror has failed, or topics, ACLs or offsets are not copied."
          action: milena explain LinkProblem
      - alert: LinkLateWrites
        expr: 'max by (job, link) (milena_link_late_records{job=~"milena.*"}) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The source of the link {{ $labels.link }} has records that are not copied"
          description: "They lie beyond the stop point of a promoted topic."
          action: milena explain LinkLateWrites
      - alert: TeamNearsStorageLimit
        expr: |-
          sum by (job, team) (milena_team_stored_bytes{job=~"milena.*"})
          >= 0.8 * max by (job, team) (milena_team_storage_limit_bytes{job=~"milena.*"})
        labels:
          severity: warning
        annotations:
          summary: "The team {{ $labels.team }} has used 80 % of its storage limit"
          description: "At the limit, its writes are rejected."
          action: milena explain TeamNearsStorageLimit
      - alert: ConsumerGroupLag
        expr: 'max by (job, consumergroup, topic) (kafka_consumergroup_lag_seconds{job=~"milena.*"}) > 600'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.consumergroup }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}"
          description: "The group does not process records as fast as they arrive, or not at all."
          action: milena explain ConsumerGroupLag
      - alert: DeadLetters
        expr: 'sum by (job, topic) (increase(milena_dead_letters_total{job=~"milena.*"}[15m])) > 0'
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.topic }} has new dead letters"
          description: "A share group has given up records in the last 15 minutes."
          action: milena explain DeadLetters
      - alert: ShareGroupNeedsAttention
        expr: 'sum by (job, code) (milena_waits{job=~"milena.*", code=~"group\\.(dead-letters|share-state)-.*"}) > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Share groups of {{ $labels.job }}: {{ $labels.code }}"
          description: "milena explain {{ $labels.code }} shows the cause and what helps."
          action: milena explain ShareGroupNeedsAttention
      - alert: StreamsGroupNotReady
        # Kafka Streams ends without its source topics, so the group is Empty between the restarts of the application.
        expr: |-
          max by (job) (
            max_over_time(kafka_server_group_coordinator_metrics_group_count{job=~"milena.*", protocol="streams", state="NotReady"}[6m])
          ) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Streams groups of {{ $labels.job }} get no tasks"
          description: "Topics of their applications are missing, or have the wrong numbers of partitions."
          action: milena explain StreamsGroupNotReady
      - alert: ServiceDown
        expr: 'max by (job, kind, url) (milena_service_up{job=~"milena.*"}) == 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The service {{ $labels.kind }} at {{ $labels.url }} is down"
          description: "It has stopped announcing itself to the brokers."
          action: milena explain ServiceDown
      - alert: CertificateExpires
        expr: |-
          min by (job, instance, listener) (milena_listener_certificate_expiry_timestamp_seconds{job=~"milena.*"}) - time() < 30 * 86400
          or min by (job, url) (milena_service_certificate_expiry_timestamp_seconds{job=~"milena.*"}) - time() < 30 * 86400
        labels:
          severity: warning
        annotations:
          summary: "A certificate of {{ or $labels.url $labels.instance }} has less than 30 days left"
          description: "After its end, new connections fail."
          action: milena explain CertificateExpires
      # The next alerts need the registries and the workers of milena-connect in the scrape job of their cluster.
      - alert: RegistryFault
        expr: |-
          max by (job, instance) (
            milena_registry_topic_fault{job=~"milena.*"} + milena_registry_conflicts{job=~"milena.*"}
            + (1 - milena_registry_has_leader{job=~"milena.*"})
          ) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The schema registry {{ $labels.instance }} needs attention"
          description: "It has no leader, its topic is damaged, or it skips versions of another registry."
          action: milena explain RegistryFault
      - alert: ConnectorFailed
        expr: |-
          max by (job, connector) (
            kafka_connect_connector_status{job=~"milena.*", status="failed"}
            or kafka_connect_connector_task_status{job=~"milena.*", status="failed"}
          ) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The connector {{ $labels.connector }} has failed"
          description: "It moves no records, or not all of them, until it is restarted."
          action: milena explain ConnectorFailed
      - alert: BusNearsRetention
        # Only a running router reports the retention. The lag ends when the offsets expire, by default after a week.
        expr: |-
          max by (job, consumergroup, topic) (kafka_consumergroup_lag_seconds{job=~"milena.*"})
          > 0.5 * (
            min by (job, consumergroup, topic) (milena_bus_retention_seconds{job=~"milena.*"})
            or min by (job, consumergroup, topic) (last_over_time(milena_bus_retention_seconds{job=~"milena.*"}[7d]))
          )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Events in {{ $labels.topic }} have waited for more than half of their retention"
          description: "Retention will delete them before they are routed or delivered."
          action: milena explain BusNearsRetention
      - alert: BusLostEvents
        # The count is kept in Kafka, and often rises while no worker reports it, so increase() would miss it.
        expr: |-
          max by (job, bus, rule, target) (milena_bus_lost_events_total{job=~"milena.*"}) > 0
          unless (
            max by (job, bus, rule, target) (milena_bus_lost_events_total{job=~"milena.*"})
            == max by (job, bus, rule, target) (last_over_time(milena_bus_lost_events_total{job=~"milena.*"}[1d] offset 1h))
          )
        labels:
          severity: warning
        annotations:
          summary: "The bus {{ $labels.bus }} has lost events"
          description: "Retention has deleted them before they were routed or delivered."
          action: milena explain BusLostEvents
      - alert: BusTargetStopped
        expr: 'max by (job, bus, rule, target) (milena_bus_stopped{job=~"milena.*"}) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Events do not pass the rule {{ $labels.rule }} of the bus {{ $labels.bus }}"
          description: "A webhook is down or paused, or the author of the rule has lost a permission."
          action: milena explain BusTargetStopped
      - alert: BusDeadLetters
        expr: 'sum by (job, bus, rule) (milena_bus_dead_letters{job=~"milena.*"}) > 0'
        labels:
          severity: warning
        annotations:
          summary: "The bus {{ $labels.bus }} has dead letters"
          description: "They expire after 14 days, unless they are sent back."
          action: milena explain BusDeadLetters
      - alert: JmsQueueFull
        expr: 'max by (job, destination) (milena_amqp_queue_full{job=~"milena.*"}) > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The queue {{ $labels.destination }} is full"
          description: "Its producers wait."
          action: milena explain JmsQueueFull
      - alert: JmsLostMessages
        # A server often finds the loss before its first scrape, so increase() would miss it.
        expr: |-
          max by (job, subscription) (milena_amqp_lost_total{job=~"milena.*"}) > 0
          unless (
            max by (job, subscription) (milena_amqp_lost_total{job=~"milena.*"})
            == max by (job, subscription) (milena_amqp_lost_total{job=~"milena.*"} offset 1h)
          )
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.subscription }} has lost messages"
          description: "They were deleted from their topic before anybody received them."
          action: milena explain JmsLostMessages
      - alert: JmsDeadLetters
        expr: 'max by (job, destination) (milena_amqp_backlog{job=~"milena.*", destination=~"dlq[.].*"}) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The queue {{ $labels.destination }} has dead letters"
          description: "They stay until somebody receives or purges them."
          action: milena explain JmsDeadLetters
