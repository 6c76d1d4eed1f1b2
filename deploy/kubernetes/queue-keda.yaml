# Scales the workers of queue.yaml with KEDA, in place of the HorizontalPodAutoscaler in that file.
# It needs a Prometheus that scrapes the brokers; set its address below.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: workers
spec:
  scaleTargetRef: {name: workers}
  minReplicaCount: 1  # a group has no backlog until its first member has joined
  maxReplicaCount: 4
  triggers:
  - type: prometheus
    metricType: AverageValue
    metadata:
      serverAddress: http://prometheus-operated.monitoring.svc:9090
      # Two brokers may report a group while its coordinator changes, so the inner max removes duplicates.
      query: sum(max by (topic, partition) (millrace_group_lag_records{namespace="default",millrace_dev_cluster="orders",group="workers"}))
      threshold: "100"
      # Otherwise KEDA takes an unknown backlog for 0, and removes workers.
      ignoreNullValues: "false"
