# says: spec.name
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnector
metadata: {name: shop}
spec:
  connectRef: {name: etl}
  name: team/orders
  class: FileStreamSink
