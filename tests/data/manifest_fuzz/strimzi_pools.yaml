apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: orders}
spec:
  kafka:
    listeners:
    - {name: tls, port: 9093, type: internal, tls: true, authentication: {type: tls}}
    - {name: lb, port: 9094, type: loadbalancer, tls: false, configuration: {loadBalancerSourceRanges: [10.0.0.0/8],
       advertisedHostTemplate: 'b-{nodeId}.example.com', advertisedPortTemplate: '9000 + {nodeId}'}}
    - {name: np, port: 9095, type: nodeport, configuration: {bootstrap: {nodePort: 32100}, brokers: [
       {broker: 3, nodePort: 32003, advertisedHost: b3.example.com, labels: {a: b3}},
       {broker: 4, nodePort: 32004, advertisedHost: b4.example.com, labels: {a: b4}}]}}
    template: {pod: {metadata: {labels: {team: shop}}, tolerations: [{key: dedicated}], affinity: {podAntiAffinity: {}}}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: brokers, labels: {strimzi.io/cluster: orders}}
spec:
  replicas: 3
  roles: [broker]
  resources: {requests: {memory: 8Gi}}
  storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 1Ti, class: fast}, {id: 1, type: persistent-claim, size: 500M}]}
