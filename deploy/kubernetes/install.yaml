# Generated from helm/millrace by tests/helm/helm_test.py --write. Installs the operator in namespace millrace; it manages clusters in all namespaces.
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
        description: "A Kafka cluster that the operator runs."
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
            properties:
              replicas: {type: integer, format: int32, minimum: 1, maximum: 1000, default: 1, description: "Number of brokers."}
              version: {type: string, default: "", description: "Version of Millrace. Default: the operator's own version."}
              image: {type: string, default: "", description: "Container image of the brokers. Default: the image that the operator is configured with."}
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
                  type: {type: string, enum: [persistent-claim, ephemeral], description: "persistent-claim: volumes that outlive their pods. ephemeral: the pods' own disks, deleted with the pods."}
                  size: {type: string, maxLength: 20, pattern: '^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$', description: "Size of each broker's volume. You can increase it later."}
                  autoGrow:
                    description: "Lets all volumes grow before one of them is full. storage.size stays as it is. Has no effect on the local backend."
                    type: object
                    required: [maxSize]
                    properties:
                      maxSize: {type: string, maxLength: 20, pattern: '^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$', description: "Size at which the volumes stop growing."}
                      atPercent: {type: integer, format: int32, minimum: 1, maximum: 99, default: 80, description: "The volumes grow once the disk of a broker is fuller than this."}
                  class: {type: string, maxLength: 253, description: "Storage class of the volumes. Default: the Kubernetes cluster's default class."}
                  deleteClaim: {type: boolean, default: false, description: "Whether a volume is deleted when its broker or the cluster is removed."}
                  replaceLostAfterSeconds: {type: integer, format: int32, minimum: 60, maximum: 86400, description: "Seconds after which a broker gets an empty volume, if its volume is on the disk of a node that is gone. The other brokers must have all its data. Default: never."}
              listeners:
                description: "Listeners for Kafka clients. In a cluster without TLS, authentication and authorization, the operator connects through the first one."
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
                    name: {type: string, pattern: '^[a-z0-9]{1,11}$', description: "Name of the listener. The names of its ports and Services contain it."}
                    port: {type: integer, format: int32, minimum: 1024, maximum: 65535, description: "Port on the brokers' pods. For clients outside the Kubernetes cluster, status.listeners has the addresses and ports."}
                    type: {type: string, enum: [internal, clusterip, nodeport, loadbalancer], description: "internal: for clients inside the Kubernetes cluster. nodeport, loadbalancer: for clients outside it. clusterip: one Service per broker, for proxies that forward clients."}
                    tls: {type: boolean, default: false, description: "Whether connections are encrypted."}
                    certificate:
                      description: "Certificate of the listener. Default: one from the operator's own authority, which is in the Secret CLUSTER-cluster-ca-cert."
                      type: object
                      properties:
                        secretRef:
                          description: "Secret of type kubernetes.io/tls in this namespace, such as one from cert-manager. Brokers take a new certificate without a restart."
                          type: object
                          required: [name]
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                        certificateFile: {type: string, maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$', description: "Key of that Secret which has the certificate. Default: tls.crt."}
                        keyFile: {type: string, maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$', description: "Key of that Secret which has the private key. Default: tls.key."}
                        dnsNames:
                          description: "More host names for the operator's own certificate. It always has the addresses that clients are told."
                          type: array
                          maxItems: 100
                          x-kubernetes-list-type: set
                          items: {type: string, maxLength: 253, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'}
                    authentication:
                      description: "Ways in which KafkaUsers log in. A client needs one of them. Default: all clients get in, as user ANONYMOUS."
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
                          type: {type: string, maxLength: 20, enum: [scram-sha-512, tls, service-account, oauth], description: "scram-sha-512: a password. tls: a certificate. service-account: the token of a Kubernetes service account. oauth: a signed token (JWT) of an OAuth 2.0 or OpenID Connect provider."}
                          oauth:
                            description: "For type oauth: the tokens that log in. The name in a token is that of the user, who needs a KafkaUser only for ACLs and quotas."
                            type: object
                            required: [issuer, jwksURL, audiences]
                            properties:
                              issuer: {type: string, maxLength: 2000, pattern: '^[!-#%-~]+$', description: "Claim iss that tokens must have."}
                              jwksURL: {type: string, maxLength: 2000, pattern: '^https://[!-#%-~]+$', description: "URL of the provider's public keys, which is jwks_uri in its discovery document."}
                              audiences:
                                description: "Tokens must have one of these in their claim aud. '*' accepts tokens for any audience."
                                type: array
                                minItems: 1
                                maxItems: 20
                                x-kubernetes-list-type: set
                                items: {type: string, maxLength: 500, pattern: '^[!-#%-+.-~-]+$'}
                              usernameClaim: {type: string, maxLength: 253, pattern: '^[!-#%-~]+$', description: "Claim that has the user's name. Default: sub."}
                          caSecretRef:
                            description: "Secret in this namespace with the key ca.crt. For type tls: more authorities of client certificates, and optionally revocation lists in ca.crl. For type oauth: the authorities of jwksURL, instead of those of the system."
                            type: object
                            required: [name]
                            properties:
                              name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                    service:
                      description: "Settings of the Services for clients outside the Kubernetes cluster. In the values of annotations and labels and in nodePort, {id} stands for the broker's id, and {id+9100} for the sum of the id and 9100."
                      type: object
                      properties:
                        annotations: {type: object, additionalProperties: {type: string}, description: "Annotations, such as those that configure a cloud's load balancers."}
                        labels: {type: object, additionalProperties: {type: string}, description: "Labels in addition to the operator's own."}
                        loadBalancerClass: {type: string, minLength: 1, maxLength: 253, description: "Implementation of the load balancers. Kubernetes cannot change the class of an existing Service."}
                        loadBalancerSourceRanges:
                          description: "Addresses from which load balancers accept clients, such as 10.0.0.0/8. Default: all addresses."
                          type: array
                          maxItems: 100
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                            maxLength: 49
                            x-kubernetes-validations:
                            - {rule: "self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$') || self.matches('^[0-9a-fA-F:.]*:[0-9a-fA-F:.]*/[0-9]{1,3}$')", message: "must be a range of addresses such as 10.0.0.0/8"}
                        externalTrafficPolicy: {type: string, enum: [Cluster, Local], description: "Local: only the node of the broker accepts clients, and the broker sees their addresses. Cluster: all nodes forward clients. Default: Local for nodeport, Cluster for loadbalancer."}
                        allocateLoadBalancerNodePorts: {type: boolean, description: "Whether Services of type loadbalancer also have node ports. Some load balancers need none. Default: true."}
                        nodePort: {x-kubernetes-int-or-string: true, maxLength: 20, description: "Node port of each broker, such as {id+31000}. Default: Kubernetes chooses free ports."}
                        externalDNS: {type: boolean, default: false, description: "Whether the Services have the annotation from which external DNS makes records for advertised.host and bootstrap.host."}
                    advertised:
                      description: "Address of each broker that clients are told. Default: the address of its Service. In host and port, {id} stands for the broker's id, and {id+9100} for the sum of the id and 9100."
                      type: object
                      properties:
                        host: {type: string, minLength: 1, maxLength: 253, description: "Host name or IP address, such as broker-{id}.kafka.example.com."}
                        port: {x-kubernetes-int-or-string: true, maxLength: 20, description: "Port, if a proxy or Gateway has another one than the broker's Service."}
                        nodeAddress: {type: string, enum: [ExternalIP, InternalIP, Hostname, ExternalDNS, InternalDNS], description: "For type nodeport: which address of a node clients are told. Default: the address that its pods know, which is mostly the internal one."}
                    bootstrap:
                      description: "One address for the first connection of clients. The types nodeport and loadbalancer get a Service for it, with the settings of the brokers' Services. Default: the addresses of the first brokers."
                      type: object
                      properties:
                        host: {type: string, minLength: 1, maxLength: 253, description: "Host name or IP address that status.listeners shows. Default: the address of the Service."}
                        port: {type: integer, format: int32, minimum: 1, maximum: 65535, description: "Port that status.listeners shows, if a proxy or Gateway has another one than the Service."}
                        nodePort: {type: integer, format: int32, minimum: 1, maximum: 65535, description: "Node port. Default: Kubernetes chooses a free port."}
                        annotations: {type: object, additionalProperties: {type: string}, description: "Annotations of this Service or Ingress, in addition to those of service.annotations that have no {id}."}
                    ingress:
                      description: "Makes the operator create an Ingress for each broker's advertised.host, and one for bootstrap.host. The Ingress controller must pass TLS through. Clients are told port 443 by default."
                      type: object
                      properties:
                        className: {type: string, minLength: 1, maxLength: 253, description: "Name of the IngressClass. Default: the Kubernetes cluster's default class."}
                        annotations: {type: object, additionalProperties: {type: string}, description: "Annotations, in addition to those that ask ingress-nginx and HAProxy to pass TLS through. {id} stands for the broker's id."}
                    tlsRoute:
                      description: "Makes the operator create a TLSRoute for each broker's advertised.host, and one for bootstrap.host. Needs Gateway API 1.5 or later. Clients are told port 443 by default."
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
                              namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the Gateway. Default: that of the cluster."}
                              sectionName: {type: string, minLength: 1, maxLength: 253, description: "Listener of the Gateway. Default: all that accept the route."}
              config:
                type: object
                description: "Broker properties, by their Kafka names."
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
              resources:
                description: "Resources of each broker's container."
                type: object
                properties:
                  requests: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resources that a node must have free to run a broker."}
                  limits: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}, description: "Resources that a broker must not exceed."}
              rack:
                description: "Rack awareness: replicas of a partition are spread over racks, and consumers can read from a replica in their own rack."
                type: object
                required: [topologyKey]
                properties:
                  topologyKey: {type: string, minLength: 1, maxLength: 253, description: "Node label whose value is the rack, such as topology.kubernetes.io/zone."}
              autoscaling:
                description: "Recommends or sets the number of brokers, based on their CPU and disk usage. Has no effect on the local backend."
                type: object
                x-kubernetes-validations:
                - {rule: "!has(self.minReplicas) || !has(self.maxReplicas) || self.minReplicas <= self.maxReplicas", message: "minReplicas must not be larger than maxReplicas"}
                properties:
                  mode: {type: string, enum: [Advise, Auto], default: Advise, description: "Advise: status.autoscaling recommends a number of brokers. Auto: the operator changes spec.replicas; leave spec.replicas out of manifests that you apply repeatedly."}
                  minReplicas: {type: integer, format: int32, minimum: 1, description: "Minimum number of brokers. Without it, mode Auto never removes a broker."}
                  maxReplicas: {type: integer, format: int32, minimum: 1, maximum: 1000, description: "Maximum number of brokers. Without it, mode Auto never adds a broker."}
                  targetCPUPercent: {type: integer, format: int32, minimum: 10, maximum: 90, default: 60, description: "Target for the brokers' average CPU usage, in percent of their CPU limit, or of their node's CPUs if they have no limit."}
                  targetDiskPercent: {type: integer, format: int32, minimum: 10, maximum: 90, default: 70, description: "Target for the average usage of the brokers' volumes, in percent."}
                  upAfterSeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 180, description: "Seconds for which the brokers must be too busy before mode Auto adds brokers."}
                  downAfterSeconds: {type: integer, format: int32, minimum: 0, maximum: 86400, default: 1800, description: "Seconds for which one broker fewer must be enough before mode Auto removes a broker."}
              metrics:
                description: "Metrics that the brokers export to Prometheus."
                type: object
                properties:
                  strimziCompatible: {type: boolean, default: false, description: "Also export the metrics under the names that Strimzi's dashboards use."}
              podMonitor:
                description: "PodMonitor for the Prometheus Operator, which collects the metrics of the brokers."
                type: object
                properties:
                  enabled: {type: boolean, default: true, description: "Whether the operator creates the PodMonitor."}
                  labels: {type: object, additionalProperties: {type: string}, description: "Additional labels of the PodMonitor."}
              podDisruptionBudget:
                description: "PodDisruptionBudget of a cluster with several brokers. It lets drained nodes take away one broker at a time."
                type: object
                properties:
                  enabled: {type: boolean, default: true, description: "Whether the operator creates the PodDisruptionBudget."}
                  labels: {type: object, additionalProperties: {type: string}, description: "Additional labels of the PodDisruptionBudget."}
              networkPolicy:
                description: "NetworkPolicy that admits only brokers and the operator to the port between brokers."
                type: object
                properties:
                  enabled: {type: boolean, default: true, description: "Whether the operator creates the NetworkPolicy."}
                  labels: {type: object, additionalProperties: {type: string}, description: "Additional labels of the NetworkPolicy."}
              maintenanceWindows:
                type: array
                maxItems: 50
                description: "Times in UTC at which the operator may restart brokers for changes that can wait. Default: always."
                items:
                  type: object
                  required: [start, hours]
                  properties:
                    days:
                      type: array
                      minItems: 1
                      maxItems: 7
                      x-kubernetes-list-type: set
                      description: "Days on which the window begins. Default: every day."
                      items: {type: string, enum: [Mon, Tue, Wed, Thu, Fri, Sat, Sun]}
                    start: {type: string, maxLength: 5, pattern: '^([01][0-9]|2[0-3]):[0-5][0-9]$', description: "Time at which the window begins, in UTC, such as 02:00."}
                    hours: {type: integer, format: int32, minimum: 1, maximum: 24, description: "Length of the window in hours. It may end on the next day."}
              topicNamespaces:
                type: array
                maxItems: 100
                x-kubernetes-list-type: set
                description: "Other namespaces whose KafkaTopics may refer to this cluster. '*' allows all namespaces."
                items: {type: string, minLength: 1, maxLength: 63}
              userNamespaces:
                type: array
                maxItems: 100
                x-kubernetes-list-type: set
                description: "Other namespaces whose KafkaUsers may refer to this cluster. '*' allows all namespaces. Without namespacePrefixes, a KafkaUser can give itself any permission."
                items: {type: string, minLength: 1, maxLength: 63}
              namespacePrefixes:
                description: "Limits the KafkaTopics and KafkaUsers of other namespaces to names with certain prefixes: names of topics, user names, and the resources of ACLs. If the list has entries, a namespace without one can use no name. Default: no limit."
                type: array
                maxItems: 100
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [namespace]
                items:
                  type: object
                  required: [namespace, prefixes]
                  properties:
                    namespace: {type: string, minLength: 1, maxLength: 63, description: "Name of the namespace. '*' stands for all namespaces without an entry of their own."}
                    prefixes:
                      description: "Prefixes that the namespace may use. {namespace} stands for its name."
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items: {type: string, maxLength: 249, pattern: '^([a-zA-Z0-9._-]|[{]namespace[}])+$'}
              authorization:
                description: "Limits users to the rights that their ACLs give them."
                type: object
                required: [enabled]
                properties:
                  enabled: {type: boolean, description: "Whether the brokers enforce ACLs."}
                  superUsers:
                    description: "Names of users that ACLs do not limit. ANONYMOUS stands for the clients of listeners without authentication."
                    type: array
                    maxItems: 100
                    x-kubernetes-list-type: set
                    items: {type: string, maxLength: 253, pattern: '^[a-zA-Z0-9._@-]+$'}
                  allowIfNoAcl: {type: boolean, default: false, description: "Whether all users may do everything with a resource that has no ACL."}
              brokerTls:
                type: boolean
                description: "Whether brokers and the operator use mutual TLS among themselves. Without this field, a new cluster uses it if its brokers have the operator's image, and a running cluster stays as it is. A change restarts each broker three times. Listeners with tls or authentication, and authorization, always need it."
              certificates:
                description: "Times for the operator's own certificates. It renews each after two thirds of its life, without a restart."
                type: object
                properties:
                  authorityDays: {type: integer, format: int32, minimum: 30, maximum: 7300, default: 1825, description: "Life of a certificate authority in days."}
                  days: {type: integer, format: int32, minimum: 1, maximum: 3650, default: 365, description: "Life of the certificates of brokers and KafkaUsers in days."}
                  overlapSeconds: {type: integer, format: int32, minimum: 0, maximum: 31536000, default: 604800, description: "Seconds that applications have to load their changed Secrets, in each of the two stages in which a new authority replaces the old one."}
              template:
                type: object
                description: "Fields to merge into the objects that the operator creates."
                properties:
                  pod:
                    description: "Metadata and spec to merge into the brokers' pods."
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
                  service: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Metadata and spec to merge into each Service for clients. Fields that a type of Service does not have are left out there."}
          status:
            description: "Observed state of the cluster."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "Generation of the specification that this status describes."}
              conditions:
                description: "Ready: all brokers are ready, and all partitions can be read and written. Available: all partitions serve clients, even while a broker restarts. Progressing: the operator is changing the cluster. Reconciling: the cluster is not as specified yet. Stalled: it stays so until you change something. Warning: a problem that needs attention but blocks nothing. UpdateAvailable: this operator would create the brokers' pods differently."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Reason for the status, in one word."}
                    message: {type: string, description: "Explanation of the status, and what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "Generation of the specification that the condition describes."}
              checkedAt: {type: string, format: date-time, description: "Time at which the operator last compared this status with the brokers. A running operator renews it every 30 seconds."}
              replicas: {type: integer, format: int32, description: "Number of broker pods."}
              readyReplicas: {type: integer, format: int32, description: "Number of ready brokers."}
              brokersReady: {type: string, description: "Ready brokers out of spec.replicas, such as 2/3."}
              selector: {type: string, description: "Label selector of the brokers' pods."}
              clusterId: {type: string, description: "Kafka cluster ID, which clients and data directories use."}
              version: {type: string, description: "Version of the operator that runs the cluster."}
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
                    bootstrapServers: {type: string, description: "Value of bootstrap.servers for clients of this listener."}
              brokers:
                description: "State of each broker, as the cluster's controller reports it."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [id]
                items:
                  type: object
                  required: [id]
                  properties:
                    id: {type: integer, format: int32, description: "The broker's node.id."}
                    pod: {type: string, description: "Name of the broker's pod."}
                    ready: {type: boolean, description: "Whether the broker is ready."}
                    leaders: {type: integer, format: int32, description: "Number of partitions that the broker leads."}
                    partitions: {type: integer, format: int32, description: "Number of replicas on the broker."}
                    rack: {type: string, description: "Rack of the broker's node."}
              rollout:
                description: "Progress towards the current specification, and what blocks it."
                type: object
                properties:
                  revision: {type: string, description: "Hash of the pod template that the specification produces."}
                  done: {type: integer, format: int32, description: "Number of ready brokers that run the current pod template."}
                  total: {type: integer, format: int32, description: "Number of broker pods."}
                  progress: {type: string, description: "Brokers that are up to date, out of all brokers, such as 2/3."}
                  current: {type: string, nullable: true, description: "Pod that is being restarted."}
                  blockedBy:
                    description: "What blocks the next step of the rollout."
                    type: array
                    x-kubernetes-list-type: atomic
                    items:
                      type: object
                      properties:
                        rule: {type: string, description: "Name of the rule that blocks the step, for programs."}
                        object: {type: string, description: "Object that blocks the step."}
                        message: {type: string, description: "Explanation for people."}
                        since: {type: string, format: date-time, description: "Time at which the step became blocked."}
              autoscaling:
                description: "Recommended number of brokers, if spec.autoscaling is set."
                type: object
                properties:
                  replicas: {type: integer, format: int32, description: "Recommended number of brokers."}
                  reason: {type: string, description: "Explanation of the recommendation."}
                  since: {type: string, format: date-time, description: "Time at which the recommendation became higher than, lower than or equal to spec.replicas."}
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
        description: "A Kafka topic that the operator keeps in line with its specification."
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
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Default: the KafkaTopic's own namespace. For another namespace, topicNamespaces of the KafkaCluster must allow the KafkaTopic's."}
              topicName: {type: string, minLength: 1, maxLength: 249, pattern: '^[a-zA-Z0-9._-]+$', description: "Name of the topic in Kafka. Default: metadata.name.",
                x-kubernetes-validations: [{rule: "self != '.' && self != '..'", message: "topicName must not be . or .."}]}
              partitions: {type: integer, format: int32, minimum: 1, maximum: 100000, default: 1, description: "Number of partitions. You can increase it, but not decrease it."}
              replicas: {type: integer, format: int32, minimum: 1, maximum: 32767, description: "Number of replicas of each partition. When you change it, the topic serves clients while replicas are added or removed. Default: the cluster's default.replication.factor."}
              config:
                type: object
                description: "Topic properties, by their Kafka names."
                additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
              deletionPolicy: {type: string, enum: [Delete, Retain], default: Delete, description: "What happens to the topic when its KafkaTopic is deleted. Delete: the topic is deleted. Retain: the topic stays."}
          status:
            description: "Observed state of the topic."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "Generation of the specification that this status describes."}
              conditions:
                description: "Ready: the topic serves clients, and it matches its specification or is being changed to match it. Reconciling: the topic waits for something. Stalled: the topic cannot be as specified until you change something."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Reason for the status, in one word."}
                    message: {type: string, description: "Explanation of the status, and what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "Generation of the specification that the condition describes."}
              topicId: {type: string, description: "Topic ID in Kafka. A topic that is deleted and created again has a new ID."}
              partitions: {type: integer, format: int32, description: "Number of partitions."}
              replicas: {type: integer, format: int32, description: "Number of replicas of each partition."}
              configKeys:
                type: array
                x-kubernetes-list-type: set
                description: "Properties that the operator set from spec.config and has not removed since."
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
        description: "A user of a Kafka cluster: its ways to log in, its rights and its quotas."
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
                  namespace: {type: string, minLength: 1, maxLength: 63, description: "Namespace of the KafkaCluster. Default: the KafkaUser's own namespace. For another namespace, userNamespaces of the KafkaCluster must allow the KafkaUser's."}
              username: {type: string, minLength: 1, maxLength: 253, pattern: '^[a-zA-Z0-9._@-]+$', description: "Name of the user in Kafka, without User:. Default: metadata.name."}
              authentication:
                description: "Ways to log in. All of them lead to the same user. Without any, the KafkaUser sets only rights and quotas."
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
                    type: {type: string, enum: [scram-sha-512, tls, service-account], description: "scram-sha-512: a password. tls: a certificate. service-account: the token of a Kubernetes service account."}
                    secretRef:
                      description: "Secret in this namespace with the password. Default: the operator makes a password."
                      type: object
                      required: [name]
                      properties:
                        name: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret."}
                        key: {type: string, minLength: 1, maxLength: 253, default: password, description: "Key of the password in the Secret."}
                    subject: {type: string, minLength: 1, maxLength: 900, description: "Subject of a certificate from another authority, such as CN=billing,O=shop. The listener's caSecretRef must name that authority. Default: the operator issues a certificate."}
                    name: {type: string, minLength: 1, maxLength: 253, pattern: '^[a-z0-9.-]+$', description: "Name of a service account in this namespace."}
              acls:
                description: "Rights of the user. They have an effect if the KafkaCluster has authorization."
                type: array
                maxItems: 400
                x-kubernetes-list-type: atomic
                items:
                  type: object
                  required: [resource, operations]
                  properties:
                    resource:
                      description: "Topics, groups or transactional ids by name, or the cluster."
                      type: object
                      required: [type]
                      x-kubernetes-validations:
                      - {rule: "has(self.name) || self.type == 'cluster'", message: "a resource needs a name; '*' stands for all names"}
                      properties:
                        type: {type: string, enum: [topic, group, cluster, transactionalId], description: "Type of the resource."}
                        name: {type: string, minLength: 1, maxLength: 1024, description: "Name of the resource. '*' stands for all names."}
                        patternType: {type: string, enum: [literal, prefix], default: literal, description: "literal: the resource has this name. prefix: its name begins with this name."}
                    operations:
                      description: "Operations that the rule is about."
                      type: array
                      minItems: 1
                      maxItems: 11
                      x-kubernetes-list-type: atomic
                      items: {type: string, enum: [All, Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite]}
                    host: {type: string, minLength: 1, maxLength: 49, default: "*", description: "IP address of clients, or a range such as 10.0.0.0/8. '*' stands for all addresses."}
                    type: {type: string, enum: [allow, deny], default: allow, description: "Whether the rule allows or denies the operations. A denial wins."}
              quotas:
                description: "Limits of the user on each broker."
                type: object
                properties:
                  producerByteRate: {type: integer, format: int64, minimum: 1, description: "Bytes per second that the user may produce."}
                  consumerByteRate: {type: integer, format: int64, minimum: 1, description: "Bytes per second that the user may fetch."}
                  requestPercentage: {type: integer, format: int64, minimum: 1, description: "Time that the user's requests may take, in percent of one thread."}
                  controllerMutationRate: {type: integer, format: int64, minimum: 1, description: "Partitions per second that the user may create or delete."}
              listener: {type: string, pattern: '^[a-z0-9]{1,11}$', description: "Listener whose address is in the Secret. Default: the first listener that offers one of the user's ways to log in."}
              secretName: {type: string, minLength: 1, maxLength: 253, description: "Name of the Secret with the settings for clients. Default: metadata.name, followed by -kafka."}
              previousPasswordSeconds: {type: integer, format: int32, minimum: 0, maximum: 2000000, default: 3600, description: "Seconds for which the previous password still works after a change. 0 ends it at once."}
              deletionPolicy: {type: string, enum: [Delete, Retain], default: Delete, description: "What happens when the KafkaUser is deleted. Delete: its credentials, rights, quotas and Secret are deleted. Retain: they stay."}
          status:
            description: "Observed state of the user."
            type: object
            default: {observedGeneration: -1}  # tells GitOps tools that the operator has not seen the object yet
            properties:
              observedGeneration: {type: integer, format: int64, description: "Generation of the specification that this status describes."}
              conditions:
                description: "Ready: the brokers know the user, and its Secret is current. Reconciling: the user waits for something. Stalled: the user cannot be as specified until you change something."
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string, description: "Type of the condition."}
                    status: {type: string, enum: ["True", "False", Unknown], description: "Whether the condition holds."}
                    reason: {type: string, description: "Reason for the status, in one word."}
                    message: {type: string, description: "Explanation of the status, and what to do about it."}
                    lastTransitionTime: {type: string, format: date-time, description: "Time when the condition's status last changed."}
                    observedGeneration: {type: integer, format: int64, description: "Generation of the specification that the condition describes."}
              username: {type: string, description: "Name of the user in Kafka."}
              secretName: {type: string, description: "Name of the Secret with the settings for clients."}
              certificateExpires: {type: string, format: date-time, description: "End of the user's certificate. The operator renews it after two thirds of its life."}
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
  resources: [kafkaclusters, kafkaclusters/scale, kafkatopics, kafkausers]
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
- {apiGroups: [millrace.dev], resources: [kafkaclusters, kafkaclusters/scale, kafkatopics, kafkausers], verbs: [get, list, watch]}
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
  - {apiGroups: [millrace.dev], resources: [kafkaclusters], verbs: [get, list, watch]}
  - {apiGroups: [millrace.dev], resources: [kafkaclusters/status], verbs: [update]}
  - {apiGroups: [millrace.dev], resources: [kafkaclusters/scale], verbs: [patch]}
  - {apiGroups: [millrace.dev], resources: [kafkaclusters/finalizers], verbs: [update]}
  - {apiGroups: [millrace.dev], resources: [kafkatopics], verbs: [get, list, watch, update]}
  - {apiGroups: [millrace.dev], resources: [kafkatopics/status], verbs: [update]}
  - {apiGroups: [millrace.dev], resources: [kafkausers], verbs: [get, list, watch, update]}
  - {apiGroups: [millrace.dev], resources: [kafkausers/status], verbs: [update]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, create, patch, delete]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [services], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, list, watch, create, patch]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch, delete]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [get, list, create, update]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [list, create, patch, delete]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, create, patch, delete]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list, create, patch, delete]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [tlsroutes], verbs: [list, create, patch, delete]}
  - {apiGroups: [monitoring.coreos.com], resources: [podmonitors], verbs: [list, create, patch, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, patch, delete]}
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
- {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get], resourceNames: [kafkatopics.millrace.dev, kafkausers.millrace.dev]}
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
# The lease elects the active operator when several run.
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
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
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
