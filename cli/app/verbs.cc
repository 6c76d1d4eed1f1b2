// The verbs of the command, in the order of its help.

#include "cli/app/verbs.h"

#include "cli/access/verbs.h"
#include "cli/app/completion.h"
#include "cli/app/version.h"
#include "cli/bench/verbs.h"
#include "cli/cluster/verbs.h"
#include "cli/console/verbs.h"
#include "cli/groups/verbs.h"
#include "cli/mirrors/verbs.h"
#include "cli/records/verbs.h"
#include "cli/schemas/verbs.h"
#include "cli/scripts/kafka_scripts.h"
#include "cli/topics/verbs.h"

namespace millrace::cli {

void add_verbs(CLI::App& app, CommandLine& line) {
  add_local_verbs(app, line.local);
  add_object_verbs(app, line.objects);
  add_topic_verbs(app, line.cluster);
  add_records_verbs(app, line.cluster);
  add_schema_verbs(app, line.cluster);
  add_group_verbs(app, line.cluster);
  add_config_verbs(app, line.cluster);
  add_acl_verbs(app, line.cluster);
  add_user_verbs(app, line.cluster);
  add_quota_verbs(app, line.cluster);
  add_reassign_verbs(app, line.cluster);
  add_transaction_verbs(app, line.cluster);
  add_cluster_verbs(app, line.cluster);
  add_backup_verbs(app, line.cluster);
  add_mirror_verbs(app, line.cluster);
  add_connector_verbs(app, line.connectors);
  add_bench_verb(app, line.cluster);
  add_console_verb(app, line.cluster);
  add_selector_options(app, line.cluster);
  add_kafka_topics(app, line.cluster);
  add_kafka_offsets(app, line.cluster);
  add_kafka_console(app, line.cluster);
  add_kafka_groups(app, line.cluster);
  add_kafka_configs(app, line.cluster);
  add_kafka_acls(app, line.cluster);
  add_kafka_reassign(app, line.cluster);
  add_completion_verbs(app, line.cluster);
  add_version_verb(app);
}

}  // namespace millrace::cli
