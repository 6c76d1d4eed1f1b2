# Three brokers that keep the replicas of each partition in different zones. A consumer that sets client.rack to its zone reads from the replica there.
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: zones
spec:
  replicas: 3
  storage: {type: persistent-claim, size: 10Gi}
  rack: {topologyKey: topology.kubernetes.io/zone}
