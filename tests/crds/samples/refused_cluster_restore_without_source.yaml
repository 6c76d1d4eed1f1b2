# says: set either cluster or backupId
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  objectStorage: {bucket: kafka, region: eu-west-1, credentials: {type: pod-identity}}
  restoreFrom: {time: "2026-12-24T07:00:00Z"}
