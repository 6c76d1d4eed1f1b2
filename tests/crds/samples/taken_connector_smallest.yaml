apiVersion: millrace.dev/v1alpha1
kind: KafkaConnector
metadata: {name: shop}
spec:
  connectRef: {name: etl}
  class: FileStreamSink
