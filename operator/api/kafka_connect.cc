#include "operator/api/kafka_connect.h"

#include <array>
#include <charconv>

#include "operator/api/kafka_connector.h"
#include "operator/api/typed.h"

namespace millrace::api {
namespace {

// Helm turns large integers into numbers such as 1.000000012e+09, which Java does not read as integers.
void spell_out_numbers(const kube::Object& object, Config& config) {
  for (auto& [name, text] : config) {
    const kube::Json& value = object.json()["spec"]["config"][name];
    if (!value.is_number_float()) continue;
    std::array<char, 400> digits{};  // holds any double
    char* const begin = digits.data();
    text.assign(begin, std::to_chars(begin, begin + digits.size(), value.get<double>(), std::chars_format::fixed).ptr);
  }
}

}  // namespace

Result<KafkaConnect> KafkaConnect::from(const kube::Object& given) {
  TRY_ASSIGN(KafkaConnect result, read_resource<KafkaConnect>(given));
  result.cluster = cluster_of(given);
  spell_out_numbers(given, result.config);
  return result;
}

Result<KafkaConnector> KafkaConnector::from(const kube::Object& given) {
  TRY_ASSIGN(KafkaConnector result, read_resource<KafkaConnector>(given));
  result.connector = name_in_connect(given);
  spell_out_numbers(given, result.config);
  return result;
}

Config KafkaConnector::whole_config() const {
  Config whole = config;
  whole["name"] = connector;
  whole["connector.class"] = class_name;
  whole["tasks.max"] = std::to_string(tasks_max);
  if (!version.empty()) whole["connector.plugin.version"] = version;
  return whole;
}

kube::ObjectKey connect_of(const kube::Object& connector) {
  return {"KafkaConnect", connector.name_space(), connector.text_at({"spec", "connectRef", "name"})};
}

std::string name_in_connect(const kube::Object& connector) {
  const std::string given = connector.text_at({"spec", "name"});
  return given.empty() ? connector.name() : given;
}

}  // namespace millrace::api
