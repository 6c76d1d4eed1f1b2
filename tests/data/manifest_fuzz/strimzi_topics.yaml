apiVersion: v1
kind: List
items:
- apiVersion: kafka.strimzi.io/v1beta2
  kind: KafkaTopic
  metadata:
    name: invoices
    uid: 5d3c
    labels: {strimzi.io/cluster: orders, app.kubernetes.io/instance: shop}
    annotations:
      quoted: "0123 \u00e4\t"
      lines: |
        one
        two
  spec: {topicName: Invoices.All, partitions: 6, replicas: 3, config: {retention.ms: 604800000, cleanup.policy: compact}}
