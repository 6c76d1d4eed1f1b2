# says: spec.subject
apiVersion: millrace.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  clusterRef: {name: orders}
  subject: ":.shop:"
  schema: '"string"'
