# says: subject cannot change
apiVersion: millrace.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  clusterRef: {name: orders}
  schema: '"string"'
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  clusterRef: {name: orders}
  subject: b
  schema: '"string"'
