# Alerts for the Prometheus Operator. Install them with `kubectl apply -f`, or with the chart's value metrics.rules.enabled.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: millrace}
spec:
  groups:
  - name: millrace-brokers
    rules:
    - alert: MillracePartitionsWithoutLeader
      expr: max by (namespace, millrace_dev_cluster) (millrace_control_leaderless_partitions) > 0
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: '{{ $value }} partitions of cluster {{ $labels.namespace }}/{{ $labels.millrace_dev_cluster }} have no leader, so clients cannot read or write them'
        description: 'Run `millrace why`, or read status.rollout.blockedBy of the KafkaCluster, to see which brokers the partitions need.'
    - alert: MillraceWritesRefused
      expr: sum by (namespace, millrace_dev_cluster) (millrace_replication_under_min_isr_partitions) > 0
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: '{{ $value }} partitions of cluster {{ $labels.namespace }}/{{ $labels.millrace_dev_cluster }} reject writes with acks=all'
        description: These partitions have fewer in-sync replicas than min.insync.replicas.
    - alert: MillraceNoController
      expr: sum by (namespace, millrace_dev_cluster) (millrace_control_is_controller) == 0
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: 'Cluster {{ $labels.namespace }}/{{ $labels.millrace_dev_cluster }} has no controller'
        description: The metadata quorum has no majority. Partitions with a live leader still serve clients, but no leader, topic or configuration can change.
    - alert: MillraceReplicasMissing
      expr: sum by (namespace, millrace_dev_cluster) (millrace_replication_under_replicated_partitions) > 0
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: '{{ $value }} partitions of cluster {{ $labels.namespace }}/{{ $labels.millrace_dev_cluster }} have been under-replicated for 15 minutes'
    - alert: MillraceDiskFull
      expr: millrace_storage_reserve_missing_bytes > 0
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: 'The disk of broker {{ $labels.namespace }}/{{ $labels.pod }} is full, so it accepts no records'
        description: Raise spec.storage.size, or lower the topics' retention. The broker accepts records again as soon as it has free space.
    - alert: MillraceDiskFillsUp
      expr: millrace_disk_free_bytes < 0.2 * millrace_disk_used_bytes and predict_linear(millrace_disk_free_bytes[6h], 86400) < 0
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: 'The disk of broker {{ $labels.namespace }}/{{ $labels.pod }} will be full within a day'
        description: Raise spec.storage.size, lower the topics' retention, or let spec.autoscaling add brokers.
    - alert: MillraceDamagedRecords
      expr: millrace_damaged_partitions > 0
      for: 15m
      labels: {severity: critical}
      annotations:
        summary: '{{ $value }} partitions on broker {{ $labels.namespace }}/{{ $labels.pod }} have damaged records, and no other replica has an intact copy'
    - alert: MillraceBrokerCutOff
      expr: millrace_control_isolated > 0
      for: 1m
      labels: {severity: warning}
      annotations:
        summary: 'Broker {{ $labels.namespace }}/{{ $labels.pod }} cannot reach a controller'
    - alert: MillraceCertificateExpires
      expr: millrace_security_certificate_expiry_timestamp_seconds - time() < 7 * 86400
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: 'The certificate of listener {{ $labels.listener }} on broker {{ $labels.namespace }}/{{ $labels.pod }} expires within a week'
    - alert: MillraceKeysUnusable
      expr: millrace_security_unusable_sources > 0
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: 'Broker {{ $labels.namespace }}/{{ $labels.pod }} cannot use a changed file or the signing keys of tokens, and keeps the previous ones; it logs the reason'
  - name: millrace-operator
    rules:
    - alert: MillraceUserCertificateExpires
      expr: millrace_operator_user_certificate_expiry_timestamp_seconds - time() < 7 * 86400
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: 'The certificate of KafkaUser {{ $labels.user_namespace }}/{{ $labels.user }} expires within a week'
    - alert: MillraceOperatorFails
      expr: sum by (kind) (rate(millrace_operator_reconciliations_total{outcome="failed"}[10m])) > 0
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: 'Reconciliation of {{ $labels.kind }}s has been failing for 30 minutes; the operator logs the reason'
    - alert: MillraceOperatorHangs
      expr: millrace_operator_oldest_pass_seconds > 120
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: 'A reconciliation by operator {{ $labels.namespace }}/{{ $labels.pod }} hangs, so the object that it reconciles stays unchanged'
