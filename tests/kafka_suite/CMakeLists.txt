# The cluster tests of Apache Kafka's own test jars.
python_test(kafka_suite 2700 long-kafka-suite)
