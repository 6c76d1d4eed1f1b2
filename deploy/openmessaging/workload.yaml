# A workload for the OpenMessaging Benchmark. See docs/operate/openmessaging.md.
name: 1 KiB records in 48 partitions
topics: 1
partitionsPerTopic: 48
producersPerTopic: 4
subscriptionsPerTopic: 1
consumerPerSubscription: 4

messageSize: 1024
payloadFile: payload/payload-1Kb.data
producerRate: 50000  # records per second from all producers; with 0, the benchmark searches for the highest rate
consumerBacklogSizeGB: 0

warmupDurationMinutes: 1
testDurationMinutes: 5
