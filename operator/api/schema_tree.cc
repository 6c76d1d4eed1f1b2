#include "operator/api/schema_tree.h"

#include <array>
#include <mutex>
#include <nlohmann/json.hpp>
#include <vector>

#include "operator/api/crd_texts.h"
#include "operator/api/yaml_json.h"

namespace millrace::api {

namespace {

// Schema of the standard metadata. API servers have it built in, so CRDs leave it out.
constexpr std::string_view kMetadata = R"(
type: object
properties:
  name: {type: string, minLength: 1}
  generateName: {type: string}
  namespace: {type: string}
  labels: {type: object, additionalProperties: {type: string}}
  annotations: {type: object, additionalProperties: {type: string}}
  finalizers: {type: array, items: {type: string}}
  ownerReferences: {type: array, items: {type: object}}
  managedFields: {type: array, items: {type: object}}
  uid: {type: string}
  selfLink: {type: string}
  resourceVersion: {type: string}
  generation: {type: integer}
  creationTimestamp: {type: string}
  deletionTimestamp: {type: string}
  deletionGracePeriodSeconds: {type: integer}
)";

Json read_schema(std::string_view crd) {
  const Result<std::vector<YamlDocument>> metadata = read_yaml("metadata", kMetadata);
  const Result<std::vector<YamlDocument>> documents = read_yaml("crds", crd);
  ENSURE(metadata.has_value() && documents.has_value() && documents->size() == 1);
  Json schema = documents->front().object.json().at(Json::json_pointer("/spec/versions/0/schema/openAPIV3Schema"));
  schema["properties"]["metadata"] = metadata->front().object.json();
  return schema;
}

}  // namespace

// Parsing all CRDs would take longer than the rest of a short command.
const Json* schema_of(std::string_view kind) {
  static std::array<Json, kCrdTexts.size()> schemas;
  static std::array<std::once_flag, kCrdTexts.size()> parsed;
  for (size_t i = 0; i < kCrdTexts.size(); ++i) {
    if (kCrdTexts[i].first != kind) continue;
    std::call_once(parsed[i], [i] { schemas[i] = read_schema(kCrdTexts[i].second); });
    return &schemas[i];
  }
  return nullptr;
}

}  // namespace millrace::api
