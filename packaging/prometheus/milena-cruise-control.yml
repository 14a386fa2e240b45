# Recording rules that give Milena's metrics the names that Cruise Control's PrometheusMetricSampler asks for.
# Name this file under rule_files in prometheus.yml. The name of the scrape job has to begin with "milena".
groups:
  - name: milena-cruise-control
    rules:
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: 'rate(kafka_server_brokertopicmetrics_bytesin_total{job=~"milena.*"}[1m])'
        labels: {name: BytesInPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: 'rate(kafka_server_brokertopicmetrics_bytesout_total{job=~"milena.*"}[1m])'
        labels: {name: BytesOutPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: 'rate(kafka_server_brokertopicmetrics_messagesin_total{job=~"milena.*"}[1m])'
        labels: {name: MessagesInPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: 'rate(kafka_server_brokertopicmetrics_totalproducerequests_total{job=~"milena.*"}[1m])'
        labels: {name: TotalProduceRequestsPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: 'rate(kafka_server_brokertopicmetrics_totalfetchrequests_total{job=~"milena.*"}[1m])'
        labels: {name: TotalFetchRequestsPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: 'rate(kafka_server_brokertopicmetrics_replicationbytesin_total{job=~"milena.*"}[1m])'
        labels: {name: ReplicationBytesInPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: 'rate(kafka_server_brokertopicmetrics_replicationbytesout_total{job=~"milena.*"}[1m])'
        labels: {name: ReplicationBytesOutPerSec}
      - record: kafka_network_RequestMetrics_OneMinuteRate
        expr: 'rate(kafka_network_requestmetrics_requests_total{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower"}[1m])'
        labels: {name: RequestsPerSec}
      - record: kafka_network_RequestMetrics_50thPercentile
        expr: 'max without (quantile) (kafka_network_requestmetrics_requestqueuetimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.50"} >= 0)'
        labels: {name: RequestQueueTimeMs}
      - record: kafka_network_RequestMetrics_999thPercentile
        expr: 'max without (quantile) (kafka_network_requestmetrics_requestqueuetimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.999"} >= 0)'
        labels: {name: RequestQueueTimeMs}
      # There is no maximum: the highest quantile takes its place.
      - record: kafka_network_RequestMetrics_Max
        expr: 'max without (quantile) (kafka_network_requestmetrics_requestqueuetimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.999"} >= 0)'
        labels: {name: RequestQueueTimeMs}
      - record: kafka_network_RequestMetrics_Mean
        expr: 'sum without (stage) (1000 * rate(milena_request_duration_seconds_sum{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", stage="queue"}[1m]) / (rate(milena_request_duration_seconds_count{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", stage="queue"}[1m]) > 0))'
        labels: {name: RequestQueueTimeMs}
      - record: kafka_network_RequestMetrics_50thPercentile
        expr: 'max without (quantile) (kafka_network_requestmetrics_localtimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.50"} >= 0)'
        labels: {name: LocalTimeMs}
      - record: kafka_network_RequestMetrics_999thPercentile
        expr: 'max without (quantile) (kafka_network_requestmetrics_localtimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.999"} >= 0)'
        labels: {name: LocalTimeMs}
      - record: kafka_network_RequestMetrics_Max
        expr: 'max without (quantile) (kafka_network_requestmetrics_localtimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.999"} >= 0)'
        labels: {name: LocalTimeMs}
      - record: kafka_network_RequestMetrics_Mean
        expr: 'sum without (stage) (1000 * rate(milena_request_duration_seconds_sum{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", stage="local"}[1m]) / (rate(milena_request_duration_seconds_count{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", stage="local"}[1m]) > 0))'
        labels: {name: LocalTimeMs}
      - record: kafka_network_RequestMetrics_50thPercentile
        expr: 'max without (quantile) (kafka_network_requestmetrics_totaltimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.50"} >= 0)'
        labels: {name: TotalTimeMs}
      - record: kafka_network_RequestMetrics_999thPercentile
        expr: 'max without (quantile) (kafka_network_requestmetrics_totaltimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.999"} >= 0)'
        labels: {name: TotalTimeMs}
      - record: kafka_network_RequestMetrics_Max
        expr: 'max without (quantile) (kafka_network_requestmetrics_totaltimems{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", quantile="0.999"} >= 0)'
        labels: {name: TotalTimeMs}
      - record: kafka_network_RequestMetrics_Mean
        expr: 'sum without (stage) (1000 * rate(milena_request_duration_seconds_sum{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", stage="total"}[1m]) / (rate(milena_request_duration_seconds_count{job=~"milena.*", request=~"Produce|FetchConsumer|FetchFollower", stage="total"}[1m]) > 0))'
        labels: {name: TotalTimeMs}
      # Requests and responses wait in no common queue.
      - record: kafka_network_RequestChannel_Value
        expr: '0 * up{job=~"milena.*"}'
        labels: {name: RequestQueueSize}
      - record: kafka_network_RequestChannel_Value
        expr: '0 * up{job=~"milena.*"}'
        labels: {name: ResponseQueueSize}
      - record: kafka_server_KafkaRequestHandlerPool_OneMinuteRate
        expr: 'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job=~"milena.*"}'
        labels: {name: RequestHandlerAvgIdlePercent}
      - record: kafka_log_Log_Value
        expr: 'kafka_log_log_size{job=~"milena.*"}'
        labels: {name: Size}
