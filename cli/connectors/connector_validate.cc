// The verb `connector validate`.

#include <optional>

#include "broker/base/url.h"
#include "cli/connectors/worker_link.h"
#include "cli/objects/connect_views.h"
#include "cli/objects/manifests.h"
#include "cli/output/outcomes.h"
#include "cli/output/table.h"
#include "cli/session/admin_verb.h"
#include "cli/session/text_input.h"
#include "operator/api/kafka_connector.h"
#include "operator/connect/connectors/placeholders.h"

namespace millrace::cli {

namespace {

struct PropertyError {
  std::string property;  // "": the whole configuration
  std::string message;
};
using PropertyErrors = std::vector<PropertyError>;

Status add_connectors_in_file(const ConnectorCall& call, const std::string& path, std::vector<kube::Object>& all) {
  constexpr size_t kFileBytesMax = 16U << 20;
  TRY_ASSIGN(const std::string text, read_text_input(call.world.clock, path, kFileBytesMax));
  TRY_ASSIGN(const std::vector<api::YamlDocument> documents, api::read_documents(input_name(path), text));
  for (const api::YamlDocument& document : documents) {
    if (document.object.kind() != "KafkaConnector") continue;
    const std::string place = input_name(path) + ":" + std::to_string(document.line_of("/kind")) + ": ";
    if (document.object.text_at({"apiVersion"}).starts_with("kafka.strimzi.io/")) {
      return misuse(place + "this manifest is for Strimzi; `millrace convert -f FILE` translates it");
    }
    const Result<api::KafkaConnector> checked = api::KafkaConnector::from(document.object);
    if (!checked) return misuse(place + checked.error().context);
    kube::Json placed = document.object.json();
    if (checked->name_space.empty()) placed["metadata"]["namespace"] = call.line.name_space;
    all.emplace_back(std::move(placed));
  }
  return ok();
}

Result<std::vector<kube::Object>> connectors_to_validate(const ConnectorCall& call) {
  const std::string& path = call.line.path;
  if (path.empty() && call.line.name.empty()) return misuse("name a KafkaConnector, or a manifest with -f");
  if (path.empty()) {
    TRY_ASSIGN(const kube::Object object, call.named_connector());
    return std::vector{object};
  }
  const Result<std::vector<std::string>> files = path == "-" ? std::vector{path} : manifest_files(call.world.fs, path);
  if (!files) return misuse(files.error().context);
  std::vector<kube::Object> all;
  for (const std::string& file : *files) {
    if (const Status added = add_connectors_in_file(call, file, all); !added) return misuse(added.error().context);
  }
  if (all.empty()) return misuse(input_name(path) + " contains no KafkaConnector");
  return all;
}

// The response also has the resolved value of each property, which must not be shown.
Result<PropertyErrors> errors_in_validation(const WorkerLink& link, const std::string& body) {
  TRY_ASSIGN(kube::Json parsed, kafka_connect::parse_response(body));
  const kube::Object response(parsed.is_object() ? std::move(parsed) : kube::Json::object());
  const int64_t count = response.number_at({"error_count"}, -1);
  if (count < 0 || !response.has({"configs"})) return Error{Errc::malformed, "the worker's response has no verdict"};
  PropertyErrors errors;
  for (const kube::Json& entry : response.json()["configs"]) {
    if (!entry.is_object()) continue;
    const kube::Object config(entry);
    if (!config.has({"value", "errors"})) continue;
    for (const kube::Json& text : entry["value"]["errors"]) {
      errors.push_back({link.shown_name(config.text_at({"value", "name"})),
                        text.is_string() ? link.shown_message(text.get<std::string>()) : "the value is invalid"});
    }
  }
  if (count > 0 && errors.empty()) errors.push_back({"", "the worker has rejected it without a reason"});
  return errors;
}

Result<PropertyErrors> errors_of_connector(const ConnectorCall& call, WorkerLink& link, const kube::Object& object) {
  const Result<api::KafkaConnector> connector = api::KafkaConnector::from(object);
  if (!connector) return PropertyErrors{{"", connector.error().context}};
  api::Config config = connector->whole_config();
  link.redactor.add_config(config);
  PropertyErrors errors;
  for (const auto& [name, value] : config) {
    const auto problem = kafka_connect::check_placeholders({{name, value}}, link.connect, link.secrets);
    if (problem && problem->reason == "SecretNotFound" && !link.has_read_secrets) {
      call.warn("the placeholder in " + name + " was not checked, because its Secret cannot be read");
    } else if (problem) {
      errors.push_back({name, problem->message});
    }
  }
  if (!errors.empty()) return errors;  // The plugin would try to log in with the placeholder as its password.
  if (call.proxy == nullptr) config = kafka_connect::with_local_placeholders(std::move(config));
  const Result<std::string> body =
      link.rest({"PUT", "/connector-plugins/" + percent_encoded(connector->class_name) + "/config/validate",
                 kube::Json(config).dump(-1, ' ', false, kube::Json::error_handler_t::replace)});
  if (body) return errors_in_validation(link, *body);
  if (body.error().context.find("Failed to find any class") != std::string::npos) {
    return PropertyErrors{
        {"connector.class", "the workers have no such class; " +
                                suggested_command(call.line, "connector plugins", api::connect_of(object)) +
                                " lists those that they have"}};
  }
  const Error error = link.shown_error(body.error());
  if (error.code == Errc::invalid_argument) return PropertyErrors{{"", error.context}};
  return Error{Errc::io, "the validation of " + object.key().to_string() + " has failed: " + error.context};
}

}  // namespace

Result<int> validate_connectors(const ConnectorCall& call) {
  TRY_ASSIGN(const std::vector<kube::Object> connectors, connectors_to_validate(call));
  Outcomes outcomes(call.world.out, call.is_json());
  std::optional<WorkerLink> link;
  int code = kDone;
  for (const kube::Object& one : connectors) {
    if (!link || link->connect.object.key() != api::connect_of(one)) {
      TRY_ASSIGN(link, link_to_worker(call, api::connect_of(one)));
    }
    TRY_ASSIGN(const PropertyErrors errors, errors_of_connector(call, *link, one));
    Table table({"PROPERTY", "ERROR"});
    kube::Json rows = kube::Json::array();
    for (const auto& [property, message] : errors) {
      table.add({property, message});
      rows.push_back({{"property", property.empty() ? kube::Json() : kube::Json(property)}, {"message", message}});
    }
    outcomes.add("kafkaconnector/" + one.name() + (errors.empty() ? " is valid" : " is invalid"),
                 {{"namespace", one.name_space()}, {"name", one.name()}, {"valid", errors.empty()}, {"errors", rows}});
    if (errors.empty()) continue;
    code = kInvalidConnector;
    if (!call.is_json()) table.print(call.world.out, "  ");
  }
  return code;
}

}  // namespace millrace::cli
