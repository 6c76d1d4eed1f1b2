#pragma once

#include <array>
#include <nlohmann/json.hpp>
#include <string_view>

#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_connector.h"
#include "operator/api/kafka_group.h"
#include "operator/api/kafka_mirror.h"
#include "operator/api/kafka_schema.h"
#include "operator/api/kafka_topic.h"
#include "operator/api/kafka_user.h"
#include "operator/api/schema.h"
#include "operator/kube/object.h"

namespace millrace::api {

// Fills the struct from the JSON of a valid object. Members that are absent in the JSON stay unchanged.
void read_spec(const kube::Json& spec, KafkaClusterSpec& into);
void read_spec(const kube::Json& spec, KafkaTopicSpec& into);
void read_spec(const kube::Json& spec, KafkaUserSpec& into);
void read_spec(const kube::Json& spec, KafkaGroupSpec& into);
void read_spec(const kube::Json& spec, KafkaMirrorSpec& into);
void read_spec(const kube::Json& spec, KafkaSchemaSpec& into);
void read_spec(const kube::Json& spec, KafkaConnectSpec& into);
void read_spec(const kube::Json& spec, KafkaConnectorSpec& into);

kube::Json to_json(const NetworkPeer& peer);

// Reads only the metadata, so the object may be invalid.
template <class Resource>
Resource read_identity(const kube::Object& given) {
  Resource result;
  result.object = with_defaults(given);
  result.name_space = given.name_space();
  result.name = given.name();
  result.uid = given.uid();
  result.generation = given.generation();
  result.is_deleting = given.is_deleting();
  return result;
}

// Converts an object to its type: adds defaults, checks the schema, and reads the fields. Errors: those of the check.
template <class Resource>
Result<Resource> read_resource(const kube::Object& given) {
  auto result = read_identity<Resource>(given);
  TRY(check_object(without_status(result.object), nullptr));
  read_spec(result.object.json().at("spec"), result);
  return result;
}

// The names of the enumerators in manifests, by value.
inline constexpr std::array<std::string_view, 2> kStorageWords{"ephemeral", "persistent-claim"};
inline constexpr std::array<std::string_view, 2> kDeletionWords{"Delete", "Retain"};

}  // namespace millrace::api
