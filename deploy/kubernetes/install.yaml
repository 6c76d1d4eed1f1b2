# Generated from helm/millrace by ./dev generate. Installs the operator in namespace millrace; it manages clusters in all namespaces.
apiVersion: v1
kind: Namespace
metadata:
  name: millrace
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: millrace
  namespace: millrace
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkaclusters.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaCluster, listKind: KafkaClusterList, plural: kafkaclusters, singular: kafkacluster, shortNames: [kfc], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector}
    additionalPrinterColumns:
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Brokers, type: string, jsonPath: .status.brokersReady}
    - {name: Rollout, type: string, jsonPath: .status.rollout.progress}
    - {name: Version, type: string, jsonPath: .status.version}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaCluster describes a cluster of brokers that the operator runs."
        required: [spec]
        x-kubernetes-validations:
        - {rule: "size(self.metadata.name) <= 40", message: "metadata.name must have at most 40 characters, because the names of pods and Services contain it"}
        - {rule: "self.metadata.name.matches('^[a-z][-a-z0-9]*$')", message: "metadata.name must begin with a letter and contain no dot, because the names of Services contain it"}
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the cluster."
            type: object
            x-kubernetes-validations:
            - rule: "self.replicas <= 1 || self.listeners.all(l, !has(l.advertised) || !has(l.advertised.host) || l.advertised.host.contains('{id') || (has(l.advertised.port) ? type(l.advertised.port) == string && l.advertised.port.contains('{id') : l.type == 'nodeport'))"
              message: "listeners: advertised.host gives all brokers one address, but clients must reach each broker: add {id}, which stands for the broker's id"
            - {rule: "!has(self.networkPolicy) || self.networkPolicy.enabled || self.listeners.all(l, !has(l.networkPolicyPeers))", message: "networkPolicyPeers needs networkPolicy.enabled"}
            - {rule: "!has(self.restoreFrom) || has(self.objectStorage)", message: "restoreFrom needs objectStorage with the bucket and prefix of the backup"}
            properties:
              replicas: {type: integer, format: int32, minimum: 1, maximum: 1000, default: 1, description: "Number of brokers. The operator runs at most 100 brokers in a cluster."}
              version: {type: string, default: "", description: "Version of Millrace that the brokers run. Leave it empty, because the operator rejects any version other than its own."}
              image: {type: string, default: "", description: "Container image of the brokers. If it is empty, the operator uses the broker image that it is configured with."}
              storage:
                description: "Storage for the brokers' data."
                type: object
                default: {type: ephemeral}
                required: [type]
                x-kubernetes-validations:
                - {rule: "self.type == oldSelf.type", message: "storage.type cannot change: create a new cluster"}
                - {rule: "self.type != 'persistent-claim' || has(self.size)", message: "persistent-claim needs a size"}
                - {rule: "self.type == 'persistent-claim' || !has(self.replaceLostAfterSeconds)", message: "replaceLostAfterSeconds needs type persistent-claim"}
                - {rule: "self.type == 'persistent-claim' || !has(self.autoGrow)", message: "autoGrow needs type persistent-claim"}
                properties:
                  type: {type: string, enum: [persistent-claim, ephemeral], description: "Type of storage. You cannot change it later.\n- `persistent-claim` gives each broker a PersistentVolumeClaim that outlives its pod.\n- `ephemeral` deletes a broker's data together with its pod."}
                  size: {type: string, maxLength: 20, pattern: '^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$', description: "Size of each broker's volume, such as `10Gi`. You can increase it later if the StorageClass allows volume expansion, but a smaller size applies only to volumes that you replace."}
                  autoGrow:
                    description: "Expands the volumes of all brokers automatically before any of them fills up. The operator does not modify `storage.size`. This field has no effect with `millrace local`."
                    type: object
                    required: [maxSize]
                    properties:
                      maxSize: {type: string, maxLength: 20, pattern: '^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$', description: "Maximum size to which the operator expands each volume, such as `1Ti`."}
                      atPercent: {type: integer, format: int32, minimum: 1, maximum: 99, default: 80, description: "Disk usage in percent. The operator expands the volumes when any broker exceeds it. Log segments that the broker can evict because they are in the bucket do not count."}
                  class: {type: string, maxLength: 253, description: "Name of the StorageClass for new volumes. Defaults to the default StorageClass of the Kubernetes cluster."}
                  deleteClaim: {type: boolean, default: false, description: "Whether a broker's PersistentVolumeClaim is deleted when the broker is removed or the cluster is deleted."}
                  replaceLostAfterSeconds: {type: integer, format: int32, minimum: 60, maximum: 86400, description: "Number of seconds after which the operator replaces a local volume whose node is gone with an empty volume. It does so only if the other brokers have all of that broker's data. By default, volumes are never replaced."}
              listeners:
                description: "Listeners that Kafka clients connect to. If the cluster uses no TLS, authentication or authorization, the operator also connects through the first listener."
                type: array
                maxItems: 16
                default: [{name: plain, port: 9092, type: internal, tls: false}]
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                minItems: 1
                x-kubernetes-validations:
                - {rule: "self.all(a, self.exists_one(b, b.port == a.port))", message: "each listener must have a different port"}
                - {rule: "self.all(a, a.port != 9091 && a.port != 9404)", message: "ports 9091 and 9404 are reserved for the brokers"}
                - {rule: "self.all(a, a.name != 'rpc' && a.name != 'prometheus')", message: "the listener names rpc and prometheus are reserved for the brokers"}
                items:
                  type: object
                  required: [name, port, type]
                  x-kubernetes-validations:
                  - {rule: "self.type != 'internal' || !(has(self.service) || has(self.advertised) || has(self.bootstrap))", message: "service, advertised and bootstrap need type clusterip, nodeport or loadbalancer, not internal"}
                  - {rule: "self.type == 'loadbalancer' || !has(self.service) || !(has(self.service.loadBalancerClass) || has(self.service.loadBalancerSourceRanges) || has(self.service.allocateLoadBalancerNodePorts))", message: "loadBalancerClass, loadBalancerSourceRanges and allocateLoadBalancerNodePorts need type loadbalancer"}
                  - {rule: "self.type != 'clusterip' || !(has(self.service) && (has(self.service.externalTrafficPolicy) || has(self.service.nodePort)) || has(self.bootstrap) && has(self.bootstrap.nodePort))", message: "externalTrafficPolicy and nodePort need type nodeport or loadbalancer"}
                  - {rule: "self.type == 'nodeport' || !has(self.advertised) || !has(self.advertised.nodeAddress)", message: "advertised.nodeAddress needs type nodeport"}
                  - {rule: "self.tls || !has(self.certificate)", message: "certificate needs tls: true"}
                  - {rule: "self.tls || !has(self.authentication) || self.authentication.all(a, a.type == 'scram-sha-512')", message: "authentication needs tls: true for the types tls, service-account and oauth"}
                  - {rule: "!has(self.authentication) || !self.authentication.exists(a, a.type == 'oauth') || !self.authentication.exists(a, a.type == 'service-account')", message: "authentication can have only one of the types oauth and service-account"}
                  - {rule: "!(has(self.ingress) || has(self.tlsRoute)) || self.type == 'clusterip' && has(self.advertised) && has(self.advertised.host)", message: "ingress and tlsRoute need type clusterip and advertised.host"}
                  - {rule: "self.tls || !has(self.ingress)", message: "ingress needs tls: true"}
                  - {rule: "!has(self.service) || !self.service.externalDNS || has(self.advertised) && has(self.advertised.host)", message: "service.externalDNS needs advertised.host"}
                  properties:
                    name: {type: string, pattern: '^[a-z0-9]{1,11}$', description: "Name of the listener. It becomes part of the names of the listener's ports and Services."}
                    port: {type: integer, format: int32, minimum: 1024, maximum: 65535, description: "Port on which the broker pods listen. Clients outside Kubernetes may need another port, which `status.listeners` shows."}
                    type: {type: string, enum: [internal, clusterip, nodeport, loadbalancer], description: "How clients reach the brokers.\n- `internal` serves clients inside the Kubernetes cluster.\n- `nodeport` gives each broker a NodePort Service for external clients.\n- `loadbalancer` gives each broker a LoadBalancer Service for external clients.\n- `clusterip` gives each broker a ClusterIP Service, to which an Ingress, a Gateway or another proxy can forward connections."}
                    tls: {type: boolean, default: false, description: "Whether connections are encrypted with TLS."}
                    networkPolicyPeers:
                      description: "Sources that may connect to the listener, in the form that `from` has in a NetworkPolicy. The cluster's brokers, its console and the operator can always connect. By default, everybody can. The network plugin must enforce NetworkPolicies."
                      type: array
                      minItems: 1
                      maxItems: 64
                      items: &peer
                        type: object
                        x-kubernetes-validations:
                        - {rule: "has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))", message: "a peer needs either ipBlock or selectors"}
                        properties:
                          podSelector:
                            description: "Selects pods. Without `namespaceSelector`, they must be in the cluster's namespace. An empty selector matches all pods."
                            type: object
                            properties:
                              matchLabels: {type: object, additionalProperties: {type: string}, description: "Labels that must have these values."}
                              matchExpressions:
                                description: "Requirements that the labels must all meet."
                                type: array
                                maxItems: 16
                                items:
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key: {type: string, description: "Name of the label."}
                                    operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist], description: "How the label is compared with `values`."}
                                    values: {type: array, items: {type: string}, description: "Values for the operators `In` and `NotIn`."}
                          namespaceSelector:
                            description: "Selects namespaces. Without `podSelector`, all their pods may connect. An empty selector matches all namespaces."
                            type: object
                            properties:
                              matchLabels: {type: object, additionalProperties: {type: string}, description: "Labels that must have these values."}
                              matchExpressions:
                                description: "Requirements that the labels must all meet."
                                type: array
                                maxItems: 16
                                items:
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key: {type: string, description: "Name of the label."}
                                    operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist], description: "How the label is compared with `values`."}
                                    values: {type: array, items: {type: string}, description: "Values for the operators `In` and `NotIn`."}
                          ipBlock:
                            description: "Selects addresses, usually of clients outside Kubernetes."
                            type: object
                            required: [cidr]
                            properties:
                              cidr: {type: string, pattern: '^[0-9a-fA-F:.]+/[0-9]{1,3}$', description: "Range of addresses, such as `10.0.0.0/16`."}
                              except: {type: array, items: {type: string, pattern: '^[0-9a-fA-F:.]+/[0-9]{1,3}$'}, description: "Ranges within `cidr` that may not connect."}
                    certificate:
                      description: "Server certificate of the listener. By default, the operator issues one from its own CA, whose certificate is in the Secret `CLUSTER-cluster-ca-cert`."
                      type: object
                      properties:
                        secretRef:
                          description: "Secret with your own certificate and private key, such as a `kubernetes.io/tls` Secret from cert-manager. It must be in the cluster's namespace. Brokers load a renewed certificate without a restart."
                          type: object
                          required: [name]
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                        certificateFile: {type: string, maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$', description: "Key in the Secret that holds the certificate. Defaults to `tls.crt`."}
                        keyFile: {type: string, maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$', description: "Key in the Secret that holds the private key. Defaults to `tls.key`."}
                        dnsNames:
                          description: "Additional DNS names for the certificate that the operator issues. That certificate always covers the advertised addresses."
                          type: array
                          maxItems: 100
                          x-kubernetes-list-type: set
                          items: {type: string, maxLength: 253, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'}
                    authentication:
                      description: "Authentication methods that the listener accepts. A client must use one of them. By default, the listener accepts all clients as the user `ANONYMOUS`."
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [type]
                      items:
                        type: object
                        required: [type]
                        x-kubernetes-validations:
                        - {rule: "!has(self.caSecretRef) || self.type == 'tls' || self.type == 'oauth'", message: "caSecretRef needs type tls or oauth"}
                        - {rule: "has(self.oauth) == (self.type == 'oauth')", message: "the field oauth and the type oauth need each other"}
                        properties:
                          type: {type: string, maxLength: 20, enum: [scram-sha-512, tls, service-account, oauth], description: "Authentication method.\n- `scram-sha-512` uses a user name and a password.\n- `tls` uses a client certificate (mutual TLS).\n- `service-account` uses the token of a Kubernetes service account.\n- `oauth` uses a signed token (JWT) from an OAuth 2.0 or OpenID Connect provider."}
                          oauth:
                            description: "Specifies which tokens the method `oauth` accepts. The user name comes from the token, and the user needs a KafkaUser only for ACLs and quotas."
                            type: object
                            required: [issuer, jwksURL, audiences]
                            properties:
                              issuer: {type: string, maxLength: 2000, pattern: '^[!-#%-~]+$', description: "Value that the `iss` claim of a token must have."}
                              jwksURL: {type: string, maxLength: 2000, pattern: '^https://[!-#%-~]+$', description: "URL of the provider's JSON Web Key Set, which its discovery document lists as `jwks_uri`."}
                              audiences:
                                description: "Accepted audiences. The `aud` claim of a token must contain one of them. The value `*` accepts any audience."
                                type: array
                                minItems: 1
                                maxItems: 20
                                x-kubernetes-list-type: set
                                items: {type: string, maxLength: 500, pattern: '^[!-#%-+.-~-]+$'}
                              usernameClaim: {type: string, maxLength: 253, pattern: '^[!-#%-~]+$', description: "Claim that contains the Kafka user name. Defaults to `sub`."}
                              groupsClaim: {type: string, maxLength: 253, pattern: '^[!-#%-Z^-~]+$', description: "Claim that lists the user's groups, such as `groups`. ACLs with the principal `Group:NAME` apply to their members. Dots select a nested claim, as in `realm_access.roles`. By default, users have no groups."}
                          caSecretRef:
                            description: "Secret in the cluster's namespace that has CA certificates under the key `ca.crt`.\n- With the method `tls`, the listener also trusts client certificates from these CAs. The optional key `ca.crl` holds certificate revocation lists.\n- With the method `oauth`, brokers verify the server of `jwksURL` with these CAs instead of the system's."
                            type: object
                            required: [name]
                            properties:
                              name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                    service:
                      description: "Settings for the Services of an external listener. In `nodePort` and in the values of annotations and labels, `{id}` is replaced by the broker's ID, and `{id+9100}` by the ID plus 9100."
                      type: object
                      properties:
                        annotations: {type: object, additionalProperties: {type: string}, description: "Annotations to add to the Services, for example to configure cloud load balancers."}
                        labels: {type: object, additionalProperties: {type: string}, description: "Labels to add to the Services."}
                        loadBalancerClass: {type: string, minLength: 1, maxLength: 253, description: "Load balancer class of the Services. Kubernetes cannot change the class of an existing Service."}
                        loadBalancerSourceRanges:
                          description: "CIDR ranges from which the load balancers accept clients, such as `10.0.0.0/8`. By default, they accept all addresses."
                          type: array
                          maxItems: 100
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                            maxLength: 49
                            x-kubernetes-validations:
                            - {rule: "self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$') || self.matches('^[0-9a-fA-F:.]*:[0-9a-fA-F:.]*/[0-9]{1,3}$')", message: "must be a range of addresses such as 10.0.0.0/8"}
                        externalTrafficPolicy: {type: string, enum: [Cluster, Local], description: "External traffic policy of the Services. Defaults to `Local` for the type `nodeport`, and to `Cluster` for `loadbalancer`.\n- With `Local`, only the broker's own node accepts connections, and the broker sees the client's IP address.\n- With `Cluster`, every node forwards connections to the broker."}
                        allocateLoadBalancerNodePorts: {type: boolean, description: "Whether Kubernetes allocates node ports for the LoadBalancer Services. Some load balancers do not need them. Defaults to `true`."}
                        nodePort: {x-kubernetes-int-or-string: true, maxLength: 20, description: "Node port of each broker, such as `{id+31000}`. By default, Kubernetes chooses free ports."}
                        externalDNS: {type: boolean, default: false, description: "Whether to annotate the Services so that ExternalDNS creates DNS records for `advertised.host` and `bootstrap.host`."}
                    advertised:
                      description: "Address that each broker advertises to clients. Defaults to the address of the broker's Service. In `host` and `port`, `{id}` is replaced by the broker's ID, and `{id+9100}` by the ID plus 9100."
                      type: object
                      properties:
                        host: {type: string, minLength: 1, maxLength: 253, description: "Host name or IP address to advertise, such as `broker-{id}.kafka.example.com`."}
                        port: {x-kubernetes-int-or-string: true, maxLength: 20, description: "Port to advertise. Set it if clients connect through a proxy or Gateway whose port differs from that of the broker's Service."}
                        nodeAddress: {type: string, enum: [ExternalIP, InternalIP, Hostname, ExternalDNS, InternalDNS], description: "Type of node address that the brokers of a `nodeport` listener advertise. Defaults to the pod's `status.hostIP`, which is usually the node's internal address."}
                    bootstrap:
                      description: "Adds a single bootstrap address, which clients use for their first connection. For the types `nodeport` and `loadbalancer`, the operator creates a bootstrap Service with the same settings as the brokers' Services. Without this field, clients bootstrap from the addresses of up to three brokers."
                      type: object
                      properties:
                        host: {type: string, minLength: 1, maxLength: 253, description: "Host name or IP address to publish in `status.listeners`. Defaults to the address of the bootstrap Service, or for the type `nodeport` to the nodes of up to three brokers."}
                        port: {type: integer, format: int32, minimum: 1, maximum: 65535, description: "Port to publish in `status.listeners`. Set it if clients connect through a proxy or Gateway whose port differs from that of the bootstrap Service."}
                        nodePort: {type: integer, format: int32, minimum: 1, maximum: 65535, description: "Node port of the bootstrap Service. By default, Kubernetes chooses a free port."}
                        annotations: {type: object, additionalProperties: {type: string}, description: "Annotations to add to the bootstrap Service or Ingress. The Service also gets those from `service.annotations` that do not contain `{id}`."}
                    ingress:
                      description: "Creates an Ingress for each broker's `advertised.host`, and one for `bootstrap.host`. The Ingress controller must support TLS passthrough. The brokers advertise port 443 by default."
                      type: object
                      properties:
                        className: {type: string, minLength: 1, maxLength: 253, description: "Name of the IngressClass. Defaults to the default IngressClass of the Kubernetes cluster."}
                        annotations: {type: object, additionalProperties: {type: string}, description: "Annotations to add to the Ingresses. The operator already sets those that enable TLS passthrough in ingress-nginx and HAProxy. In the values, `{id}` is replaced by the broker's ID."}
                    tlsRoute:
                      description: "Creates a TLSRoute for each broker's `advertised.host`, and one for `bootstrap.host`. This requires Gateway API 1.5 or later. The brokers advertise port 443 by default."
                      type: object
                      required: [parentRefs]
                      properties:
                        parentRefs:
                          description: "Gateways that the routes attach to."
                          type: array
                          minItems: 1
                          maxItems: 32
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            required: [name]
                            properties:
                              name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Gateway."}
                              namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the Gateway. Defaults to the namespace of the KafkaCluster."}
                              sectionName: {type: string, minLength: 1, maxLength: 253, description: "Name of the Gateway's listener to attach to. By default, the routes attach to all listeners that accept them."}
              config:
                type: object
                description: "Broker properties, with the same names as in Apache Kafka. Changing a property causes a rolling restart, except for replication throttles and most topic defaults."
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
              durability:
                type: string
                enum: [replicated, flushed]
                description: "When brokers acknowledge a write with `acks=all`. A change needs no restart, but if you remove the field, a broker may keep flushing until it restarts.\n- `replicated`, the default: when the in-sync replicas have the records, as in Apache Kafka.\n- `flushed`: when they have also flushed the records to disk. This sets `log.flush.interval.messages` to 1, whatever `config` says. A topic can opt out with its own `flush.messages`."
              resources:
                description: "Compute resources of each broker's container. Brokers of new clusters request `100m` of CPU and `128Mi` of memory unless you set a request or limit for that resource."
                type: object
                properties:
                  requests: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resource requests, such as `cpu` and `memory`, as in a Kubernetes container."}
                  limits: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resource limits, such as `cpu` and `memory`, as in a Kubernetes container."}
              rack:
                description: "Enables rack awareness, which spreads the replicas of each partition over racks or zones. Consumers that set `client.rack` fetch from a replica in their own rack."
                type: object
                required: [topologyKey]
                properties:
                  topologyKey: {type: string, minLength: 1, maxLength: 253, description: "Node label whose value becomes the broker's rack, such as `topology.kubernetes.io/zone`."}
              autoscaling:
                description: "Recommends or sets the number of brokers based on their busiest resource: CPU, network, disk or partitions."
                type: object
                x-kubernetes-validations:
                - {rule: "!has(self.minReplicas) || !has(self.maxReplicas) || self.minReplicas <= self.maxReplicas", message: "minReplicas must not be larger than maxReplicas"}
                properties:
                  mode: {type: string, enum: [Advise, Auto], default: Advise, description: "Whether the operator applies its recommendation.\n- `Advise` only writes the recommended number of brokers to `status.autoscaling`.\n- `Auto` also changes `spec.replicas`. Leave that field out of your manifest. If an apply resets it to 1 or to less than `minReplicas`, the operator restores the current number of brokers."}
                  minReplicas: {type: integer, format: int32, minimum: 1, description: "Minimum number of brokers. If it is not set, `Auto` mode only withdraws brokers that it added and that did not start."}
                  maxReplicas: {type: integer, format: int32, minimum: 1, maximum: 1000, description: "Maximum number of brokers. If it is not set, `Auto` mode never adds brokers."}
                  targetCPUPercent: {type: integer, format: int32, minimum: 10, maximum: 90, default: 60, description: "Target for the brokers' average CPU usage, as a percentage of their CPU limit, or of their node's CPUs if they have no limit. Throttling counts as usage."}
                  networkCapacity: {type: string, maxLength: 20, pattern: '^[1-9][0-9]*(\.[0-9]+)?([kMGT]|[KMGT]i)?$', description: "Number of bytes per second that a broker can receive, and also send, such as `125M` for 1 Gbit/s. If it is not set, network usage is ignored."}
                  targetNetworkPercent: {type: integer, format: int32, minimum: 10, maximum: 90, default: 60, description: "Target for the brokers' average network usage in the busier direction, as a percentage of `networkCapacity`."}
                  targetPartitionsPerBroker: {type: integer, format: int32, minimum: 10, maximum: 1000000, default: 20000, description: "Target for the average number of partition replicas on a broker."}
                  targetDiskPercent: {type: integer, format: int32, minimum: 10, maximum: 90, default: 70, description: "Target for the average size of the brokers' logs, as a percentage of the space that is available to them."}
                  upAfterSeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 180, description: "Number of seconds for which usage must stay too high before `Auto` mode adds brokers."}
                  saturatedAfterSeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 20, description: "Replaces `upAfterSeconds`, if it is shorter, while the brokers use at least 90 % of their CPU or network capacity."}
                  downAfterSeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 1800, description: "Number of seconds for which usage must stay low enough before `Auto` mode removes a broker."}
              balancing:
                description: "Settings for the balancer, which moves leaders and replicas to even out the brokers' load. Without this field, a new cluster uses `Auto`. A cluster that a release without the balancer created only evens out its leaders and fills new brokers."
                type: object
                properties:
                  mode: {type: string, enum: ["Off", Advise, Auto], default: Auto, description: "What happens about an imbalance.\n- `Off` moves no partitions, not even to new brokers. Write it in quotes, because YAML reads a bare Off as false.\n- `Advise` only reports the planned moves in `status.balancing`.\n- `Auto` also carries them out."}
                  afterSeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 300, description: "Number of seconds for which an imbalance must last before `Auto` mode moves partitions. New brokers are filled at once, and the wait is at most 30 seconds while a broker's CPU is saturated."}
              objectStorage:
                description: "A bucket in Amazon S3 or a compatible object store, in which tiered topics keep their older records. New topics are tiered unless they are compacted, they set `remote.storage.enable` to false, or `config` sets `millrace.tiering.new.topics` to false. The condition `ObjectStorageReady` shows whether the brokers can use the bucket. A change restarts the brokers, one at a time. Once a broker has used the bucket, the operator refuses to remove this field or to change `bucket` or `prefix`, because tiered records would become unreadable. To confirm such a change, set the annotation `millrace.dev/leave-object-storage` to the value that the condition `Ready` names."
                type: object
                required: [bucket, credentials]
                x-kubernetes-validations:
                - {rule: "has(self.endpoint) || has(self.region)", message: "set region for Amazon S3, or endpoint for another store"}
                properties:
                  bucket: {type: string, minLength: 3, maxLength: 222, description: "Name of the bucket, which must exist."}
                  prefix: {type: string, maxLength: 256, description: "Prefix of all keys that the cluster uses, such as `kafka/orders`."}
                  endpoint: {type: string, minLength: 1, maxLength: 300, description: "URL of the object store, without the bucket, such as `https://storage.googleapis.com`. Leave it out for Amazon S3."}
                  region: {type: string, minLength: 1, maxLength: 64, description: "Region of the bucket. It is required for Amazon S3. With `endpoint`, it defaults to `us-east-1`."}
                  addressing: {type: string, enum: [auto, path, virtual-host], description: "Where requests name the bucket. Defaults to `auto`.\n- `path` names it in the path of the URL.\n- `virtual-host` names it in the host name.\n- `auto` uses `virtual-host` if `endpoint` is not set and the bucket's name allows it, and `path` otherwise."}
                  caSecretRef:
                    description: "Secret in the cluster's namespace that has CA certificates under the key `ca.crt`. Brokers verify `endpoint` and `credentials.stsEndpoint` with these CAs instead of the system's."
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                  credentials:
                    description: "Source of the brokers' credentials. Brokers never fall back to another source."
                    type: object
                    required: [type]
                    x-kubernetes-validations:
                    - {rule: "has(self.secretRef) == (self.type == 'secret')", message: "the field secretRef and the type secret need each other"}
                    - {rule: "has(self.roleARN) == (self.type == 'web-identity')", message: "the field roleARN and the type web-identity need each other"}
                    - {rule: "!has(self.stsEndpoint) || self.type == 'web-identity'", message: "stsEndpoint needs type web-identity"}
                    properties:
                      type: {type: string, maxLength: 20, enum: [secret, web-identity, pod-identity, environment], description: "Kind of source.\n- `secret` reads the Secret that `secretRef` names.\n- `web-identity` exchanges a token of the brokers' service account for temporary credentials (IRSA).\n- `pod-identity` gets temporary credentials from EKS Pod Identity.\n- `environment` reads the variables `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, which you set in `template.pod`, or in the shell that starts a local cluster."}
                      secretRef:
                        description: "Secret in the cluster's namespace with the keys `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and, optionally, `AWS_SESSION_TOKEN`. Brokers use new values without a restart."
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                      roleARN: {type: string, minLength: 1, maxLength: 2048, description: "ARN of the IAM role that the brokers assume. The role must trust the service account `CLUSTER-kafka` with the audience `sts.amazonaws.com`."}
                      stsEndpoint: {type: string, minLength: 1, maxLength: 300, description: "URL of the security token service. Defaults to the one of AWS in `region`, unless `endpoint` names another store."}
                  backup:
                    description: "Continuous backup of all topics, committed offsets, users, ACLs and quotas to the bucket. The backup is named `NAMESPACE/NAME` after the cluster, and stays in the bucket when the cluster is deleted. The condition `BackupReady` shows whether it is up to date."
                    type: object
                    default: {enabled: true, retentionHours: 24}
                    properties:
                      enabled: {type: boolean, default: true, description: "Whether the brokers write restore points. If you disable the backup, they delete it once its last restore point is older than `retentionHours`."}
                      retentionHours: {type: integer, format: int32, minimum: 1, maximum: 87600, default: 24, description: "Number of hours for which restore points are kept, with all records that they contain."}
              restoreFrom:
                description: "Backup from which a new cluster restores itself, or a cluster that has lost all of its volumes. `objectStorage` must have the same `bucket` and `prefix` as in the original cluster. You can correct this field until a restore point has been selected. After that, and on a cluster that already has data, changing or removing it has no effect and restarts no broker."
                type: object
                x-kubernetes-validations:
                - {rule: "self.optional || has(self.cluster) != has(self.backupId)", message: "set either cluster or backupId"}
                - {rule: "!self.optional || !(has(self.backupId) || has(self.time))", message: "optional restores the newest point, and takes neither backupId nor time"}
                properties:
                  cluster: {type: string, maxLength: 104, pattern: '^([a-z0-9][-a-z0-9]*/)?[a-z][-a-z0-9]*$', description: "KafkaCluster that wrote the backup, as `NAME` in this namespace or as `NAMESPACE/NAME`. It does not have to exist any more. If several clusters have had this name, the newest matching restore point of all their backups is used."}
                  backupId: {type: string, maxLength: 22, pattern: '^[-_A-Za-z0-9]{22}$', description: "ID of the backup, as shown by `status.backup.id` and `millrace backup list`."}
                  time: {type: string, format: date-time, maxLength: 40, description: "Selects the newest restore point that is not after this time, such as `2026-12-24T07:00:00Z`. Defaults to the newest of all."}
                  allowInconsistent: {type: boolean, default: false, description: "Whether the restore may use a point that lacks recent records of some partitions, and can therefore contain partial transactions."}
                  optional: {type: boolean, default: false, description: "Whether a new cluster starts empty if the backup does not exist. `cluster` then defaults to this cluster's name, so `restoreFrom: {optional: true}` can stay in the manifest from the first day on."}
              metrics:
                description: "Settings for the brokers' Prometheus metrics."
                type: object
                properties:
                  strimziCompatible: {type: boolean, default: false, description: "Whether the brokers also export their metrics under the names that Strimzi's dashboards expect."}
              podMonitor:
                description: "Settings for the PodMonitor that tells the Prometheus Operator to scrape the brokers."
                type: object
                properties:
                  enabled: {type: boolean, default: true, description: "Whether the operator creates the PodMonitor."}
                  labels: {type: object, additionalProperties: {type: string}, description: "Labels to add to the PodMonitor."}
              podDisruptionBudget:
                description: "Settings for the PodDisruptionBudget, which lets node drains evict only one broker at a time. A cluster with a single broker has none."
                type: object
                properties:
                  enabled: {type: boolean, default: true, description: "Whether the operator creates the PodDisruptionBudget."}
                  labels: {type: object, additionalProperties: {type: string}, description: "Labels to add to the PodDisruptionBudget."}
              networkPolicy:
                description: "Settings for the NetworkPolicy, which allows only the brokers and the operator to reach the inter-broker port."
                type: object
                x-kubernetes-validations:
                - {rule: "self.enabled || !has(self.metricsPeers)", message: "metricsPeers needs networkPolicy.enabled"}
                properties:
                  enabled: {type: boolean, default: true, description: "Whether the operator creates the NetworkPolicy."}
                  labels: {type: object, additionalProperties: {type: string}, description: "Labels to add to the NetworkPolicy."}
                  metricsPeers:
                    description: "Sources that may connect to the brokers' metrics port, such as Prometheus, in the form that `from` has in a NetworkPolicy. The cluster's brokers, its console and the operator can always connect, and an empty list admits only them. By default, everybody can connect."
                    type: array
                    maxItems: 64
                    items: *peer
              maintenanceWindows:
                type: array
                maxItems: 50
                description: "Time windows in which the operator may restart brokers to apply changes that are not urgent. By default, it may restart them at any time."
                items:
                  type: object
                  required: [start, hours]
                  properties:
                    days:
                      type: array
                      minItems: 1
                      maxItems: 7
                      x-kubernetes-list-type: set
                      description: "Days of the week on which the window opens, in UTC. Defaults to every day."
                      items: {type: string, enum: [Mon, Tue, Wed, Thu, Fri, Sat, Sun]}
                    start: {type: string, maxLength: 5, pattern: '^([01][0-9]|2[0-3]):[0-5][0-9]$', description: "Time of day at which the window opens, in UTC, such as `02:00`."}
                    hours: {type: integer, format: int32, minimum: 1, maximum: 24, description: "Length of the window in hours. A window can extend past midnight."}
              rollout:
                description: "How the operator checks a change that restarts the brokers, and what it does if the change fails."
                type: object
                properties:
                  canarySeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 60, description: "Time in seconds for which the first updated broker must serve before the next one restarts."}
                  onFailure: {type: string, enum: [Rollback, Pause], default: Rollback, description: "What happens if updated brokers crash or do not become ready. `Rollback` returns them to the last configuration that worked, and `Pause` only stops the rollout."}
              topicNamespaces:
                type: array
                maxItems: 100
                x-kubernetes-list-type: set
                description: "Other namespaces whose KafkaTopics, KafkaGroups and KafkaSchemas may refer to this cluster. The value `*` allows all namespaces."
                items: {type: string, minLength: 1, maxLength: 63}
              userNamespaces:
                type: array
                maxItems: 100
                x-kubernetes-list-type: set
                description: "Other namespaces whose KafkaUsers may refer to this cluster. The value `*` allows all namespaces. Unless you set `namespacePrefixes`, a KafkaUser can grant itself any permission."
                items: {type: string, minLength: 1, maxLength: 63}
              mirrorNamespaces:
                type: array
                maxItems: 100
                x-kubernetes-list-type: set
                description: "Other namespaces whose KafkaMirrors may refer to this cluster. The value `*` allows all namespaces. Such a KafkaMirror copies only the topics and groups that `namespacePrefixes` allows its namespace, and is refused if it has no prefix. It can make the brokers connect to any address that they can reach."
                items: {type: string, minLength: 1, maxLength: 63}
              namespacePrefixes:
                description: "Restricts the KafkaTopics, KafkaGroups, KafkaMirrors, KafkaSchemas and KafkaUsers of other namespaces to names that begin with certain prefixes. This applies to the names of topics, groups, subjects, dead-letter topics and users, and to the resources in ACLs. If the list is not empty, a namespace that matches no entry cannot use any name. By default, names are not restricted."
                type: array
                maxItems: 100
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [namespace]
                items:
                  type: object
                  required: [namespace, prefixes]
                  properties:
                    namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace that this entry applies to. The value `*` matches all namespaces that have no entry of their own."}
                    prefixes:
                      description: "Prefixes that the namespace may use. `{namespace}` is replaced by the name of the namespace."
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 249, pattern: '^([a-zA-Z0-9._-]|[{]namespace[}])+$'}
                    maxAcls: {type: integer, format: int32, minimum: 1, maximum: 100000, description: "Maximum number of ACLs that the KafkaUsers of each such namespace can have together. Each operation of a rule counts as one ACL, and so does each user. An ACL counts once more for every 200 bytes of its names. By default, there is no limit."}
              authorization:
                description: "Settings for authorization, which restricts users to the permissions that their ACLs grant."
                type: object
                required: [enabled]
                properties:
                  enabled: {type: boolean, description: "Whether the brokers enforce ACLs."}
                  superUsers:
                    description: "Names of the users that bypass ACLs. Clients of listeners without authentication have the name `ANONYMOUS`."
                    type: array
                    maxItems: 100
                    x-kubernetes-list-type: set
                    items: {type: string, maxLength: 253, pattern: '^[a-zA-Z0-9._@-]+$'}
                  allowIfNoAcl: {type: boolean, default: false, description: "Whether all users have full access to resources that have no ACL."}
              brokerTls:
                type: boolean
                description: "Whether the brokers and the operator use mutual TLS on the inter-broker port. If it is not set, a new cluster uses mutual TLS if its brokers run the operator's image, and an existing cluster is not changed. Turning it on or off takes three rolling restarts. It cannot be `false` if the cluster uses authorization, or has a listener with TLS or authentication."
              certificates:
                description: "CAs and lifetimes of the certificates that the operator issues. It renews each certificate after two thirds of its lifetime, without restarting brokers."
                type: object
                properties:
                  authorityDays: {type: integer, format: int32, minimum: 30, maximum: 7300, default: 1825, description: "Lifetime of a CA certificate in days."}
                  days: {type: integer, format: int32, minimum: 1, maximum: 3650, default: 365, description: "Lifetime of the certificates of brokers and KafkaUsers in days."}
                  overlapSeconds: {type: integer, format: int32, minimum: 0, maximum: 31536000, default: 604800, description: "Number of seconds that applications have to reload their Secrets during a CA rotation. The operator waits this long twice: before it issues certificates from the new CA, and before it stops trusting the old CA."}
                  brokersCa:
                    description: "Your own CA for the traffic between brokers and with the operator. Your CA signs an intermediate CA whose key the operator generates, and brokers trust only that intermediate CA. Adding, changing or removing this field starts a CA rotation, which restarts no broker. By default, the operator creates a self-signed CA."
                    type: object
                    x-kubernetes-validations:
                    - {rule: "has(self.secretRef) != has(self.issuerRef)", message: "set either secretRef or issuerRef"}
                    properties:
                      secretRef:
                        description: "Secret in the cluster's namespace that holds your CA. The private key must be in `tls.key` or `ca.key`. The CA's certificate and those of its issuers can be in `tls.crt` and `ca.crt`, in any order. The operator checks the Secret for changes every 30 seconds."
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$', description: "Name of the Secret."}
                      issuerRef:
                        description: "cert-manager issuer from which the operator requests the intermediate CA. The issuer must be able to sign CA certificates."
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$', description: "Name of the issuer."}
                          kind: {type: string, maxLength: 63, pattern: '^[A-Z][A-Za-z0-9]*$', default: Issuer, description: "`Issuer` for an issuer in the cluster's namespace, `ClusterIssuer`, or the kind of an external issuer."}
                          group: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$', default: cert-manager.io, description: "API group of the issuer. Set it only for an external issuer."}
                  clientsCa:
                    description: "Your own CA for the certificates of listeners and KafkaUsers. Your CA signs an intermediate CA whose key the operator generates. Clients trust your root CA, and listeners accept client certificates only from the intermediate CA. Adding, changing or removing this field starts a CA rotation, which restarts no broker. By default, the operator creates a self-signed CA."
                    type: object
                    x-kubernetes-validations:
                    - {rule: "has(self.secretRef) != has(self.issuerRef)", message: "set either secretRef or issuerRef"}
                    - {rule: "!has(self.signDirectly) || !self.signDirectly || has(self.secretRef)", message: "signDirectly needs secretRef"}
                    properties:
                      secretRef:
                        description: "Secret in the cluster's namespace that holds your CA. The private key must be in `tls.key` or `ca.key`. The CA's certificate and those of its issuers can be in `tls.crt` and `ca.crt`, in any order. The operator checks the Secret for changes every 30 seconds."
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$', description: "Name of the Secret."}
                      issuerRef:
                        description: "cert-manager issuer from which the operator requests the intermediate CA. The issuer must be able to sign CA certificates."
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$', description: "Name of the issuer."}
                          kind: {type: string, maxLength: 63, pattern: '^[A-Z][A-Za-z0-9]*$', default: Issuer, description: "`Issuer` for an issuer in the cluster's namespace, `ClusterIssuer`, or the kind of an external issuer."}
                          group: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$', default: cert-manager.io, description: "API group of the issuer. Set it only for an external issuer."}
                      signDirectly: {type: boolean, default: false, description: "Whether the CA in `secretRef` signs the certificates itself, without an intermediate CA. A CA with a path length of 0 needs this. Listeners then trust every certificate from that CA, so anyone who can get a certificate with the subject of a KafkaUser's certificate can log in as that user."}
              schemaRegistry:
                description: "Runs a schema registry in every broker, behind the Service `CLUSTER-kafka-schemas`. `{}` turns it on. Adding, changing or removing this field restarts the brokers one at a time. The schemas stay in the topic `_schemas` while the registry is off."
                type: object
                properties:
                  listener: {type: string, minLength: 1, maxLength: 63, description: "Name of the listener whose TLS, authentication and `networkPolicyPeers` also apply to the registry. By default, the operator chooses the best-protected one: it prefers authentication, then TLS, then the type `internal`, and then `networkPolicyPeers`."}
                  port: {type: integer, format: int32, minimum: 1024, maximum: 65535, default: 8081, description: "Port of the registry, on the brokers and on the Service."}
              console:
                description: "Runs the web console as the Deployment and Service `CLUSTER-console`. Each person logs in with their own Kafka credentials. Adding, changing or removing this field does not restart brokers."
                type: object
                properties:
                  listener: {type: string, minLength: 1, maxLength: 63, description: "Name of the listener that the console connects to. It must have the type `internal`, and accept `scram-sha-512`, `oauth` or `service-account`. By default, the operator chooses one, and prefers passwords and then TLS. Without such a listener, the console does not run."}
                  readOnly: {type: boolean, default: false, description: "Whether the console refuses all changes, regardless of the user's ACLs."}
                  networkPolicyPeers:
                    description: "Sources that may connect to the console, in the form that `from` has in a NetworkPolicy. With this field, the operator creates the NetworkPolicy `CLUSTER-console`. An empty list leaves only port forwarding. By default, everybody can connect."
                    type: array
                    maxItems: 64
                    items: *peer
                  hosts:
                    description: "Additional DNS names or IPv4 addresses under which people open the console. The console refuses requests for hosts other than these, its Service and `localhost`. The certificate that the operator issues covers all of them."
                    type: array
                    maxItems: 20
                    x-kubernetes-list-type: set
                    items: {type: string, maxLength: 253, pattern: '^(([a-z0-9][-a-z0-9]*[.])*[a-z][-a-z0-9]*|((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9]))$'}
                  certificate:
                    description: "Server certificate of the console. By default, the operator issues one from its own CA. The console restarts when its certificate is renewed."
                    type: object
                    required: [secretRef]
                    properties:
                      secretRef:
                        description: "Secret in the cluster's namespace with the keys `tls.crt` and `tls.key`."
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                  schemaRegistry:
                    description: "Schema registry with which the console decodes Avro, Protobuf and JSON Schema records."
                    type: object
                    required: [url]
                    properties:
                      url: {type: string, maxLength: 2000, pattern: '^https?://[!-#%-?A-~]+$', description: "URL of the registry, without credentials."}
                      secretRef:
                        description: "Secret in the cluster's namespace whose key `registry.properties` holds client properties, such as `basic.auth.user.info` and `ssl.truststore.certificates`. The console uses them for all users."
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                  resources:
                    description: "Compute resources of the console's container. Without this field, it requests `50m` of CPU and `128Mi` of memory, and is limited to `256Mi`."
                    type: object
                    properties:
                      requests: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resource requests, as in a Kubernetes container."}
                      limits: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resource limits, as in a Kubernetes container."}
                  template:
                    description: "Fields to merge into the console's objects."
                    type: object
                    properties:
                      pod: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Metadata and spec to merge into the pod, whose container is named `console`. The pod already has the brokers' image, pull policy, pull Secrets, node selector, node affinity and tolerations."}
                      service: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Metadata and spec to merge into the Service, whose port is named `https`."}
              template:
                type: object
                description: "Fields to merge into the objects that the operator creates."
                properties:
                  pod:
                    description: "Metadata and spec to merge into the broker pods, in the format of a Kubernetes pod template."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      metadata:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          labels: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          annotations: {type: object, x-kubernetes-preserve-unknown-fields: true}
                      spec:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          containers:
                            type: array
                            items: {type: object, x-kubernetes-preserve-unknown-fields: true, required: [name], properties: {name: {type: string}}}
                          volumes:
                            type: array
                            items: {type: object, x-kubernetes-preserve-unknown-fields: true, required: [name], properties: {name: {type: string}}}
                  service: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Metadata and spec to merge into each client-facing Service. Fields that do not apply to a Service's type are skipped for that Service."}
          status:
            description: "Observed state of the cluster."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the cluster. Each has the following meaning when it is true.\n- `Ready`: All brokers are ready, and all partitions can be read and written.\n- `Available`: All partitions are serving clients, although a broker may be restarting.\n- `Progressing`: The operator is making a change, or replicas are catching up.\n- `Reconciling`: The cluster does not match its spec yet.\n- `Stalled`: The cluster cannot reach its spec until you intervene.\n- `RolloutFailed`: A change made brokers fail, and the operator has rolled it back or paused it.\n- `Warning`: Something needs attention, but does not block the operator.\n- `ObjectStorageReady`: All running brokers can use the bucket, and none reports a problem with tiered records. It is present only with `spec.objectStorage`.\n- `BackupReady`: The backup has a recent restore point, or the cluster has no topics yet. It is present only if `spec.objectStorage.backup` is enabled.\n- `ConsoleReady`: The console runs as specified. It is present only with `spec.console`, and does not affect `Ready`.\n- `UpdateAvailable`: The operator was upgraded, and a rolling restart would update the broker pods."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              checkedAt: {type: string, format: date-time, description: "Time when the operator last checked this status against the brokers. A running operator updates it every 30 seconds."}
              replicas: {type: integer, format: int32, description: "Number of broker pods."}
              readyReplicas: {type: integer, format: int32, description: "Number of ready brokers."}
              brokersReady: {type: string, description: "Number of ready brokers out of `spec.replicas`, such as `2/3`."}
              selector: {type: string, description: "Label selector that matches the broker pods. The `scale` subresource uses it."}
              clusterId: {type: string, description: "Kafka cluster ID, which the brokers report to clients and store in their data directories."}
              version: {type: string, description: "Version of the operator that runs the cluster."}
              objectStorage:
                description: "Location that the brokers have used, and that may therefore have records. The operator refuses a spec with another location until you confirm the change."
                type: object
                properties:
                  location: {type: string, description: "Bucket and prefix, such as `s3://my-bucket/kafka/orders`."}
                  sinceGeneration: {type: integer, format: int64, description: "The `metadata.generation` at which the operator recorded the location."}
              backup:
                description: "The cluster's own backup. The times can lag behind by about a minute; `millrace backup list` shows the current ones."
                type: object
                properties:
                  id: {type: string, description: "ID of the backup."}
                  firstRecoverableTime: {type: string, format: date-time, description: "Time of the oldest consistent restore point."}
                  lastRecoverableTime: {type: string, format: date-time, description: "Time of the newest consistent restore point."}
              restore:
                description: "The restore that has created this cluster."
                type: object
                properties:
                  stage: {type: string, description: "Stage of the restore.\n- `Pending`: The brokers have not reported yet.\n- `Selecting`: The brokers look for the restore point.\n- `Creating`: Topics and settings are being created.\n- `Downloading`: Leaders fetch the records that must be on their disks.\n- `Copying`: Clients are served, while tiered records are copied within the bucket.\n- `Holding`: All records are restored, but `retention.ms` is still suspended.\n- `Completed`: Retention applies again."}
                  backupId: {type: string, description: "ID of the backup that was selected."}
                  pointTime: {type: string, format: date-time, description: "Time of the restore point that was selected."}
                  percent: {type: integer, format: int32, description: "Progress of the stage `Downloading` or `Copying`, in steps of 5 percent."}
                  problem: {type: string, description: "Why the restore is not advancing. The brokers keep retrying."}
              listeners:
                description: "Bootstrap addresses of each listener."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, description: "Name of the listener."}
                    bootstrapServers: {type: string, description: "Value of `bootstrap.servers` for clients of this listener."}
              brokers:
                description: "State of each broker, as the cluster's controller reports it."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [id]
                items:
                  type: object
                  required: [id]
                  properties:
                    id: {type: integer, format: int32, description: "ID of the broker, which is its `node.id`."}
                    pod: {type: string, description: "Name of the broker's pod."}
                    ready: {type: boolean, description: "Whether the broker is ready."}
                    leaders: {type: integer, format: int32, description: "Number of partitions that the broker leads."}
                    partitions: {type: integer, format: int32, description: "Number of partition replicas on the broker."}
                    rack: {type: string, description: "Rack of the broker's node."}
                    lastCrash:
                      description: "The last time that the broker's process ended without its pod being deleted."
                      type: object
                      properties:
                        time: {type: string, format: date-time, description: "Time at which the process ended."}
                        cause: {type: string, description: "Why it ended, such as `OOMKilled` or an exit code, and the last line of its log."}
              rollout:
                description: "Progress of the rollout of the current spec, and anything that blocks it."
                type: object
                properties:
                  revision: {type: string, description: "Hash of the pod template for the current spec."}
                  done: {type: integer, format: int32, description: "Number of ready brokers that run the current pod template."}
                  total: {type: integer, format: int32, description: "Number of broker pods."}
                  progress: {type: string, description: "Number of up-to-date brokers out of all brokers, such as `2/3`."}
                  current: {type: string, nullable: true, description: "Name of the pod that is being restarted."}
                  blockedBy:
                    description: "Reasons why the next step of the rollout cannot proceed."
                    type: array
                    x-kubernetes-list-type: atomic
                    items:
                      type: object
                      properties:
                        rule: {type: string, description: "Machine-readable name of the rule that blocks the step."}
                        object: {type: string, description: "Object that blocks the step."}
                        message: {type: string, description: "Human-readable explanation of why the step is blocked."}
                        since: {type: string, format: date-time, description: "Time at which the step became blocked."}
              balancing:
                description: "State of the balancer. It is absent while the cluster has no controller, and if the brokers' release has no balancer."
                type: object
                properties:
                  mode: {type: string, description: "Mode in effect: `Off`, `Advise`, `Auto`, or `Leaders` for an older cluster without `spec.balancing`."}
                  state: {type: string, description: "One of `Off`, `Suspended`, `Balanced`, `Imbalanced` and `Moving`."}
                  message: {type: string, description: "Explanation of the state."}
                  movesLeft: {type: integer, format: int32, description: "Number of partition moves that are planned or in progress."}
                  bytesLeft: {type: integer, format: int64, description: "Number of bytes that these moves copy."}
                  completedMoves: {type: integer, format: int64, description: "Number of partition moves that the current controller has completed."}
              schemaRegistry:
                description: "The schema registry. It is present while the spec has `schemaRegistry` and a broker runs it."
                type: object
                properties:
                  url: {type: string, description: "URL of the registry inside the Kubernetes cluster, for `schema.registry.url`."}
                  listener: {type: string, description: "Name of the listener whose TLS and authentication apply."}
              console:
                description: "The web console. It is present while the condition `ConsoleReady` is true."
                type: object
                properties:
                  url: {type: string, description: "URL of the console inside the Kubernetes cluster."}
              certificateAuthorities:
                description: "The cluster's two CAs. The list is absent if the cluster uses no TLS."
                type: array
                items:
                  type: object
                  properties:
                    name: {type: string, description: "`brokers` or `clients`."}
                    source: {type: string, description: "Origin of the CA that signs certificates now, such as `operator`, `Secret company-ca` or `ClusterIssuer company`."}
                    expires: {type: string, format: date-time, description: "Time at which that CA or one of its issuers expires."}
                    rotation: {type: string, description: "Stage of a CA rotation. It is absent while there is none.\n- `TrustingNew`: the new CA is trusted, and the old one still signs.\n- `TrustingOld`: the new CA signs, and the old one is still trusted."}
                    reason: {type: string, description: "Kind of problem. It is absent while there is none.\n- `CaUnusable`: the Secret or the issuer provides no CA that the cluster can use.\n- `IssuerNotAnswering`: the issuer has not answered a request within 30 seconds.\n- `CaExpiring`: the CA expires soon, and its source has no CA that lasts longer."}
                    message: {type: string, description: "Cause of the problem, and what to do about it."}
              load:
                description: "Resource usage over the last minute. The operator updates it every 30 seconds, and sooner after a large change. It is absent while the usage is unknown."
                type: object
                properties:
                  utilizationPercent: {type: integer, format: int32, description: "Average usage of the brokers' busiest resource, as a percentage of its capacity."}
                  resource: {type: string, description: "The busiest resource: `cpu`, `network` or `disk`."}
                  brokers:
                    description: "Usage of each broker."
                    type: array
                    x-kubernetes-list-type: atomic
                    items:
                      type: object
                      properties:
                        id: {type: integer, format: int32, description: "ID of the broker."}
                        cpuPercent: {type: integer, format: int32, description: "CPU usage, as a percentage of the broker's limit."}
                        receivedBytesPerSecond: {type: integer, format: int64, description: "Traffic from clients and other brokers."}
                        sentBytesPerSecond: {type: integer, format: int64, description: "Traffic to clients and other brokers."}
                        logBytes: {type: integer, format: int64, description: "Size of the broker's logs."}
              autoscaling:
                description: "Recommendation of the autoscaler. It is present only if `spec.autoscaling` is set."
                type: object
                properties:
                  replicas: {type: integer, format: int32, description: "Recommended number of brokers."}
                  reason: {type: string, description: "Explanation of the recommendation."}
                  since: {type: string, format: date-time, description: "Time since which the recommendation has been continuously above, below or equal to `spec.replicas`."}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkaconnectors.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaConnector, listKind: KafkaConnectorList, plural: kafkaconnectors, singular: kafkaconnector, shortNames: [kfk], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.tasksMax, statusReplicasPath: .status.tasksMax, labelSelectorPath: .status.selector}
    additionalPrinterColumns:
    - {name: Connect, type: string, jsonPath: .spec.connectRef.name}
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Tasks, type: string, jsonPath: .status.tasksRunning}
    - {name: Lag, type: integer, jsonPath: .status.lag}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaConnector runs a connector on the workers of a KafkaConnect. Whoever can create one can read all Secrets of those workers, and act as their Kafka user."
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the connector."
            type: object
            required: [connectRef, class]
            x-kubernetes-validations:
            - {rule: "has(self.name) == has(oldSelf.name) && (!has(self.name) || self.name == oldSelf.name)", message: "name cannot change: create a new KafkaConnector"}
            properties:
              connectRef:
                description: "KafkaConnect in the same namespace whose workers run the connector."
                type: object
                required: [name]
                x-kubernetes-validations:
                - {rule: "self.name == oldSelf.name", message: "connectRef.name cannot change: create a new KafkaConnector"}
                properties:
                  name: {type: string, minLength: 1, maxLength: 40, pattern: '^[a-z]([-a-z0-9]*[a-z0-9])?$', description: "Name of the KafkaConnect."}
              name: {type: string, minLength: 1, maxLength: 253, pattern: '^[^/%]+$', description: "Name of the connector in Kafka Connect. Defaults to `metadata.name`. Its offsets are stored under this name. Kafka Connect cannot change or delete a connector whose name contains `/` or `%`."}
              class: {type: string, minLength: 1, maxLength: 512, description: "Class of the connector. The KafkaConnect lists the available classes in `status.plugins`."}
              version: {type: string, minLength: 1, maxLength: 128, description: "Version of the plugin, or a range of versions, if the workers have several. Defaults to the latest."}
              tasksMax: {type: integer, format: int32, minimum: 1, maximum: 1000, default: 1, description: "Maximum number of tasks."}
              state: {type: string, enum: [running, paused, stopped], default: running, description: "Desired state. A paused connector keeps its tasks and their connections. A stopped connector has no tasks, and you can change its offsets."}
              config:
                description: "Properties of the connector, as strings, numbers or booleans. Write `${dir:/mnt/secrets/NAME:KEY}` for a key of a Secret that the KafkaConnect lists."
                type: object
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
              autoRestart:
                description: "Restarts a failed connector and its failed tasks. The delay begins at 10 seconds and doubles up to 10 minutes."
                type: object
                properties:
                  enabled: {type: boolean, default: true, description: "Whether the operator restarts what has failed."}
                  maxRestarts: {type: integer, format: int32, minimum: 0, description: "Number of restarts in a row after which the operator gives up. By default, there is no limit."}
              deletionPolicy: {type: string, enum: [Delete, DeleteWithOffsets, Retain], default: Delete, description: "What happens when you delete the KafkaConnector.\n- `Delete` deletes the connector and keeps its offsets, so a new connector with the same name continues from them.\n- `DeleteWithOffsets` deletes the offsets too.\n- `Retain` leaves the connector running."}
          status:
            description: "Observed state of the connector."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the connector. Each has the following meaning when it is true.\n- `Ready`: The connector has the specified configuration and state, and all its tasks are on healthy workers.\n- `Reconciling`: The connector is starting or being restarted, or waits for something that the reason names.\n- `Stalled`: The connector cannot become ready until you intervene."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              name: {type: string, description: "Name of the connector in Kafka Connect. It is present only while this resource manages the connector."}
              type: {type: string, description: "Either `source` or `sink`."}
              state: {type: string, description: "State of the connector itself: `RUNNING`, `PAUSED`, `STOPPED`, `FAILED`, `RESTARTING` or `UNASSIGNED`. It is `UNKNOWN` if its worker is not healthy."}
              error: {type: string, description: "Cause of the failure of the connector or of its first failed task, in one line."}
              tasksMax: {type: integer, format: int32, description: "Maximum number of tasks in the configuration that the workers have."}
              selector: {type: string, description: "Label selector of the worker pods, for autoscalers. It selects no pod if the KafkaConnect and its connectors have several autoscalers, because Kubernetes disables those that share pods."}
              tasksRunning: {type: string, description: "Number of running tasks out of all tasks, such as `2/3`."}
              tasks:
                description: "Tasks of the connector."
                type: array
                items:
                  type: object
                  properties:
                    id: {type: integer, format: int32, description: "Number of the task."}
                    state: {type: string, description: "State of the task, with the same values as the connector's."}
                    worker: {type: string, description: "Name of the pod that the task is assigned to."}
                    error: {type: string, description: "Cause of the task's failure, in one line. Only the first 10 failed tasks have it."}
              consumerGroup: {type: string, description: "Consumer group of a sink."}
              lag: {type: integer, format: int64, description: "Number of records after the offsets that a sink has committed. It is updated at most every 30 seconds."}
              topics: {type: array, items: {type: string}, description: "The first 100 topics that the connector has read or written."}
              missingAcls: {type: array, items: {type: string}, description: "Permissions that the connector needs and the workers' user lacks."}
              autoRestart:
                description: "Automatic restarts. They are forgotten after 10 healthy minutes, or when the spec changes."
                type: object
                properties:
                  count: {type: integer, format: int32, description: "Number of restarts in a row."}
                  lastTime: {type: string, format: date-time, description: "Time of the last restart."}
                  nextTime: {type: string, format: date-time, description: "Time of the next restart."}
              restartedFor: {type: string, description: "Value of the annotation `millrace.dev/restart` for which the connector and its tasks were last restarted."}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkaconnects.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaConnect, listKind: KafkaConnectList, plural: kafkaconnects, singular: kafkaconnect, shortNames: [kfw], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector}
    additionalPrinterColumns:
    - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
    - {name: Workers, type: string, jsonPath: .status.workersReady}
    - {name: Connectors, type: integer, jsonPath: .status.connectors}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaConnect runs a group of Kafka Connect workers for a KafkaCluster. KafkaConnectors in the same namespace run on them."
        required: [spec]
        x-kubernetes-validations:
        - {rule: "size(self.metadata.name) <= 40", message: "the name must have at most 40 characters, because the names of pods and Services contain it"}
        - {rule: "self.metadata.name.matches('^[a-z][-a-z0-9]*$')", message: "the name must begin with a letter and contain no dot, because the names of Services contain it"}
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the workers."
            type: object
            required: [clusterRef]
            x-kubernetes-validations:
            - {rule: "has(self.groupId) == has(oldSelf.groupId) && (!has(self.groupId) || self.groupId == oldSelf.groupId)", message: "groupId cannot change: create a new KafkaConnect"}
            - {rule: "has(self.configStorageTopic) == has(oldSelf.configStorageTopic) && (!has(self.configStorageTopic) || self.configStorageTopic == oldSelf.configStorageTopic)", message: "configStorageTopic cannot change: create a new KafkaConnect"}
            - {rule: "has(self.offsetStorageTopic) == has(oldSelf.offsetStorageTopic) && (!has(self.offsetStorageTopic) || self.offsetStorageTopic == oldSelf.offsetStorageTopic)", message: "offsetStorageTopic cannot change: create a new KafkaConnect"}
            - {rule: "has(self.statusStorageTopic) == has(oldSelf.statusStorageTopic) && (!has(self.statusStorageTopic) || self.statusStorageTopic == oldSelf.statusStorageTopic)", message: "statusStorageTopic cannot change: create a new KafkaConnect"}
            properties:
              clusterRef:
                description: "KafkaCluster that the workers and their connectors use."
                type: object
                required: [name]
                x-kubernetes-validations:
                - {rule: "self.name == oldSelf.name", message: "clusterRef.name cannot change: create a new KafkaConnect"}
                - {rule: "has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) || self.__namespace__ == oldSelf.__namespace__)", message: "clusterRef.namespace cannot change: create a new KafkaConnect"}
                properties:
                  name: {type: string, minLength: 1, maxLength: 253, description: "Name of the KafkaCluster."}
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Defaults to the namespace of the KafkaConnect. A cluster in another namespace must allow the KafkaConnect's namespace in `spec.topicNamespaces`."}
              userRef:
                description: "KafkaUser in the same namespace as which the workers and all their connectors log in. It is required if every listener needs a login."
                type: object
                required: [name]
                properties:
                  name: {type: string, minLength: 1, maxLength: 253, pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$', description: "Name of the KafkaUser."}
              replicas: {type: integer, format: int32, minimum: 0, maximum: 100, default: 1, description: "Number of workers."}
              image: {type: string, minLength: 1, maxLength: 1024, default: "apache/kafka:4.3.1", description: "Image of the workers. It must have Apache Kafka 4.2 or later in `/opt/kafka`, Java and Bash."}
              plugins:
                description: "Plugins, such as connectors, converters and transformations. Each appears in `/opt/plugins/NAME`."
                type: array
                maxItems: 50
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name, image]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 50, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', description: "Name of the plugin's directory."}
                    image: {type: string, minLength: 1, maxLength: 1024, description: "Image that contains the plugin's jars. Prefer a digest, because a tag can resolve differently on two nodes."}
                    path: {type: string, maxLength: 255, pattern: '^/[-._/a-zA-Z0-9]*$', default: /, description: "Directory of the image that contains the jars."}
                    pullPolicy: {type: string, enum: [Always, IfNotPresent, Never], description: "Pull policy of the image. It has the same default as a container's."}
              pluginDelivery: {type: string, enum: [Auto, ImageVolume, InitContainer], default: Auto, description: "How plugins get into the pods. `Auto` uses image volumes, and init containers where Kubernetes lacks those."}
              secrets:
                description: "The only Secrets that connectors can use. A connector refers to a key as `${dir:/mnt/secrets/NAME:KEY}`. The workers restart when one of these Secrets changes."
                type: array
                maxItems: 50
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 253, pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$', description: "Name of a Secret in the same namespace."}
              config:
                description: "Worker properties, as strings, numbers or booleans. The operator rejects those that it derives itself, such as addresses and security settings."
                type: object
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
              groupId: {type: string, minLength: 1, maxLength: 249, pattern: '^[-._a-zA-Z0-9]+$', description: "ID of the workers' group. By default, it is derived from the namespace and the name. Set it together with the three topics to take over an existing group."}
              configStorageTopic: {type: string, minLength: 1, maxLength: 249, pattern: '^[-._a-zA-Z0-9]+$', description: "Topic with the configurations of the connectors. By default, its name is derived from the group's ID."}
              offsetStorageTopic: {type: string, minLength: 1, maxLength: 249, pattern: '^[-._a-zA-Z0-9]+$', description: "Topic with the offsets of the source connectors. By default, its name is derived from the group's ID."}
              statusStorageTopic: {type: string, minLength: 1, maxLength: 249, pattern: '^[-._a-zA-Z0-9]+$', description: "Topic with the states of the connectors and tasks. By default, its name is derived from the group's ID."}
              resources:
                description: "Compute resources of each worker's container. The default requests are 250m of CPU and 768Mi of memory. The Java heap gets 60% of the memory limit, or else of the request."
                type: object
                properties:
                  requests: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resource requests, such as `cpu` and `memory`, as in a Kubernetes container."}
                  limits: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resource limits, such as `cpu` and `memory`, as in a Kubernetes container."}
              jvmOptions:
                description: "Options of the Java virtual machine, such as `-Xmx1g`."
                type: array
                maxItems: 100
                items: {type: string, minLength: 1, maxLength: 1024, pattern: '^-[!-~]+$'}
              logging:
                description: "Log levels of the workers."
                type: object
                properties:
                  level: {type: string, enum: ["OFF", FATAL, ERROR, WARN, INFO, DEBUG, TRACE], default: INFO, description: "Level of the root logger."}
                  loggers: {type: object, additionalProperties: {type: string, enum: ["OFF", FATAL, ERROR, WARN, INFO, DEBUG, TRACE]}, description: "Levels by the name of the logger, such as `io.debezium`."}
              rollout:
                description: "How the operator checks a change that restarts the workers, and what it does if the change fails."
                type: object
                properties:
                  canarySeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 60, description: "Time in seconds for which the first updated worker must be healthy before the next one restarts."}
                  onFailure: {type: string, enum: [Rollback, Pause], default: Rollback, description: "What happens if updated workers crash, do not become ready, or fail tasks that ran before. `Rollback` returns them to the last configuration that worked, and `Pause` only stops the rollout."}
              template:
                type: object
                description: "Fields to merge into the objects that the operator creates."
                properties:
                  pod:
                    description: "Metadata and spec to merge into the worker pods, whose container is named `connect`."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      metadata:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          labels: {type: object, x-kubernetes-preserve-unknown-fields: true}
                          annotations: {type: object, x-kubernetes-preserve-unknown-fields: true}
                      spec:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          containers:
                            type: array
                            items: {type: object, x-kubernetes-preserve-unknown-fields: true, required: [name], properties: {name: {type: string}}}
                          volumes:
                            type: array
                            items: {type: object, x-kubernetes-preserve-unknown-fields: true, required: [name], properties: {name: {type: string}}}
          status:
            description: "Observed state of the workers."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the workers. Each has the following meaning when it is true.\n- `Ready`: All workers are healthy and run the current spec.\n- `Reconciling`: The operator is changing the workers, or waits for something that the reason names.\n- `ReplicaFailure`: Kubernetes refuses to create a pod.\n- `Stalled`: The workers cannot become ready until you intervene.\n- `Progressing`: Workers are starting, restarting or stopping.\n- `RolloutFailed`: A change made workers or tasks fail, and the operator has rolled it back or paused it.\n- `PluginsCopied`: Image volumes do not work here, so init containers copy the plugins.\n- `Warning`: Something needs attention, but does not block the operator."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              replicas: {type: integer, format: int32, description: "Number of worker pods."}
              readyReplicas: {type: integer, format: int32, description: "Number of healthy workers."}
              workersReady: {type: string, description: "Number of healthy workers out of the specified number, such as `2/3`."}
              selector: {type: string, description: "Label selector of the worker pods, for autoscalers."}
              groupId: {type: string, description: "ID of the workers' group. It is present once this resource has taken the group and its topics."}
              configStorageTopic: {type: string, description: "Topic with the configurations of the connectors."}
              offsetStorageTopic: {type: string, description: "Topic with the offsets of the source connectors."}
              statusStorageTopic: {type: string, description: "Topic with the states of the connectors and tasks."}
              version: {type: string, description: "Version of Apache Kafka that the workers report."}
              plugins:
                description: "The first 100 connector plugins that the workers have."
                type: array
                items:
                  type: object
                  properties:
                    class: {type: string, description: "Class of the connector."}
                    type: {type: string, description: "Either `source` or `sink`."}
                    version: {type: string, description: "Version of the plugin."}
              connectors: {type: integer, format: int32, description: "Number of connectors in the group."}
              unmanagedConnectors: {type: array, items: {type: string}, description: "The first 100 connectors that no KafkaConnector names. The operator leaves them alone."}
              missingAcls: {type: array, items: {type: string}, description: "Permissions that the workers need and their user lacks."}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkagroups.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaGroup, listKind: KafkaGroupList, plural: kafkagroups, singular: kafkagroup, shortNames: [kfg], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaGroup describes the configuration of a consumer group, share group or streams group. Deleting it removes that configuration, but never the group or its progress."
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the group."
            type: object
            required: [clusterRef]
            x-kubernetes-validations:
            - {rule: "has(self.groupName) == has(oldSelf.groupName) && (!has(self.groupName) || self.groupName == oldSelf.groupName)", message: "groupName cannot change: create a new KafkaGroup"}
            properties:
              clusterRef:
                description: "KafkaCluster that the group belongs to."
                type: object
                required: [name]
                x-kubernetes-validations:
                - {rule: "self.name == oldSelf.name", message: "clusterRef.name cannot change: create a new KafkaGroup"}
                - {rule: "has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) || self.__namespace__ == oldSelf.__namespace__)", message: "clusterRef.namespace cannot change: create a new KafkaGroup"}
                properties:
                  name: {type: string, minLength: 1, maxLength: 253, description: "Name of the KafkaCluster."}
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Defaults to the namespace of the KafkaGroup. A cluster in another namespace must allow the KafkaGroup's namespace in `spec.topicNamespaces`."}
              groupName: {type: string, minLength: 1, maxLength: 1024, description: "ID of the group, which its clients set as `group.id`. Defaults to `metadata.name`. Set it if the ID is not a valid Kubernetes name."}
              config:
                type: object
                description: "Group properties, such as `share.auto.offset.reset`. Remove a property to reset it to its default."
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
          status:
            description: "Observed state of the group."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the group. Each has the following meaning when it is true.\n- `Ready`: The group's configuration matches the spec. The group does not need to exist or to have members.\n- `Reconciling`: The group does not match its spec yet. The reason says what the operator is waiting for.\n- `Stalled`: The group cannot reach its spec until you intervene."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              groupName: {type: string, description: "ID of the group. It is present only while this resource manages the group."}
              configKeys:
                type: array
                x-kubernetes-list-type: set
                description: "Names of the properties that the operator has set from `spec.config`. It resets such a property when you remove it from the spec."
                items: {type: string}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkamirrors.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaMirror, listKind: KafkaMirrorList, plural: kafkamirrors, singular: kafkamirror, shortNames: [kfm], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Topics, type: integer, jsonPath: .status.topics}
    - {name: Lag, type: integer, jsonPath: .status.lagSeconds, description: "Upper bound of the lag in seconds."}
    - {name: Promotion, type: string, jsonPath: .status.promotion.phase}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Source, type: string, jsonPath: .spec.source.bootstrapServers, priority: 1}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaMirror copies topics and the offsets of consumer groups from another Kafka cluster, and keeps the offsets of all records. Clients can read a copy, but cannot write to it until it is promoted. Deleting a KafkaMirror never deletes or promotes a topic. If all topics have been promoted, it removes the mirror. Otherwise it pauses the mirror, which continues when you create the KafkaMirror again."
        required: [spec]
        x-kubernetes-validations:
        - {rule: "size(self.metadata.name) <= 63", message: "the name of a KafkaMirror has at most 63 characters"}
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the mirror."
            type: object
            required: [clusterRef, source, topics]
            properties:
              clusterRef:
                description: "KafkaCluster that receives the copies."
                type: object
                required: [name]
                x-kubernetes-validations:
                - {rule: "self.name == oldSelf.name", message: "clusterRef.name cannot change: create a new KafkaMirror"}
                - {rule: "has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) || self.__namespace__ == oldSelf.__namespace__)", message: "clusterRef.namespace cannot change: create a new KafkaMirror"}
                properties:
                  name: {type: string, minLength: 1, maxLength: 253, description: "Name of the KafkaCluster."}
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Defaults to the namespace of the KafkaMirror. A cluster in another namespace must allow the KafkaMirror's namespace in `spec.mirrorNamespaces`, and give it prefixes in `spec.namespacePrefixes`."}
              source:
                description: "Cluster to copy from. The brokers connect to it, so its firewalls and NetworkPolicies must admit their pods. If the source is a KafkaCluster whose listener has `networkPolicyPeers`, add the brokers there."
                type: object
                required: [bootstrapServers]
                properties:
                  bootstrapServers: {type: string, minLength: 1, maxLength: 8192, description: "Addresses of the source, as `HOST:PORT`, separated by commas. The mirror remembers the ID of the cluster that it finds there first, and copies from no other."}
                  secretRef:
                    description: "Secret in the KafkaMirror's namespace with the credentials for the source. A change reaches the brokers within a minute. The operator uses the first of these that the Secret has:\n- `client.properties`: The settings of a Kafka client, as in the Secret of a Millrace KafkaUser. The path of a key store refers to the key of this Secret that has the same file name.\n- `user.crt` and `user.key`, or `tls.crt` and `tls.key`: A client certificate, as in the Secrets of Strimzi and cert-manager.\n- `sasl.jaas.config`, as in Strimzi's Secrets, or `username` and `password`: A login with SCRAM-SHA-512 over TLS. Use `config` for another mechanism or protocol."
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                      key: {type: string, minLength: 1, maxLength: 253, description: "Key of the properties file, if it is not `client.properties`."}
                  caSecretRef:
                    description: "Secret in the KafkaMirror's namespace with the certificate authorities of the source, such as Strimzi's `CLUSTER-cluster-ca-cert`. It turns on TLS, and replaces the truststore of a properties file."
                    type: object
                    required: [name]
                    properties:
                      name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                      key: {type: string, minLength: 1, maxLength: 253, default: ca.crt, description: "Key of the certificates, in PEM format."}
                  config:
                    type: object
                    description: "Client settings that are not secret, such as `security.protocol` and `sasl.mechanism`. They override those from the Secrets."
                    additionalProperties: {type: string}
                  schemaRegistry:
                    description: "Schema registry whose schemas are imported with the same IDs, instead of copying the topic `_schemas`. The KafkaCluster needs `spec.schemaRegistry`, and must be in the KafkaMirror's namespace. Put the login into the properties file of `secretRef`, as `basic.auth.user.info` or `bearer.auth.token`, and the stores as `schema.registry.ssl.*`."
                    type: object
                    required: [url]
                    properties:
                      url: {type: string, maxLength: 2048, pattern: '^https?://[^@,? ]+$', description: "URL of the registry, without a login."}
                      intoContext: {type: string, maxLength: 100, pattern: '^[a-zA-Z0-9-][a-zA-Z0-9_-]*$', description: "Context that receives the schemas, without its leading period. Use it if the cluster has schemas of its own. By default, the schemas keep their contexts."}
              topics:
                description: "Topics to copy. A topic is selected if it is among `names` or matches `pattern`, unless it matches `exclude`. New topics of the source are picked up. A topic that has been copied stays in the mirror when it is no longer selected."
                type: object
                x-kubernetes-validations:
                - {rule: "has(self.pattern) || (has(self.names) && size(self.names) > 0)", message: "set names or pattern"}
                properties:
                  names: {type: array, maxItems: 1000, description: "Names of topics.", items: {type: string, minLength: 1, maxLength: 249, pattern: '^[a-zA-Z0-9._-]+$'}}
                  pattern: {type: string, minLength: 1, maxLength: 4096, description: "Regular expression in RE2 syntax that must match the whole name. It selects no topic whose name begins with two underscores."}
                  exclude: {type: string, minLength: 1, maxLength: 4096, description: "Regular expression for the topics to leave out."}
              groups:
                description: "Consumer groups whose offsets are copied. They are selected like the topics. By default, no offsets are copied."
                type: object
                properties:
                  names: {type: array, maxItems: 1000, description: "IDs of groups. Use `pattern` for an ID that contains a comma.", items: {type: string, minLength: 1, maxLength: 1024, pattern: '^[^,]+$'}}
                  pattern: {type: string, minLength: 1, maxLength: 4096, description: "Regular expression in RE2 syntax that must match the whole ID."}
                  exclude: {type: string, minLength: 1, maxLength: 4096, description: "Regular expression for the groups to leave out."}
              bytesPerSecond: {type: integer, format: int64, minimum: 1, maximum: 1099511627776, description: "Rate limit of the copy, for all brokers together. By default, there is no limit."}
              replicationFactor: {type: integer, format: int32, minimum: 1, maximum: 32767, description: "Replication factor of new copies. Defaults to the cluster's `default.replication.factor`."}
              topicConfig:
                type: object
                description: "Topic properties that the copies get, whatever the source has. The other properties follow the source."
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
              acls: {type: boolean, default: false, description: "Whether to copy ACLs. Only a KafkaMirror in the cluster's namespace may do so."}
              quotas: {type: boolean, default: false, description: "Whether to copy quotas. Only a KafkaMirror in the cluster's namespace may do so."}
              principals:
                description: "Renames the principals in copied ACLs and quotas. If several entries match, the longest one applies."
                type: array
                maxItems: 1000
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [from]
                items:
                  type: object
                  required: [from, to]
                  properties:
                    from: {type: string, minLength: 1, maxLength: 1024, description: "Beginning of a principal at the source, such as `User:CN=`."}
                    to: {type: string, minLength: 1, maxLength: 1024, description: "Text that replaces this beginning, such as `User:`."}
              paused: {type: boolean, default: false, description: "Stops copying. The copies stay read-only. A mirror that does not exist yet is not created while this is true."}
              promotion:
                description: "Requests a promotion, which ends the copy and makes the topics writable. It waits until the copy is complete and the source no longer grows. If the source is a Millrace cluster that the login may alter, its topics become read-only first, and it copies them back afterwards.\n\nEach request is carried out at most once, so it can stay in the manifest after the other cluster has taken the topics back. For the same reason, the operator ignores a request that a KafkaMirror already has when it is created, as after a restore. Remove the field to cancel a promotion that is waiting."
                type: object
                required: [id]
                properties:
                  id: {type: integer, format: int64, minimum: 1, description: "Number of the request. To request a promotion, set a number that is higher than `status.promotion.id`."}
                  topics:
                    description: "Topics to promote. By default, all topics are promoted, and the mirror stops picking up new ones."
                    type: object
                    x-kubernetes-validations:
                    - {rule: "has(self.pattern) || (has(self.names) && size(self.names) > 0)", message: "set names or pattern"}
                    properties:
                      names: {type: array, maxItems: 1000, description: "Names of topics.", items: {type: string, minLength: 1, maxLength: 249, pattern: '^[a-zA-Z0-9._-]+$'}}
                      pattern: {type: string, minLength: 1, maxLength: 4096, description: "Regular expression in RE2 syntax that must match the whole name."}
                  force: {type: boolean, default: false, description: "Promotes the topics as they are, without waiting for the source. Records that have not been copied are missing. Use it when the source is lost. You can set it while a promotion is waiting."}
                  keepSource: {type: boolean, default: false, description: "Leaves a Millrace source writable, instead of making it the standby. Use it to clone topics."}
          status:
            description: "Observed state of the mirror."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the mirror. Each has the following meaning when it is true.\n- `Ready`: The mirror matches the spec, no partition has halted, and no promotion is pending. The copy may still lag.\n- `Reconciling`: The mirror does not match its spec yet. The reason says what the operator is waiting for.\n- `Stalled`: The mirror cannot reach its spec until you intervene.\n- `Warning`: Something needs your attention, such as a producer that still writes to the source after a promotion, or a topic that cannot be copied."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              mirrorName: {type: string, description: "Name of the mirror for `millrace mirror`. It is the name of the KafkaMirror, or `NAMESPACE_NAME` if the cluster is in another namespace."}
              state: {type: string, description: "State of the mirror: `Copying`, `Paused`, `Halted`, `Unreachable`, `Promoted`, or `Idle` if it has no topic to copy. It is absent while the state is unknown."}
              sourceClusterId: {type: string, description: "ID of the source cluster."}
              topics: {type: integer, format: int32, description: "Number of topics in the mirror, including the promoted ones."}
              promotedTopics: {type: integer, format: int32, description: "Number of topics that have been promoted."}
              lagSeconds: {type: integer, format: int64, description: "Upper bound of the time by which the copy is behind the source. It is 10, 30, 60, 300, 900, or a multiple of 3600, so that the status rarely changes. `millrace mirror status` and the metrics have the exact lag."}
              paused: {type: boolean, description: "Whether the operator has paused the mirror. It does not end a pause that `millrace mirror pause` has begun."}
              promotion:
                description: "The most recent request for a promotion."
                type: object
                required: [id, phase]
                properties:
                  id: {type: integer, format: int64, description: "Number of the request."}
                  phase: {type: string, description: "Progress of the request. After any phase but the first two, only a higher `id` starts another promotion.\n- `Pending`: The operator has not asked the brokers yet.\n- `Waiting`: The promotion waits for what `message` names.\n- `Completed`: The topics were promoted.\n- `Failed`: The brokers refused the request.\n- `Cancelled`: The request was removed from the spec.\n- `Ignored`: The KafkaMirror was created with the request.\n- `Interrupted`: The operator restarted or lost contact with the brokers during the promotion, and the topics are not writable now. It does not try again, because the other cluster may have taken them back."}
                  message: {type: string, description: "What the promotion waits for, why it has not happened, or what a forced promotion lacks."}
                  completionTime: {type: string, format: date-time, description: "Time when the operator saw that the topics were promoted."}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkaschemas.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaSchema, listKind: KafkaSchemaList, plural: kafkaschemas, singular: kafkaschema, shortNames: [kfs], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
    - {name: Version, type: integer, jsonPath: .status.version}
    - {name: ID, type: integer, jsonPath: .status.id}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaSchema registers a schema under a subject of the cluster's schema registry. Each change of the schema adds a version."
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the subject."
            type: object
            required: [clusterRef, schema]
            x-kubernetes-validations:
            - {rule: "has(self.subject) == has(oldSelf.subject) && (!has(self.subject) || self.subject == oldSelf.subject)", message: "subject cannot change: create a new KafkaSchema"}
            properties:
              clusterRef:
                description: "KafkaCluster whose registry has the subject. It needs `spec.schemaRegistry`."
                type: object
                required: [name]
                x-kubernetes-validations:
                - {rule: "self.name == oldSelf.name", message: "clusterRef.name cannot change: create a new KafkaSchema"}
                - {rule: "has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) || self.__namespace__ == oldSelf.__namespace__)", message: "clusterRef.namespace cannot change: create a new KafkaSchema"}
                properties:
                  name: {type: string, minLength: 1, maxLength: 253, description: "Name of the KafkaCluster."}
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Defaults to the namespace of the KafkaSchema. A cluster in another namespace must allow the KafkaSchema's namespace in `spec.topicNamespaces`."}
              subject: {type: string, minLength: 1, maxLength: 512, pattern: '^(:[.][-._a-zA-Z0-9]+:)?[^:]', description: "Name of the subject. Defaults to `metadata.name`. Serializers use `TOPIC-key` and `TOPIC-value` by default. Write `:.CONTEXT:NAME` for a subject in another context."}
              type: {type: string, enum: [AVRO, PROTOBUF, JSON], default: AVRO, description: "Format of the schema. `JSON` stands for JSON Schema."}
              schema: {type: string, minLength: 1, maxLength: 1048576, description: "Text of the schema."}
              references:
                description: "Registered schemas that this schema uses. The operator waits until they exist."
                type: array
                maxItems: 100
                items:
                  type: object
                  required: [name, subject]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 1024, description: "Full name of the Avro type, path of the Protobuf import, or value of `$ref`."}
                    subject: {type: string, minLength: 1, maxLength: 512, pattern: '^(:[.][-._a-zA-Z0-9]*:)?[^:]', description: "Subject of the referenced schema. It is in the context of this resource's subject, unless it names another one."}
                    version: {type: integer, format: int32, minimum: 1, maximum: 2147483647, description: "Version of the referenced schema. By default, the reference follows the latest version, so a new version there adds one here too."}
              compatibility: {type: string, enum: [BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL, FULL_TRANSITIVE, NONE], description: "Compatibility level of the subject. The operator sets it before it registers the schema. If you remove the field, the subject returns to the registry's defaults."}
              normalize: {type: boolean, default: false, description: "Whether the registry normalizes the schema. Set it if your serializers have `normalize.schemas=true`."}
              deletionPolicy: {type: string, enum: [Delete, Retain], default: Retain, description: "What happens to the subject when you delete the KafkaSchema.\n- `Retain` keeps the subject.\n- `Delete` soft-deletes all its versions. Existing records stay readable."}
          status:
            description: "Observed state of the subject."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the subject. Each has the following meaning when it is true.\n- `Ready`: The schema is a version of the subject. The reason is `NotLatest` if the subject has a later version.\n- `Reconciling`: The schema is not registered yet. The reason says what the operator is waiting for.\n- `Stalled`: The schema cannot be registered until you intervene. If it is incompatible, the message names the fields and the remedies."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              subject: {type: string, description: "Name of the subject. It is present only while this resource manages the subject."}
              id: {type: integer, format: int32, description: "ID of the last schema of this resource that the registry accepted."}
              version: {type: integer, format: int32, description: "Version of that schema in the subject."}
              latestVersion: {type: integer, format: int32, description: "Latest version of the subject. It is present while the resource is ready."}
              compatibility: {type: string, description: "Compatibility level that the operator has set from `spec.compatibility`."}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkatopics.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaTopic, listKind: KafkaTopicList, plural: kafkatopics, singular: kafkatopic, shortNames: [kft], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Partitions, type: integer, jsonPath: .status.partitions}
    - {name: Replicas, type: integer, jsonPath: .status.replicas}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaTopic describes a topic. The operator creates the topic and keeps it in line with the spec."
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the topic."
            type: object
            required: [clusterRef]
            x-kubernetes-validations:
            - {rule: "has(self.topicName) == has(oldSelf.topicName) && (!has(self.topicName) || self.topicName == oldSelf.topicName)", message: "topicName cannot change: create a new KafkaTopic"}
            properties:
              clusterRef:
                description: "KafkaCluster that the topic belongs to."
                type: object
                required: [name]
                x-kubernetes-validations:
                - {rule: "self.name == oldSelf.name", message: "clusterRef.name cannot change: create a new KafkaTopic"}
                - {rule: "has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) || self.__namespace__ == oldSelf.__namespace__)", message: "clusterRef.namespace cannot change: create a new KafkaTopic"}
                properties:
                  name: {type: string, minLength: 1, maxLength: 253, description: "Name of the KafkaCluster."}
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Defaults to the namespace of the KafkaTopic. A cluster in another namespace must allow the KafkaTopic's namespace in `spec.topicNamespaces`."}
              topicName: {type: string, minLength: 1, maxLength: 249, pattern: '^[a-zA-Z0-9._-]+$', description: "Name of the topic in Kafka. Defaults to `metadata.name`. Set it if the topic's name is not a valid Kubernetes name.",
                x-kubernetes-validations: [{rule: "self != '.' && self != '..'", message: "topicName must not be . or .."}]}
              partitions: {type: integer, format: int32, minimum: 1, maximum: 100000, default: 1, description: "Number of partitions. You can increase it, but not decrease it."}
              replicas: {type: integer, format: int32, minimum: 1, maximum: 32767, description: "Replication factor of the topic. Defaults to the cluster's `default.replication.factor`. If you change it, the topic stays available while the operator adds or removes replicas."}
              config:
                type: object
                description: "Topic properties, with the same names as in Apache Kafka. Remove a property to reset it to its default. A tiered topic stays tiered if you remove `remote.storage.enable`."
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
              deletionPolicy: {type: string, enum: [Delete, Retain], default: Delete, description: "What happens to the topic when you delete the KafkaTopic.\n- `Delete` deletes the topic and all its records.\n- `Retain` keeps the topic."}
          status:
            description: "Observed state of the topic."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the topic. Each has the following meaning when it is true.\n- `Ready`: The topic is serving clients, and it matches its spec or is being changed to match it.\n- `Reconciling`: The topic does not match its spec yet. The reason says what the operator is waiting for.\n- `Stalled`: The topic cannot reach its spec until you intervene.\n- `Warning`: The trash has a deleted topic of the same name, whose records you can still get back."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              topicId: {type: string, description: "Topic ID in Kafka. A topic that is deleted and created again has a new ID."}
              partitions: {type: integer, format: int32, description: "Number of partitions."}
              replicas: {type: integer, format: int32, description: "Current replication factor of the topic."}
              configKeys:
                type: array
                x-kubernetes-list-type: set
                description: "Names of the properties that the operator has set from `spec.config`. It resets such a property when you remove it from the spec."
                items: {type: string}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkausers.millrace.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: millrace.dev
  scope: Namespaced
  names: {kind: KafkaUser, listKind: KafkaUserList, plural: kafkausers, singular: kafkauser, shortNames: [kfu], categories: [millrace]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Secret, type: string, jsonPath: .status.secretName}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: "A KafkaUser describes a user of a Kafka cluster, with its authentication methods, ACLs and quotas. It can instead describe the ACLs of a group of users."
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: "Desired state of the user."
            type: object
            required: [clusterRef]
            x-kubernetes-validations:
            - {rule: "has(self.username) == has(oldSelf.username) && (!has(self.username) || self.username == oldSelf.username)", message: "username cannot change: create a new KafkaUser"}
            - {rule: "has(self.group) == has(oldSelf.group) && (!has(self.group) || self.group == oldSelf.group)", message: "group cannot change: create a new KafkaUser"}
            - {rule: "!has(self.group) || !(has(self.username) || has(self.authentication) || has(self.quotas))", message: "a group has only ACLs: remove username, authentication and quotas"}
            - {rule: "has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)", message: "secretName cannot change: create a new KafkaUser"}
            properties:
              clusterRef:
                description: "KafkaCluster that the user belongs to."
                type: object
                required: [name]
                x-kubernetes-validations:
                - {rule: "self.name == oldSelf.name", message: "clusterRef.name cannot change: create a new KafkaUser"}
                - {rule: "has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) || self.__namespace__ == oldSelf.__namespace__)", message: "clusterRef.namespace cannot change: create a new KafkaUser"}
                properties:
                  name: {type: string, minLength: 1, maxLength: 253, description: "Name of the KafkaCluster."}
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Defaults to the namespace of the KafkaUser. A cluster in another namespace must allow the KafkaUser's namespace in `spec.userNamespaces`."}
              username: {type: string, minLength: 1, maxLength: 253, pattern: '^[a-zA-Z0-9._@-]+$', description: "Name of the user in Kafka, without the prefix `User:`. Defaults to `metadata.name`."}
              group: {type: string, minLength: 1, maxLength: 253, pattern: '^[^\x00-\x20*]([^\x00-\x1f]*[^\x00-\x20])?$', description: "Name of a group of users, as it appears in their OAuth tokens, without the prefix `Group:`. If it is set, the ACLs apply to all members of that group, and the KafkaUser creates no user. The listener needs `oauth.groupsClaim`."}
              authentication:
                description: "Authentication methods of the user. All of them authenticate as the same Kafka user. If there are none, the KafkaUser sets only ACLs and quotas."
                type: array
                maxItems: 3
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type]
                  x-kubernetes-validations:
                  - {rule: "!has(self.secretRef) || self.type == 'scram-sha-512'", message: "secretRef needs type scram-sha-512"}
                  - {rule: "!has(self.subject) || self.type == 'tls'", message: "subject needs type tls"}
                  - {rule: "has(self.name) == (self.type == 'service-account')", message: "type service-account needs a name, and the other types have none"}
                  properties:
                    type: {type: string, enum: [scram-sha-512, tls, service-account], description: "Authentication method.\n- `scram-sha-512` uses a user name and a password.\n- `tls` uses a client certificate (mutual TLS).\n- `service-account` uses the token of a Kubernetes service account."}
                    secretRef:
                      description: "Secret in the KafkaUser's namespace that contains the password for the method `scram-sha-512`. By default, the operator generates a password."
                      type: object
                      required: [name]
                      properties:
                        name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                        key: {type: string, minLength: 1, maxLength: 253, default: password, description: "Key in the Secret that holds the password."}
                    subject: {type: string, minLength: 1, maxLength: 900, description: "Subject of a client certificate from another CA, such as `CN=billing,O=shop`. The listener must trust that CA through its `caSecretRef`. By default, the operator issues a certificate."}
                    name: {type: string, minLength: 1, maxLength: 253, pattern: '^[a-z0-9.-]+$', description: "Name of the service account for the method `service-account`. It must be in the KafkaUser's namespace."}
              acls:
                description: "ACL rules that define the user's permissions. They are enforced only if the KafkaCluster has authorization enabled."
                type: array
                maxItems: 400
                x-kubernetes-list-type: atomic
                items:
                  type: object
                  required: [resource, operations]
                  properties:
                    resource:
                      description: "Kafka resource that the rule applies to: topics, consumer groups, transactional IDs or the cluster."
                      type: object
                      required: [type]
                      x-kubernetes-validations:
                      - {rule: "has(self.name) || self.type == 'cluster'", message: "a resource needs a name; '*' stands for all names"}
                      properties:
                        type: {type: string, enum: [topic, group, cluster, transactionalId], description: "Type of the resource."}
                        name: {type: string, minLength: 1, maxLength: 1024, description: "Name of the resource. The value `*` matches all names."}
                        patternType: {type: string, enum: [literal, prefix], default: literal, description: "How `name` is matched.\n- `literal` matches the resource with exactly this name.\n- `prefix` matches all resources whose names begin with it."}
                    operations:
                      description: "Operations that the rule allows or denies."
                      type: array
                      minItems: 1
                      maxItems: 11
                      x-kubernetes-list-type: atomic
                      items: {type: string, enum: [All, Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite]}
                    host: {type: string, minLength: 1, maxLength: 49, default: "*", description: "Client IP address that the rule applies to, or a CIDR range such as `10.0.0.0/8`. The value `*` matches all addresses."}
                    type: {type: string, enum: [allow, deny], default: allow, description: "Whether the rule allows or denies the operations. Deny rules take precedence over allow rules."}
              quotas:
                description: "Quotas of the user. Each broker enforces them separately."
                type: object
                properties:
                  producerByteRate: {type: integer, format: int64, minimum: 1, description: "Bytes per second that the user may produce."}
                  consumerByteRate: {type: integer, format: int64, minimum: 1, description: "Bytes per second that the user may fetch."}
                  requestPercentage: {type: integer, format: int64, minimum: 1, description: "Time that a broker may spend on the user's requests, as a percentage of one thread."}
                  controllerMutationRate: {type: integer, format: int64, minimum: 1, description: "Partitions per second that the user may create or delete."}
              listener: {type: string, pattern: '^[a-z0-9]{1,11}$', description: "Name of the listener whose bootstrap address the operator writes to the user's Secret. Defaults to the first listener that accepts one of the user's authentication methods."}
              secretName: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret to which the operator writes the user's credentials and client configuration. Defaults to `metadata.name` with the suffix `-kafka`."}
              previousPasswordSeconds: {type: integer, format: int32, minimum: 0, maximum: 2000000, default: 3600, description: "Number of seconds for which the previous password remains valid after a change. With 0, it becomes invalid immediately."}
              deletionPolicy: {type: string, enum: [Delete, Retain], default: Delete, description: "What happens to the user when you delete the KafkaUser.\n- `Delete` removes its credentials, ACLs, quotas and Secret.\n- `Retain` keeps them."}
          status:
            description: "Observed state of the user."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that this status describes. It is -1 until the operator has seen the resource."}
              conditions:
                description: "Conditions of the user. Each has the following meaning when it is true.\n- `Ready`: The user exists on the brokers, and its Secret is up to date.\n- `Reconciling`: The user does not match its spec yet. The reason says what the operator is waiting for.\n- `Stalled`: The user cannot reach its spec until you intervene.\n- `Warning`: The operator had to replace credentials that applications may still use."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Machine-readable reason for the condition's status, in CamelCase."}
                    message: {type: string, description: "Human-readable explanation of the condition's status, and of what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "The `metadata.generation` that the condition describes."}
              username: {type: string, description: "Name of the user in Kafka, or `Group:` and the name of the group."}
              secretName: {type: string, description: "Name of the Secret that contains the user's credentials and client configuration."}
              certificateExpires: {type: string, format: date-time, description: "Time when the user's certificate expires. The operator renews it after two thirds of its lifetime."}
---
# Kubernetes adds these rights to its roles admin, edit and view.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: millrace-millrace-edit
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [millrace.dev]
  resources: [kafkaclusters, kafkaclusters/scale, kafkatopics, kafkausers, kafkagroups, kafkamirrors, kafkaschemas, kafkaconnects, kafkaconnects/scale, kafkaconnectors, kafkaconnectors/scale]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: millrace-millrace-view
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- {apiGroups: [millrace.dev], resources: [kafkaclusters, kafkaclusters/scale, kafkatopics, kafkausers, kafkagroups, kafkamirrors, kafkaschemas, kafkaconnects, kafkaconnects/scale, kafkaconnectors, kafkaconnectors/scale], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: millrace-millrace
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
rules:
  - {apiGroups: ["millrace.dev"], resources: [kafkaclusters], verbs: [get, list, watch]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaclusters/status], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaclusters/scale], verbs: [patch]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaclusters/finalizers], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkatopics], verbs: [get, list, watch, update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkatopics/status], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkausers], verbs: [get, list, watch, update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkausers/status], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkagroups], verbs: [get, list, watch, update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkagroups/status], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkamirrors], verbs: [get, list, watch, update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkamirrors/status], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaschemas], verbs: [get, list, watch, update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaschemas/status], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaconnects], verbs: [get, list, watch]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaconnects/status], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaconnects/finalizers], verbs: [update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaconnectors], verbs: [get, list, watch, update]}
  - {apiGroups: ["millrace.dev"], resources: [kafkaconnectors/status], verbs: [update]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, create, patch, delete]}
  - {apiGroups: [""], resources: [namespaces], verbs: [get]}
  - {apiGroups: ["apps"], resources: [statefulsets], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [services], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, list, watch, create, patch]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch, delete]}
  - {apiGroups: ["events.k8s.io"], resources: [events], verbs: [get, list, create, update]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [get, list, create, patch]}
  - {apiGroups: ["networking.k8s.io"], resources: [networkpolicies], verbs: [list, create, patch, delete]}
  - {apiGroups: ["networking.k8s.io"], resources: [ingresses], verbs: [list, create, patch, delete]}
  - {apiGroups: ["gateway.networking.k8s.io"], resources: [tlsroutes], verbs: [list, create, patch, delete]}
  - {apiGroups: ["monitoring.coreos.com"], resources: [podmonitors], verbs: [list, create, patch, delete]}
  - {apiGroups: ["autoscaling"], resources: [horizontalpodautoscalers], verbs: [list]}
  - {apiGroups: ["policy"], resources: [poddisruptionbudgets], verbs: [list, watch, create, patch, delete]}
  - {apiGroups: ["policy"], resources: [poddisruptionbudgets], verbs: [get]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [delete]}
  - {apiGroups: ["apps"], resources: [deployments], verbs: [get, create, patch, delete]}
  - {apiGroups: ["rbac.authorization.k8s.io"], resources: [roles], verbs: [get, create, patch, delete]}
  - {apiGroups: ["rbac.authorization.k8s.io"], resources: [rolebindings], verbs: [get, create, patch, delete]}
