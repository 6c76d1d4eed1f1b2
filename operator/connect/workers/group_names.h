#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/connect/group.h"

// Which group ID and topics a KafkaConnect gets. Pure.
namespace millrace::kafka_connect {

// The names in the status. They are empty until the KafkaConnect has taken them.
GroupNames recorded_names(const kube::Object& connect);
void record_names(const GroupNames& names, api::KafkaConnectStatus& status);

// The recorded names, or else those of the spec, or else the defaults.
GroupNames group_names_of(const kube::Object& connect, const api::KafkaCluster& cluster);

// An annotation of the workers' pods with their cluster and names, because pods outlast their KafkaConnect.
inline constexpr const char* kWorkerGroup = "millrace.dev/group";
std::string group_annotation(const Group& group);
// A name of `group` that this pod of another KafkaConnect uses, such as "topic t"; "" if there is none.
std::string name_held_by(const kube::Object& pod, const Group& group);

bool admits_workers(const api::KafkaCluster& cluster, const std::string& name_space);

// The condition Ready if the names are invalid, or outside the prefixes of the namespace.
std::optional<plan::Condition> fault_of_names(const kube::Object& connect, const api::KafkaCluster& cluster);
// The condition Ready if one of `others` shares a name and keeps it: the one that has recorded it, or else the older.
std::optional<plan::Condition> rival_for_names(const kube::Object& connect, const std::vector<kube::Object>& others,
                                               const api::KafkaCluster& cluster);

}  // namespace millrace::kafka_connect
