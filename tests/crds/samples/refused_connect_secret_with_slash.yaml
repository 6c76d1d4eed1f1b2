# says: spec.secrets[0].name
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: etl}
spec:
  clusterRef: {name: orders}
  secrets: [{name: other/db}]
