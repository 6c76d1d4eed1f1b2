# Copies all topics and group offsets of Strimzi's cluster `old` into the cluster of cluster.yaml. Both Secrets are as
# Strimzi creates them: that of the KafkaUser `mover`, and that with the cluster's certificate authority. Copy them here
# if Strimzi's cluster is in another namespace.
#
# To switch over, stop the producers and add `promotion: {id: 1}` to the spec.
apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata:
  name: old
spec:
  clusterRef: {name: orders}
  source:
    bootstrapServers: old-kafka-bootstrap:9093
    secretRef: {name: mover}
    caSecretRef: {name: old-cluster-ca-cert}
  topics: {pattern: ".*"}
  groups: {pattern: ".*"}
  bytesPerSecond: 52428800  # 50 MiB/s
