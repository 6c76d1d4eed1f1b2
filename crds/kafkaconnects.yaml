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
              image: {type: string, minLength: 1, maxLength: 1024, default: "apache/kafka:4.3.1", description: "Image of the workers. It must have Apache Kafka 4.2 or later in `/opt/kafka`."}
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
                description: "Compute resources of each worker's container."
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
                description: "Conditions of the workers. Each has the following meaning when it is true.\n- `Ready`: All workers are healthy and run the current spec.\n- `Reconciling`: The operator is changing the workers, or waits for something that the reason names.\n- `Stalled`: The workers cannot become ready until you intervene."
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
