# says: clusterRef.name cannot change
apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata: {name: old}
spec:
  clusterRef: {name: orders}
  source: {bootstrapServers: "old:9092"}
  topics: {pattern: ".*"}
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata: {name: old}
spec:
  clusterRef: {name: other}
  source: {bootstrapServers: "old:9092"}
  topics: {pattern: ".*"}
