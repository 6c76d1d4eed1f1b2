apiVersion: millrace.dev/v1alpha1
kind: KafkaConnector
metadata: {name: shop}
spec:
  connectRef: {name: etl}
  class: FileStreamSink
  name: Shop orders
  version: "[4.2,5)"
  tasksMax: 4
  state: paused
  config: {file: "${dir:/mnt/secrets/shop-db:file}", errors.retry.timeout: 1000000012, errors.log.enable: true}
  autoRestart: {enabled: true, maxRestarts: 5}
  deletionPolicy: DeleteWithOffsets
