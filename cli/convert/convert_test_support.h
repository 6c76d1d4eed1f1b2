#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cli/convert/convert.h"
#include "operator/api/kafka_user.h"
#include "operator/api/yaml_json.h"

namespace millrace::convert {

using kube::Json;

inline Result<Converted> convert_text(const std::string& text) {
  TRY_ASSIGN(const std::optional<kube::Object> plain, read_plain_file("in", text));
  if (plain) return convert({{.object = *plain, .file = "in", .is_plain = true}});
  const auto documents = api::read_documents("in.yaml", text);
  EXPECT_TRUE(documents.has_value()) << documents.error().context;
  std::vector<Source> sources;
  for (const api::YamlDocument& one : *documents) sources.push_back({one.object, "in.yaml", one.line_of("/kind")});
  return convert(sources);
}

// Also checks that the result, written as YAML, is one that `millrace apply` takes, or the operator if it is a user.
inline Converted converted(const std::string& text) {
  Result<Converted> result = convert_text(text);
  if (!result) {
    ADD_FAILURE() << result.error().context;
    return {};
  }
  for (const api::Manifest& one : result->manifests) {
    const std::string yaml = api::to_yaml(one.object.json());
    if (one.object.kind() == "KafkaUser") {
      const auto user = api::KafkaUser::from(api::read_yaml("out.yaml", yaml)->at(0).object);
      EXPECT_TRUE(user.has_value()) << user.error().context << "\n" << yaml;
      continue;
    }
    const auto read = api::read_manifests("out.yaml", yaml);
    EXPECT_TRUE(read.has_value()) << read.error().context << "\n" << yaml;
  }
  return *std::move(result);
}

inline std::string refusal(const std::string& text) {
  const Result<Converted> result = convert_text(text);
  return result ? "" : result.error().context;
}

// A Kafka with `more` lines in spec.kafka, and one pool of three brokers.
inline std::string kafka_with(const std::string& more) {
  return R"(apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: orders}
spec:
  kafka:
)" + more +
         R"(---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: brokers, labels: {strimzi.io/cluster: orders}}
spec: {replicas: 3, roles: [broker], storage: {type: ephemeral}}
)";
}

inline const std::string kPlain = "    listeners: [{name: plain, port: 9092, type: internal, tls: false}]\n";

inline bool has_note(const Converted& result, const std::string& words) {
  return std::any_of(result.notes.begin(), result.notes.end(),
                     [&](const std::string& note) { return note.find(words) != std::string::npos; });
}

// The specification of the only manifest.
inline Json spec_of(const Converted& result) {
  EXPECT_EQ(result.manifests.size(), 1u);
  return result.manifests.empty() ? Json() : result.manifests.front().object.json()["spec"];
}

}  // namespace millrace::convert
