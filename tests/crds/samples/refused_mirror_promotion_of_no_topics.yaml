# says: set names or pattern
apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata: {name: old}
spec:
  clusterRef: {name: orders}
  source: {bootstrapServers: "old:9092"}
  topics: {pattern: ".*"}
  promotion: {id: 1, topics: {}}
