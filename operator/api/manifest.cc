#include "operator/api/manifest.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/text_file.h"
#include "broker/base/url.h"
#include "operator/api/kafka_group.h"
#include "operator/api/kafka_topic.h"
#include "operator/api/rules.h"
#include "operator/api/schema.h"

namespace millrace::api {

namespace {

std::string place(const std::string& file, int line) { return file + ":" + std::to_string(line); }

constexpr size_t kSecretBytesMax = size_t{1} << 20;
constexpr size_t kSecretKeyLengthMax = 253;

bool is_secret_key(std::string_view key) {
  return !key.empty() && key.size() <= kSecretKeyLengthMax && key != "." && !key.starts_with("..") &&
         is_alphanumeric(key, "-_.");
}

// Returns the size of the decoded values.
size_t check_secret_values(const std::string& at, const kube::Json& values, std::vector<Problem>& problems) {
  size_t bytes = 0;
  for (const auto& [key, value] : values.items()) {
    const std::string below = std::string(at).append("/").append(key);
    // A typing error such as {password:hunter2} or {password: a,b} turns a value into a key, so these name no key.
    if (!is_secret_key(key)) {
      problems.push_back({at, "has an invalid key; a key consists of at most 253 letters, digits, '-', '_' and '.'"});
    } else if (value.is_null()) {
      problems.push_back({at, "has a key without a value; put each value in quotes"});
    } else if (!value.is_string()) {
      problems.push_back({below, "must be a string; put it in quotes"});
    } else if (at == "/stringData") {
      bytes += value.get_ref<const std::string&>().size();
    } else {
      std::string text = value.get<std::string>();
      std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
      const size_t digits = text.find_last_not_of('=') + 1;
      if (text.size() % 4 != 0 || text.size() - digits > 2 || !is_alphanumeric(text.substr(0, digits), "+/")) {
        problems.push_back({below, "is not base64; use stringData for plain text"});
      }
      bytes += digits * 3 / 4;
    }
  }
  return bytes;
}

// Checks a Secret's fields by the rules of Kubernetes. No problem quotes a value.
std::vector<Problem> secret_problems(const kube::Object& secret) {
  std::vector<Problem> problems;
  size_t bytes = 0;
  for (const auto& [name, value] : secret.json().items()) {
    if (value.is_null() || name == "apiVersion" || name == "kind") continue;
    const std::string at = "/" + name;
    if (name == "metadata") {
      if (secret.name().empty()) problems.push_back({"/metadata/name", "must be a string that is not empty"});
    } else if (name == "type") {
      if (!value.is_string()) problems.push_back({at, "must be a string"});
    } else if (name == "immutable") {
      if (!value.is_boolean()) problems.push_back({at, "must be a boolean"});
    } else if (name != "data" && name != "stringData") {
      problems.push_back({at, "is an unknown field; a Secret has its values in data or stringData"});
    } else if (!value.is_object()) {
      problems.push_back({at, "must be a map of keys to values"});
    } else {
      bytes += check_secret_values(at, value, problems);
    }
  }
  if (bytes > kSecretBytesMax) {
    problems.push_back({secret.has({"data"}) ? "/data" : "/stringData", "must have at most 1 MiB"});
  }
  return problems;
}

std::vector<Problem> problems_of(const kube::Object& object) {
  if (object.text_at({"apiVersion"}).starts_with("kafka.strimzi.io/")) {
    return {{"/apiVersion", "is that of Strimzi; `millrace convert -f FILE` writes manifests for Millrace"}};
  }
  std::vector<Problem> problems = name_problems(object);
  const std::string kind = object.kind();
  if (problems.empty() && kind == "Secret") return secret_problems(object);
  if (problems.empty() && (!kind.starts_with("Kafka") || kind == "KafkaUser")) {
    problems.push_back({"/kind", "is " + kind +
                                     "; it must be KafkaCluster, KafkaTopic, KafkaGroup, KafkaMirror, KafkaSchema, "
                                     "KafkaConnect, KafkaConnector or Secret"});
  }
  for (Problem& problem : schema_problems(object)) problems.push_back(std::move(problem));
  if (problems.empty()) problems = rule_problems(object, nullptr);
  return problems;
}

kube::Object in_namespace(const kube::Object& object, std::string_view name_space) {
  if (!object.name_space().empty()) return object;
  Json value = object.json();
  value["metadata"]["namespace"] = std::string(name_space);
  return kube::Object(std::move(value));
}

// Removes what an API server has added to an object that `kubectl get -o yaml` prints. It holds only in that cluster.
kube::Object as_written(const kube::Object& object) {
  if (object.uid().empty() && object.resource_version().empty()) return object;
  Json value = object.json();
  value.erase("status");
  for (const char* name : {"uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
                           "deletionGracePeriodSeconds", "managedFields", "ownerReferences", "finalizers"}) {
    value["metadata"].erase(name);
  }
  return kube::Object(std::move(value));
}

// Replaces a document of kind List, as `kubectl get -o yaml` prints it, by its items.
void add_expanded(YamlDocument document, std::vector<YamlDocument>& result) {
  const Json& json = document.object.json();
  const auto items = json.find("items");
  const bool is_list = document.object.kind() == "List" && items != json.end() && items->is_array() &&
                       std::all_of(items->begin(), items->end(), [](const Json& item) { return item.is_object(); });
  if (!is_list) {
    result.push_back(std::move(document));
    return;
  }
  for (size_t i = 0; i < items->size(); ++i) {
    const std::string pointer = "/items/" + std::to_string(i);
    YamlDocument item{.object = kube::Object((*items)[i]), .lines = {{"", document.line_of(pointer)}}};
    for (auto at = document.lines.lower_bound(pointer + "/");
         at != document.lines.end() && at->first.starts_with(pointer + "/"); ++at) {
      item.lines.emplace(at->first.substr(pointer.size()), at->second);
    }
    add_expanded(std::move(item), result);
  }
}

}  // namespace

Result<std::vector<YamlDocument>> read_documents(std::string_view file, std::string_view text, YamlLimits limits) {
  TRY_ASSIGN(std::vector<YamlDocument> read, read_yaml(file, text, limits));
  std::vector<YamlDocument> documents;
  for (YamlDocument& document : read) add_expanded(std::move(document), documents);
  return documents;
}

Result<std::vector<Manifest>> read_manifests(std::string_view file, std::string_view text,
                                             std::string_view name_space) {
  TRY_ASSIGN(const std::vector<YamlDocument> documents, read_documents(file, text));
  std::vector<Manifest> result;
  std::string all;
  for (const YamlDocument& document : documents) {
    const kube::Object object = with_defaults(as_written(document.object));
    for (const Problem& problem : problems_of(object)) {
      all += (all.empty() ? "" : "\n") + place(std::string(file), document.line_of(problem.pointer)) + ": " +
             words_of(problem.pointer) + " " + problem.message;
    }
    // The metadata of an invalid object may be no map.
    if (all.empty()) result.push_back({in_namespace(object, name_space), std::string(file), document.line_of("/kind")});
  }
  if (!all.empty()) return Error{Errc::invalid_argument, all + yaml_hint(text)};
  return result;
}

Status check_manifests_together(const std::vector<Manifest>& manifests) {
  std::map<kube::ObjectKey, const Manifest*> objects;
  std::map<std::string, const Manifest*> subjects;
  for (const Manifest& manifest : manifests) {
    const kube::Object& object = manifest.object;
    const auto [first, is_new] = objects.emplace(object.key(), &manifest);
    if (!is_new) {
      return Error{Errc::invalid_argument, place(manifest.file, manifest.line) + ": " + object.kind() + " " +
                                               object.name() + " is a duplicate; the first one is at " +
                                               place(first->second->file, first->second->line)};
    }
    if (object.kind() != "KafkaTopic" && object.kind() != "KafkaGroup" && object.kind() != "KafkaSchema") continue;
    const char* const noun = object.kind() == "KafkaGroup"    ? "group"
                             : object.kind() == "KafkaSchema" ? "subject"
                                                              : "topic";
    const std::string subject = std::string(noun) + " " + name_in_kafka(object);
    const auto [other, is_alone] = subjects.emplace(cluster_of(object).to_string() + "/" + subject, &manifest);
    if (!is_alone) {
      return Error{Errc::invalid_argument,
                   place(manifest.file, manifest.line) + ": " + object.kind() + " " + object.name() + " describes " +
                       subject + ", but " + object.kind() + " " + other->second->object.name() + " at " +
                       place(other->second->file, other->second->line) + " already describes that " + noun};
    }
  }
  return ok();
}

}  // namespace millrace::api
