# A sink in the cluster of cluster.yaml, whose tasks and workers scale with its lag. It needs the chart value
# metrics.external.enabled. See docs/guides/connectors.md, "Scale".
apiVersion: millrace.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: clicks
spec:
  clusterRef: {name: orders}
  partitions: 4
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata:
  name: export
spec:
  clusterRef: {name: orders}
  plugins:
  # The file sink stands in for yours. Its image needs only libs/connect-file-*.jar of Apache Kafka. It can read and write
  # the workers' files, so do not use it in production.
  - {name: file, image: "registry.example.com/connect-file:4.3.1"}
  config:
    offset.flush.interval.ms: 10000  # The lag falls only when the tasks commit their offsets.
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: archive
spec:
  connectRef: {name: export}
  class: org.apache.kafka.connect.file.FileStreamSinkConnector
  config:
    topics: clicks
    file: /dev/null
    value.converter: org.apache.kafka.connect.storage.StringConverter
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: archive-tasks
spec:
  scaleTargetRef: {apiVersion: millrace.dev/v1alpha1, kind: KafkaConnector, name: archive}
  maxReplicas: 4  # More tasks than partitions would be idle.
  metrics:
  - type: External
    external:
      metric:
        name: millrace_group_lag_records
        selector:
          matchLabels: {cluster: orders, group: connect-archive}  # the connector's status.consumerGroup
      target: {type: AverageValue, averageValue: "1000"}
  behavior:  # Each change restarts the tasks.
    scaleUp:
      policies: [{type: Pods, value: 3, periodSeconds: 60}]
    scaleDown:
      policies: [{type: Pods, value: 1, periodSeconds: 300}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: export-workers
spec:
  scaleTargetRef: {apiVersion: millrace.dev/v1alpha1, kind: KafkaConnect, name: export}
  maxReplicas: 2
  metrics:
  - type: External
    external:
      metric:
        name: millrace_group_lag_records
        selector:
          matchLabels: {cluster: orders, group: connect-archive}
      target: {type: AverageValue, averageValue: "2000"}
