#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/convert/convert.h"
#include "cli/convert/field_rules.h"
#include "cli/convert/notes.h"
#include "cli/convert/placeholders.h"

// The parts of a conversion, one a file. They copy values of a wrong type as they are: the check of the result refuses
// them.
namespace millrace::convert {

using kube::Json;

inline constexpr std::string_view kStrimzi = "strimzi.io/";  // in names of labels, annotations and API groups
inline constexpr std::string_view kClusterLabel = "strimzi.io/cluster";

using Users = std::vector<std::pair<const Source*, const Source*>>;  // KafkaUsers, each with its Kafka or null

// cluster.cc: the KafkaCluster of a Kafka and its node pools. `pools` is empty for clusters of the time of ZooKeeper.
// Error: invalid_argument if the input lacks the brokers.
Result<Json> cluster_of(const Source& kafka, const std::vector<const Source*>& pools, Notes& notes);

// topic.cc: the KafkaTopic of a KafkaTopic; null if Strimzi's operator does not manage the topic, or Millrace's brokers
// do. `cluster` is the Kafka that the topic belongs to; null if it is not in the input.
Json topic_of(const Source& topic, const Source* cluster, Notes& notes);

// user.cc: the KafkaUser of a KafkaUser, whose own Secret is none of `secrets`. `cluster` is as for topics. Error:
// invalid_argument if the meaning of an ACL is unclear.
Result<Json> user_of(const Source& user, const Source* cluster, const std::set<std::string>& secrets, Notes& notes);
// The name and the key of the Secret in which a user of Strimzi has its password or certificate.
Json secret_of(const Source& user, const Source* cluster);

// marks.cc: labels or annotations without those of Strimzi, kubectl and tools that deploy.
Json marks_of_users(const Json& marks);
// The metadata of a new object: name, namespace, and the user's labels and annotations.
Json metadata_of(const kube::Object& source);
// The namespace that an object has in the input.
std::string written_namespace(const Source& source);
// Whether two objects share a namespace. A manifest without one goes with those that name one.
bool are_together(const kube::Object& a, const kube::Object& b);
// Whether Kubernetes allows the characters of this name for a Secret or a custom resource.
bool is_object_name(std::string_view name);
// A valid name for a resource that resembles `text`.
std::string object_name_like(std::string_view text);

// No listener loses its TLS or its login.
Json listeners_of(const Json& listeners, const std::string& cluster, Notes& notes);
// listener.cc: one listener, without its protection. `at` is its path.
Json listener_of(const Json& given, const std::string& at, const std::string& cluster, Notes& notes);

// storage.cc: spec.storage of a KafkaCluster, from the storage of a node pool. `at` is its path.
struct BrokerStorage {
  Json spec;
  double bytes = 0;  // 0: ephemeral
};
BrokerStorage storage_of(const Json& storage, const std::string& at, Notes& notes);

// pods.cc: spec.template of a KafkaCluster, and some fields beside it, from a template at the path `at`.
void add_template(const Json& given, std::string_view at, Json& into, Notes& notes);
// Applies `own` together with the rules that the templates of brokers and workers share.
void apply_template_rules(std::span<const Rule> own, const Json& given, std::string_view at, Json& into, Notes& notes);

// properties.cc: the properties that have an effect on brokers, or on a topic.
Json broker_properties(const Json& config, Notes& notes);
Json topic_properties(const Json& config, Notes& notes);

// connect.cc: a KafkaConnect must pass this check before the functions below, or Placeholders, read it.
Status check_connect_lists(const Json& connect);
// The Kafka that Strimzi makes a Service of this name for; "" if there is none.
std::string_view kafka_of_service(std::string_view service);
// The clusterRef for a KafkaConnect's bootstrapServers; null if they name no Kafka.
Json cluster_ref_of(const Source& connect, Notes& notes);
// The KafkaConnect of a KafkaConnect. Its connectors must have used `placeholders` before.
Result<Json> workers_of(const Source& connect, Json cluster_ref, const Users& users, Placeholders& placeholders,
                        Notes& notes);

// connect_java.cc: from spec.jvmOptions and from spec.logging.loggers.
void add_jvm_options(const Json& given, Json& spec, Notes& notes);
void add_log_levels(const Json& given, Json& spec, Notes& notes);

// connect_plugins.cc: from the fields plugins and build of the spec `given`.
void add_plugins(const Json& given, Json& spec, Notes& notes);

// connect_pods.cc: the lists env, volumes and volumeMounts, from the template and from externalConfiguration.
Json attachments_of(const Json& connect);
// The member `secret` of the volume that `mount` mounts as a whole; null if there is none.
const Json& mounted_secret(const Json& attachments, const Json& mount);
// Adds to `secrets` those that are mounted where the operator would mount them.
void add_worker_template(const Json& connect, Json& spec, std::set<std::string>& secrets, Notes& notes);

// connector.cc: the KafkaConnector of a KafkaConnector.
Result<Json> connector_of(const Source& connector, Placeholders& placeholders, Notes& notes);
// For both kinds: the properties that have a value. Error: invalid_argument if one is no scalar; it quotes no value.
Result<Json> connect_properties(const Json& config, Notes& notes);
// For both kinds: like metadata_of(), but a paused resource stays paused.
Json connect_metadata(const kube::Object& source, Notes& notes);

// plain_files.cc: the KafkaConnector of a kPlainConnector, for the KafkaConnect `connect`.
Result<Json> plain_connector_of(const Source& connector, const std::string& connect, Notes& notes);

// mirror_maker.cc: a KafkaMirror for each flow of a KafkaMirrorMaker2 or of kPlainMirrors. `cluster` may be "".
Result<std::vector<Json>> mirrors_of(const Source& maker, const std::string& cluster, Notes& notes);

}  // namespace millrace::convert
