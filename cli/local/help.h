#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kLocalHelp{
    VerbHelp{"local up", R"(
The command runs until you press Ctrl-C. It also serves the web console, by default on a free port.
With `--detach`, the cluster runs in the background, without a console.

  $ millrace local up -f deploy/local --detach

Each broker needs its own port. The broker with ID N listens on the manifest's listener port plus
100 × N, such as 9092, 9192 and 9292. If that port is in use, the broker gets another free port.

A KafkaConnect needs `--kafka-home` with Apache Kafka 4.2 or later, and Java 17 or later in JAVA_HOME
or on PATH. Its workers have the file connectors, and the plugins in the folder `plugins` of that
directory. Without the option, everything else runs.

With `-o json`, it prints the same fields as `local status`.
)"},
    VerbHelp{"local status", R"(
The command also shows what the balancer is doing, what the autoscaler recommends, and the state of
the backup and of a restore.

  $ millrace local status
  Running in ./millrace-local, operator at http://127.0.0.1:35319/readyz and /metrics
  Cluster local: ready, bootstrap 127.0.0.1:9092, schema registry http://127.0.0.1:8081
    BROKER  STATE  PID    KAFKA           RPC             HTTP            RESTARTS
    0       ready  30643  127.0.0.1:9092  127.0.0.1:9091  127.0.0.1:9404  0

With `-o json`, it prints `clusters`, `connects` and `operator`. Each cluster has `balancing`,
`autoscaling`, `backup` and `restore` if its status has them. Each KafkaConnect has its `connectors`,
and its `workers` with their addresses and log files.
)"},
    VerbHelp{"local down", R"(
Without `--purge`, the next `local up` continues with the existing data. You can run `apply` and
`delete` while the cluster is stopped, and the changes take effect at the next `local up`.

With `-o json`, it prints `directory`, `stopped` and `removed`.
)"},
};

}  // namespace millrace::cli
