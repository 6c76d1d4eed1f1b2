// libFuzzer program for manifests. Each input is YAML text, for the operator's types and for the converter.

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <random>

#include "broker/base/ensure.h"
#include "cli/convert/convert.h"
#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_connect.h"
#include "operator/api/kafka_connector.h"
#include "operator/api/kafka_group.h"
#include "operator/api/kafka_mirror.h"
#include "operator/api/kafka_schema.h"
#include "operator/api/kafka_topic.h"
#include "operator/api/kafka_user.h"
#include "operator/api/manifest.h"

namespace millrace::convert {
namespace {

// Far below the usual limits, so that aliases cannot make one input slow.
constexpr api::YamlLimits kFuzzLimits{.mebibytes = 1, .values = 5'000};

bool is_taken_by_operator(const kube::Object& object) {
  if (object.kind() == "KafkaCluster") return api::KafkaCluster::from(object).has_value();
  if (object.kind() == "KafkaTopic") return api::KafkaTopic::from(object).has_value();
  if (object.kind() == "KafkaGroup") return api::KafkaGroup::from(object).has_value();
  if (object.kind() == "KafkaSchema") return api::KafkaSchema::from(object).has_value();
  if (object.kind() == "KafkaMirror") return api::KafkaMirror::from(object).has_value();
  if (object.kind() == "KafkaConnect") return api::KafkaConnect::from(object).has_value();
  if (object.kind() == "KafkaConnector") return api::KafkaConnector::from(object).has_value();
  return object.kind() == "KafkaUser" && api::KafkaUser::from(object).has_value();
}

// Both forms of output must give the object back.
void check_output(const kube::Object& object) {
  ENSURE(kube::Json::parse(object.json().dump()) == object.json());
  const std::string yaml = api::to_yaml(object.json());
  if (yaml.find("\xef\xbf\xbd") != std::string::npos) return;  // yaml-cpp replaces Unicode's noncharacters by this one
  const auto again = api::read_yaml("output", yaml);
  ENSURE(again.has_value() && again->size() == 1 && again->front().object.json() == object.json());
}

void try_manifests(std::string_view text) {
  const Result<std::vector<api::YamlDocument>> documents = api::read_documents("input", text, kFuzzLimits);
  if (!documents) return;
  std::vector<Source> sources;
  bool is_any_taken = false;
  for (const api::YamlDocument& one : *documents) {
    sources.push_back({one.object, "input", one.line_of("/kind")});
    if (!is_taken_by_operator(one.object)) continue;
    is_any_taken = true;
    check_output(one.object);
  }
  // This parses the text again, so inputs without our group take the shorter way.
  if (is_any_taken || text.find("millrace.dev") != std::string_view::npos) {
    if (const auto manifests = api::read_manifests("input", text)) {
      static_cast<void>(api::check_manifests_together(*manifests).has_value());
      for (const api::Manifest& one : *manifests)
        ENSURE(one.object.kind() == "Secret" || is_taken_by_operator(one.object));
    }
  }
  const Result<Converted> converted = convert(sources);
  if (!converted) return;
  for (const api::Manifest& one : converted->manifests) {
    ENSURE(is_taken_by_operator(one.object));
    check_output(one.object);
  }
}

void collect_values(kube::Json& value, std::vector<kube::Json*>& into) {
  if (!value.is_structured()) return;
  for (kube::Json& member : value) {
    into.push_back(&member);
    collect_values(member, into);
  }
}

// Replaces one value by another one of the text, or by an odd one. Changes of bytes rarely give a value another type.
// Returns "" if the text has no values.
std::string with_other_value(std::string_view text, unsigned seed) {
  static const kube::Json odd = kube::Json::parse(R"([null, true, 0, -1, 0.5, 1e300, 2147483648, 9223372036854775807,
    "", "*", "0", "a\nb\n", " a\r\n", "\u00a0\u0001", "99999999999999999999Pi", "inf", [], [null], [[]], {}, {"": {}}])");
  const auto documents = api::read_yaml("input", text, kFuzzLimits);
  if (!documents) return {};
  kube::Json all = kube::Json::array();
  for (const api::YamlDocument& one : *documents) all.push_back(one.object.json());
  std::vector<kube::Json*> values;
  for (kube::Json& one : all) collect_values(one, values);
  if (values.empty()) return {};
  std::minstd_rand random(seed);
  kube::Json other = random() % 2 == 0 ? odd[random() % odd.size()] : *values[random() % values.size()];
  *values[random() % values.size()] = std::move(other);
  std::string result;
  for (const kube::Json& one : all) result += "---\n" + one.dump() + "\n";
  return result;
}

}  // namespace
}  // namespace millrace::convert

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  millrace::convert::try_manifests({reinterpret_cast<const char*>(data), size});
  return 0;
}

extern "C" size_t LLVMFuzzerMutate(uint8_t* data, size_t size, size_t size_max);

extern "C" size_t LLVMFuzzerCustomMutator(uint8_t* data, size_t size, size_t size_max, unsigned seed) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string changed = seed % 2 == 0 ? millrace::convert::with_other_value(text, seed / 2) : "";
  if (changed.empty() || changed.size() > size_max) return LLVMFuzzerMutate(data, size, size_max);
  std::ranges::copy(changed, data);
  return changed.size();
}
