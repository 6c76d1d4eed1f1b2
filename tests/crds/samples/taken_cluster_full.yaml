apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  durability: flushed
  replicas: 3
  storage: {type: persistent-claim, size: 10Gi, class: standard, deleteClaim: false, replaceLostAfterSeconds: 600, autoGrow: {maxSize: 1.5Ti, atPercent: 75}}
  listeners:
  - {name: plain, port: 9092, type: internal, tls: false}
  - {name: external, port: 9094, type: nodeport, tls: false}
  - name: nodes
    port: 9095
    type: nodeport
    service: {externalTrafficPolicy: Cluster, nodePort: "{id+31000}"}
    advertised: {nodeAddress: ExternalIP}
    bootstrap: {nodePort: 31999}
  - name: public
    port: 9096
    type: loadbalancer
    service:
      annotations: {example.com/scheme: internal, example.com/address: "10.1.0.{id+10}"}
      labels: {team: a}
      loadBalancerClass: example.com/nlb
      loadBalancerSourceRanges: [10.0.0.0/8, "fd00::/8"]
      externalTrafficPolicy: Local
      allocateLoadBalancerNodePorts: false
      externalDNS: true
    advertised: {host: "broker-{id}.example.com", port: 443}
    bootstrap: {host: kafka.example.com, port: 443, annotations: {example.com/address: 10.1.0.9}}
  - name: routed
    port: 9097
    type: clusterip
    tls: true
    certificate: {secretRef: {name: own}, certificateFile: chain.pem, keyFile: key.pem}
    authentication:
    - {type: oauth, oauth: {issuer: "https://login.example.com", jwksURL: "https://login.example.com/keys", audiences: [kafka-a.b], usernameClaim: name, groupsClaim: realm_access.roles}}
    advertised: {host: "routed-{id}.example.com"}
    networkPolicyPeers:
    - podSelector: {matchLabels: {a: b}, matchExpressions: [{key: c, operator: In, values: [d]}]}
      namespaceSelector: {matchLabels: {a: b}, matchExpressions: [{key: c, operator: NotIn, values: [d]}]}
    - ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}
    ingress: {className: nginx, annotations: {a: b}}
    tlsRoute: {parentRefs: [{name: gateway, namespace: edge, sectionName: tls}]}
  namespacePrefixes: [{namespace: "*", prefixes: ["{namespace}."], maxAcls: 500}]
  config: {min.insync.replicas: 2, log.retention.hours: 72, compression.type: producer, unclean.leader.election.enable: false}
  resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 2Gi}}
  rack: {topologyKey: topology.kubernetes.io/zone}
  autoscaling: {mode: Advise, minReplicas: 3, maxReplicas: 9, networkCapacity: 125M}
  balancing: {mode: "Off", afterSeconds: 600}
  objectStorage:
    bucket: kafka
    prefix: clusters/orders
    endpoint: https://s3.example.com
    region: eu-west-1
    addressing: path
    caSecretRef: {name: store-ca}
    credentials: {type: web-identity, roleARN: "arn:aws:iam::123456789012:role/kafka", stsEndpoint: "https://sts.example.com"}
    backup: {enabled: true, retentionHours: 168}
  restoreFrom: {cluster: shop/orders, time: "2026-12-24T07:00:00Z", allowInconsistent: true, optional: false}
  schemaRegistry: {listener: plain, port: 8085}
  certificates:
    brokersCa: {issuerRef: {name: company, kind: ClusterIssuer, group: cert-manager.io}}
    clientsCa: {secretRef: {name: company-ca}, signDirectly: true}
  console:
    networkPolicyPeers: []
    listener: plain
    readOnly: true
    hosts: [kafka.example.com, 192.0.2.10]
    certificate: {secretRef: {name: console-tls}}
    schemaRegistry: {url: "https://registry.example.com:8081", secretRef: {name: registry}}
    resources: {requests: {cpu: 100m}, limits: {memory: 512Mi}}
    template: {pod: {metadata: {labels: {team: a}}}, service: {spec: {type: LoadBalancer}}}
  podMonitor: {enabled: true, labels: {release: prometheus}}
  podDisruptionBudget: {enabled: false}
  networkPolicy: {labels: {team: a}, metricsPeers: [{namespaceSelector: {matchLabels: {team: monitoring}}}]}
  maintenanceWindows:
  - {days: [Sat, Sun], start: "02:00", hours: 6}
  - {start: "23:30", hours: 1}
  rollout: {canarySeconds: 300, onFailure: Pause}
  mirrorNamespaces: [billing]
  topicNamespaces: [billing, shipping]
  metrics: {strimziCompatible: true}
  template: {pod: {metadata: {labels: {team: a}}}, service: {}}
