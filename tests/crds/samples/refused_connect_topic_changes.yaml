# says: offsetStorageTopic cannot change
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: etl}
spec:
  clusterRef: {name: orders}
  offsetStorageTopic: a
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: etl}
spec:
  clusterRef: {name: orders}
  offsetStorageTopic: b
