# says: restoreFrom needs objectStorage
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  restoreFrom: {cluster: orders}
