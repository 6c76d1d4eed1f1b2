#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kObjectHelp{
    VerbHelp{"apply", R"(
If any of the manifests contains an error, nothing is changed.

  $ millrace apply -f orders.yaml
  kafkatopic/orders created

With `-o json`, it prints a list of `kind`, `namespace`, `name` and `result` (`created`, `changed`
or `unchanged`).
)"},
    VerbHelp{"get", R"(
With `-o yaml` or `-o json`, the command prints complete resources.

  $ millrace get topics
  NAME    TOPIC   CLUSTER  READY  REASON      PARTITIONS  REPLICAS
  events  events  local    yes    TopicReady  3           3

`get connects` lists the groups of Kafka Connect workers. In `get connectors`, `TASKS` is the number
of running tasks out of all tasks, and `LAG` is the number of records that a sink has yet to commit.

`get brokers` shows the controller's view of each broker. It omits a column that has no values.

- `VOTES` says whether the broker is a voter in the metadata quorum.
- `LEADERS` is the number of partitions that it leads.
- `PARTITIONS` is the number of replicas that it stores, and `IN-SYNC` counts those that are in
  sync.
- `HEARD` is the time since its last heartbeat.
- `CPU` is its share of the available CPU time over the last minute (`cpuPercent` in JSON).
- `IN` and `OUT` are the bytes per second that it received and sent over the last minute, including
  replication (`receivedBytesPerSecond` and `sentBytesPerSecond`).
- `LOGS` is the size of its replicas (`logBytes`).

On Kubernetes, `get brokers` does not contact the brokers. It shows the state that the operator last
observed, without `VOTES`, `IN-SYNC` and `HEARD`. The load then comes from the KafkaCluster's
`status.load`, as it does when no local broker answers.
)"},
    VerbHelp{"describe", R"(
The command shows the object's spec, status and conditions. With `-o yaml` or `-o json`, it prints
the complete resource. Passwords in the spec appear as `[hidden]`, so do not apply this output;
`millrace get KIND -o yaml` prints resources unchanged.

  $ millrace describe topic payments
)"},
    VerbHelp{"delete", R"(
Deleting a KafkaTopic deletes the topic and its records; see docs/guides/topics.md for ways to keep
them. Deleting a KafkaCluster keeps its volumes unless `storage.deleteClaim` is `true`.

  $ millrace delete topic orders
  kafkatopic/orders is being deleted

With `-o json`, it prints a list of `kind`, `namespace`, `name` and `result` (`deleting` or
`deleted`).
)"},
    VerbHelp{"why", R"(
The command lists everything that prevents a cluster, its topics, mirrors or schemas from matching their
specs. The values in the column `RULE` are explained in docs/guides/clusters.md and
docs/guides/topics.md. It then prints the balancer's state, the autoscaler's recommendation and any
warnings.

  $ millrace why local
  Nothing is blocked: KafkaCluster local and its topics match their specifications.
  Balancing (Auto): the brokers are balanced

The list includes the cluster's connectors and Kafka Connect workers. You can also ask about one
connector and its workers, or about one KafkaConnect and its connectors:

  $ millrace why connector shop
  $ millrace why connect etl

With `-o json`, it prints `running`, `blocked` (a list of `object`, `rule`, `since` and `message`)
and `warnings` (a list of `reason` and `message`). It adds `balancing`, `autoscaling`, `backup` and
`restore` if the cluster's status has them.
)"},
    VerbHelp{"slow", R"(
The stages and the fields of `-o json` are explained in docs/operate/slow-requests.md.
)"},
    VerbHelp{"plan", R"(
The command changes nothing. `--replicas` can be from 1 to 1,000. If it is lower than the current
number, the brokers with the highest IDs would be removed.

  $ millrace plan local --replicas 4
  Plan for KafkaCluster local with 4 brokers. This is a preview; nothing was changed.
  0 leader moves and 12 replica moves would copy 53.9 MiB and take about 10 s.

A broker's load is the bytes per second that its replicas receive and send, plus a fixed number of
bytes for each request. A `leader` move copies nothing, whereas a `replica` move copies a partition
to another broker. `BEFORE` and `AFTER` list a partition's replicas with the preferred leader first.

With `-o json`, it prints these fields:

- `leaderMoves` and `replicaMoves` are the numbers of moves of each kind.
- `bytes` and `durationMs` are the bytes that the moves would copy, and the expected time.
- `brokers` is a list of `id`, `before` (`null` for a new broker) and `after` (`null` for a removed
  one). Both have `load`, `bytes`, `replicas` and `leaders`.
- `moves` has the first 1,000 moves, as a list of `topic`, `partition`, `kind` (`leader` or
  `replica`), `before` and `after`.
- `stuck` is the number of partitions that cannot leave the brokers that would be removed.
- `obstacle` says why the load would stay uneven, or is `null`.
- `doubt` says why the balancer would not act now, or is `null`.

The command reads these fields from the page `/plan` or `/plan/N` on the HTTP port of one broker,
which asks the controller. On Kubernetes, you need the permission to `get` `pods/proxy`. The page
has the status 400 for an invalid N, and 503 if the controller does not answer within 4 seconds or
if two other requests for a plan are waiting. Brokers of releases without the balancer do not have
it.
)"},
    VerbHelp{"convert", R"(
The command reports on standard error what it could not convert. For the treatment of each field,
see docs/start/strimzi.md. This converts the objects of a Kubernetes cluster:

  $ kubectl get kafka,kafkanodepool,kafkatopics.kafka.strimzi.io,kafkausers.kafka.strimzi.io -o yaml |
      millrace convert -f - > new.yaml

Convert each KafkaConnect together with its KafkaConnectors, and stop the old workers before you
apply the result.

Each file can be up to 16 MiB, which is enough for 10,000 topics.
)"},
};

}  // namespace millrace::cli
