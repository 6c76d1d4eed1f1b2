# The brokers of deploy/local, one worker of Kafka Connect, and two connectors that copy a file through a topic:
#
#   millrace local up -f deploy/local/connect --kafka-home DIR
#   echo hello >> /tmp/millrace-in.txt
#   tail -F /tmp/millrace-out.txt
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: local}
spec:
  replicas: 3
  storage: {type: persistent-claim, size: 10Gi}
  schemaRegistry: {}
  listeners:
  - {name: plain, port: 9092, type: internal}
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaTopic
metadata: {name: lines}
spec:
  clusterRef: {name: local}
  partitions: 1
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: etl}
spec:
  clusterRef: {name: local}
  config:
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.storage.StringConverter
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnector
metadata: {name: from-file}
spec:
  connectRef: {name: etl}
  class: org.apache.kafka.connect.file.FileStreamSourceConnector
  config: {file: /tmp/millrace-in.txt, topic: lines}
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnector
metadata: {name: to-file}
spec:
  connectRef: {name: etl}
  class: org.apache.kafka.connect.file.FileStreamSinkConnector
  config: {file: /tmp/millrace-out.txt, topics: lines}
