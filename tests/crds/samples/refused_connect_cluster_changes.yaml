# says: clusterRef.name cannot change
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: etl}
spec:
  clusterRef: {name: orders}
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: etl}
spec:
  clusterRef: {name: other}
