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
              name: {type: string, minLength: 1, maxLength: 253, description: "Name of the connector in Kafka Connect. Defaults to `metadata.name`. Its offsets are stored under this name."}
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
              selector: {type: string, description: "Label selector of the worker pods, for autoscalers."}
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