---
# Node labels tell the operator the brokers' racks. From nodes and volumes it learns whether a broker's volume went with a node. When someone deletes the
# definition of KafkaTopic, all KafkaTopics go with it; the operator reads the definition to recognize that case, and keeps the topics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: millrace-millrace-cluster
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get, list]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get]}
- {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get], resourceNames: [kafkatopics.millrace.dev, kafkausers.millrace.dev, kafkagroups.millrace.dev, kafkamirrors.millrace.dev, kafkaschemas.millrace.dev, kafkaconnectors.millrace.dev]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: millrace-millrace
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: millrace-millrace}
subjects: [{"kind":"ServiceAccount","name":"millrace","namespace":"millrace"}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: millrace-millrace-cluster
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: millrace-millrace-cluster}
subjects: [{"kind":"ServiceAccount","name":"millrace","namespace":"millrace"}]
---
# The lease elects the active operator when several run. On OpenShift, only those who may delete it can set its owner.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: millrace-lease
  namespace: millrace
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, update, delete], resourceNames: ["millrace-operator","millrace-millrace-operator"]}
- {apiGroups: [apps], resources: [deployments], verbs: [get], resourceNames: [millrace]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: millrace-lease
  namespace: millrace
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: millrace-lease}
subjects: [{"kind":"ServiceAccount","name":"millrace","namespace":"millrace"}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: millrace
  namespace: millrace
  labels:
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace-operator
    app.kubernetes.io/version: 0.1.0
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace-operator
      app.kubernetes.io/instance: "millrace"
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/name: millrace-operator
    spec:
      serviceAccountName: millrace
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        image: millrace:0.1.0
        imagePullPolicy: IfNotPresent
        command: [millrace-operator]
        args:
        - --image=millrace:0.1.0
        - --deployment=millrace
        - --log-level=info
        ports:
        - {name: http, containerPort: 8080, protocol: TCP}
        livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 10, failureThreshold: 6}
        readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 5}
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 50m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
