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
