# A driver file for the OpenMessaging Benchmark. It also works with Apache Kafka. See docs/operate/openmessaging.md.
name: Millrace
driverClass: io.openmessaging.benchmark.driver.kafka.KafkaBenchmarkDriver
replicationFactor: 3

# Replace the address with those of your brokers.
commonConfig: |
  bootstrap.servers=localhost:9092

topicConfig: |
  min.insync.replicas=2

producerConfig: |
  enable.idempotence=true
  acks=all
  linger.ms=1
  batch.size=131072

# Without automatic commits, the benchmark would commit after each poll.
consumerConfig: |
  auto.offset.reset=earliest
  enable.auto.commit=true
