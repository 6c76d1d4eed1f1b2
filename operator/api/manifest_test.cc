#include "operator/api/manifest.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_topic.h"
#include "operator/api/schema.h"
#include "operator/api/yaml_json.h"

namespace millrace::api {
namespace {

const std::string kTopic = R"(apiVersion: millrace.dev/v1alpha1
kind: KafkaTopic
metadata: {name: invoices}
spec:
  clusterRef: {name: local}
  partitions: 2
  replicas: 1
)";

std::string refusal(const std::string& text) {
  const Result<std::vector<Manifest>> read = read_manifests("m.yaml", text);
  if (!read) return read.error().context;
  const Status together = check_manifests_together(*read);
  return together ? "" : together.error().context;
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  return text.replace(text.find(from), from.size(), to);
}

TEST(Manifests, good_ones_are_typed_and_defaulted) {
  const auto read = read_manifests("m.yaml", kTopic);
  ASSERT_TRUE(read.has_value()) << read.error().context;
  const auto topic = KafkaTopic::from(read->front().object);
  ASSERT_TRUE(topic.has_value()) << topic.error().context;
  EXPECT_EQ(topic->topic, "invoices");
  EXPECT_EQ(topic->name_space, "default");
  EXPECT_EQ(topic->partitions, 2);
  EXPECT_EQ(topic->deletion_policy, DeletionPolicy::remove);
}

TEST(Manifests, refusals_name_field_file_and_line) {
  const struct {
    const char* what;
    std::string text;
    std::vector<std::string> words;
  } cases[] = {
      {"unknown field", kTopic + "  partitons: 3\n", {"m.yaml:8:", "partitons", "did you mean partitions?"}},
      {"wrong type",
       replaced(kTopic, "partitions: 2", "partitions: many"),
       {"m.yaml:6:", "spec.partitions", "integer"}},
      {"quoted number", replaced(kTopic, "partitions: 2", "partitions: '2'"), {"m.yaml:6:", "spec.partitions"}},
      {"missing name", replaced(kTopic, "{name: invoices}", "{}"), {"m.yaml:3:", "metadata.name", "is missing"}},
      {"bad name", replaced(kTopic, "name: invoices", "name: In_voices"), {"m.yaml:3:", "metadata.name"}},
      {"missing cluster", replaced(kTopic, "  clusterRef: {name: local}\n", ""), {"m.yaml:4:", "spec.clusterRef"}},
      {"too few", replaced(kTopic, "partitions: 2", "partitions: 0"), {"m.yaml:6:", "at least 1"}},
      {"too many", replaced(kTopic, "partitions: 2", "partitions: 99999999999"), {"m.yaml:6:", "at most 100000"}},
      {"bad choice", kTopic + "  deletionPolicy: Keep\n", {"m.yaml:8:", "Delete, Retain"}},
      {"unknown kind", replaced(kTopic, "KafkaTopic", "KafkaTopik"), {"m.yaml:2:", "KafkaTopik"}},
      {"not ours", "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n", {"m.yaml:2:", "Pod"}},
      {"wrong version", replaced(kTopic, "v1alpha1", "v9"), {"m.yaml:1:", "apiVersion", "v1alpha1"}},
      {"twice", kTopic + "---\n" + kTopic, {"m.yaml:10", "invoices", "duplicate"}},
      {"two for one topic",
       kTopic + "---\n" + replaced(kTopic, "name: invoices", "name: other") + "  topicName: invoices\n",
       {"m.yaml:10", "invoices", "already"}},
      {"repeated key", kTopic + "  partitions: 3\n", {"m.yaml:8:", "partitions", "duplicate"}},
      {"not YAML", "kind: [\n", {"m.yaml:"}},
      {"not a map", "- a\n", {"m.yaml:1:"}},
      {"label that is a number",
       replaced(kTopic, "{name: invoices}", "{name: invoices, labels: {team: 7}}"),
       {"m.yaml:3:", "metadata.labels.team", "string"}},
      {"finalizers that are no list",
       replaced(kTopic, "{name: invoices}", "{name: invoices, finalizers: a/b}"),
       {"m.yaml:3:", "metadata.finalizers", "array"}},
      {"misspelt namespace",
       replaced(kTopic, "{name: invoices}", "{name: invoices, namspace: shop}"),
       {"m.yaml:3:", "metadata.namspace", "did you mean namespace?"}},
      {"config of maps", kTopic + "  config: {retention.ms: {a: 1}}\n", {"m.yaml:8:", "retention.ms"}},
  };
  for (const auto& one : cases) {
    const std::string said = refusal(one.text);
    for (const std::string& word : one.words) {
      EXPECT_NE(said.find(word), std::string::npos) << one.what << ": \"" << said << "\" lacks " << word;
    }
  }
}

TEST(Manifests, a_value_of_an_odd_shape_is_refused_like_any_mistake) {
  EXPECT_TRUE(refusal(kTopic + "  config: {cleanup.policy: [compact]}\n")
                  .starts_with("m.yaml:8: spec.config.cleanup.policy must be a number"));
  EXPECT_NE(refusal("apiVersion: millrace.dev/v1alpha1\nkind: KafkaTopic\nmetadata: a\n")
                .find("m.yaml:3: metadata must be an object"),
            std::string::npos);
}

TEST(Yaml, a_comma_outside_of_brackets_is_refused) {
  EXPECT_EQ(refusal("# comment\n, a: b"), "m.yaml:2: a comma or another sign belongs to no value");
  EXPECT_EQ(refusal("{a: b},\n{c: d}"), "m.yaml:1: a comma or another sign belongs to no value");
}

TEST(Yaml, keys_and_values_must_be_utf8_and_comments_need_not) {
  for (const char* const line : {"  topicName: \xe4\n", "  config: {\xe4: 1}\n"}) {
    EXPECT_EQ(refusal(kTopic + line), "m.yaml:8: the text is not UTF-8: save the file as UTF-8");
  }
  EXPECT_EQ(refusal(kTopic + "# \xe4\n"), "");
}

TEST(Yaml, text_with_control_characters_reads_back_the_same) {
  const Json written{{"a", "one\r\ntwo\r\n"}, {"b", "one\rtwo"}, {"c\r", std::string("a\0\4\n", 4)}};
  const auto read = read_yaml("out", to_yaml(written));
  ASSERT_TRUE(read.has_value()) << read.error().context;
  EXPECT_EQ(read->at(0).object.json(), written);
}

TEST(Manifests, a_pod_template_has_the_shape_of_one) {
  const std::string cluster =
      "apiVersion: millrace.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {name: a}\nspec:\n  template: {pod: ";
  const std::pair<const char*, const char*> cases[] = {
      {"{metadata: x}", "spec.template.pod.metadata"},
      {"{metadata: {labels: x}}", "spec.template.pod.metadata.labels"},
      {"{metadata: {annotations: [x]}}", "spec.template.pod.metadata.annotations"},
      {"{spec: 5}", "spec.template.pod.spec"},
      {"{spec: {containers: [5]}}", "spec.template.pod.spec.containers[0]"},
      {"{spec: {containers: [{image: x}]}}", "spec.template.pod.spec.containers[0].name"},
      {"{spec: {volumes: x}}", "spec.template.pod.spec.volumes"},
  };
  for (const auto& [pod, field] : cases) {
    const std::string said = refusal(cluster + pod + "}\n");
    EXPECT_NE(said.find(std::string(field) + " "), std::string::npos) << pod << ": " << said;
  }
  EXPECT_EQ(refusal(cluster + "{metadata: {labels: {a: b}}, spec: {nodeSelector: {c: d}, volumes: null}}}\n"), "");
}

TEST(Manifests, empty_documents_are_left_out) {
  const auto read = read_manifests("m.yaml", "# nothing\n---\n" + kTopic + "---\n");
  ASSERT_TRUE(read.has_value()) << read.error().context;
  EXPECT_EQ(read->size(), 1u);
}

TEST(Manifests, lists_as_kubectl_prints_them_are_the_objects_that_they_hold) {
  const std::string list = R"(apiVersion: v1
kind: List
items:
- apiVersion: millrace.dev/v1alpha1
  kind: KafkaTopic
  metadata: {name: a, uid: x, resourceVersion: "7"}
  spec: {clusterRef: {name: local}}
- apiVersion: millrace.dev/v1alpha1
  kind: KafkaTopic
  metadata: {name: b}
  spec: {clusterRef: {name: local}, partitions: 0}
metadata: {resourceVersion: ""}
)";
  const std::string said = refusal(list);
  EXPECT_EQ(said.find("m.yaml:11:"), 0u) << said;
  const auto read = read_manifests("m.yaml", replaced(list, "partitions: 0", "partitions: 1"));
  ASSERT_TRUE(read.has_value()) << read.error().context;
  ASSERT_EQ(read->size(), 2u);
  EXPECT_EQ(read->back().object.name(), "b");
  EXPECT_EQ(read->back().line, 9);
  EXPECT_NE(refusal("apiVersion: v1\nkind: List\nmetadata: {name: a}\nitems: [7]\n").find("List"), std::string::npos);
}

TEST(Cluster, defaults_are_those_of_the_schema) {
  const auto read = read_manifests("c.yaml",
                                   "apiVersion: millrace.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {name: a}\nspec: "
                                   "{config: {log.retention.hours: 72, x: true, y: '7'}}\n");
  ASSERT_TRUE(read.has_value()) << read.error().context;
  const auto cluster = KafkaCluster::from(read->front().object);
  ASSERT_TRUE(cluster.has_value()) << cluster.error().context;
  EXPECT_EQ(cluster->replicas, 1);
  ASSERT_EQ(cluster->listeners.size(), 1u);
  EXPECT_EQ(cluster->listeners[0].port, 9092);
  EXPECT_EQ(cluster->config, (Config{{"log.retention.hours", "72"}, {"x", "true"}, {"y", "7"}}));
}

TEST(Rules, what_may_not_change_is_refused) {
  const auto before = read_manifests("m.yaml", kTopic);
  const auto after = read_manifests("m.yaml", kTopic + "  topicName: other\n");
  ASSERT_TRUE(before.has_value() && after.has_value());
  const Status refused = check_object(after->front().object, &before->front().object);
  ASSERT_FALSE(refused.has_value());
  EXPECT_NE(refused.error().context.find("spec.topicName"), std::string::npos);
}

TEST(Yaml, scalars_are_what_kubectl_takes_them_for) {
  const auto read = read_yaml("m.yaml", R"(
large: 2.097152e+07
ratio: 0.5
whole: 3.0
hex: 0x1F
octal: 010
grouped: 1_000
flags: [yes, No, on, OFF, y, n]
texts: ["yes", 'no', "010", !!str 5, 1.2.3, 10Gi, 2026-12-24, "0x1F", -, 1e, a_1]
far: 99999999999999999999
)");
  ASSERT_TRUE(read.has_value()) << read.error().context;
  EXPECT_EQ(read->front().object.json(), Json::parse(R"({"large": 20971520, "ratio": 0.5, "whole": 3, "hex": 31,
      "octal": 8, "grouped": 1000, "flags": [true, false, true, false, true, false],
      "texts": ["yes", "no", "010", "5", "1.2.3", "10Gi", "2026-12-24", "0x1F", "-", "1e", "a_1"],
      "far": 1e20})"));
}

TEST(Yaml, merge_keys_bring_what_is_not_there) {
  const auto read = read_yaml("m.yaml",
                              "a: &a {x: 1, y: 2}\nb: &b {y: 3, z: 4}\nc: {<<: *a, x: 9}\nd: {<<: [*b, *a], y: 5}\n"
                              "e: {\"<<\": 1}\n");
  ASSERT_TRUE(read.has_value()) << read.error().context;
  EXPECT_EQ(read->front().object.json()["c"], Json::parse(R"({"x": 9, "y": 2})"));
  EXPECT_EQ(read->front().object.json()["d"], Json::parse(R"({"x": 1, "y": 5, "z": 4})")) << "the first of a list wins";
  EXPECT_EQ(read->front().object.json()["e"], Json::parse(R"({"<<": 1})")) << "quoted it is a name";
  const auto late = read_yaml("m.yaml", "a: &a {x: 1}\nb: {x: 9, <<: *a}\n");
  ASSERT_FALSE(late.has_value()) << "kubectl takes 1 here";
  EXPECT_EQ(late.error().context, "m.yaml:1: key x comes before <<, which also has it: put << first");
  for (const char* wrong : {"a: 1\nb: {<<: 5}\n", "a: 1\nb: {<<: [5]}\n"}) {
    const auto refused = read_yaml("m.yaml", wrong);
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().context, "m.yaml:2: << takes a map, or a list of maps");
  }
}

TEST(Yaml, text_past_a_limit_is_refused_with_the_limit) {
  const auto said = [](const std::string& text, YamlLimits limits) {
    const auto read = read_yaml("m.yaml", text, limits);
    return read ? "" : read.error().context;
  };
  EXPECT_EQ(said("a: [1, 2]\n", {.values = 4}), "");
  EXPECT_EQ(said("a: [1, 2]\n", {.values = 3}), "m.yaml:1: more than 3 values");
  EXPECT_EQ(said("a: " + std::string(1 << 20, 'x'), {.mebibytes = 1}), "m.yaml:1: larger than 1 MiB: split the file");
  EXPECT_EQ(said("a: " + std::string(100, '[') + std::string(100, ']'), {}), "m.yaml:1: nested more than 64 deep");
}

TEST(Yaml, files_of_windows_editors_are_as_good) {
  const auto read = read_yaml("m.yaml",
                              "\xef\xbb\xbf"
                              "a: x\r\nb: |\r\n  two\r\n  lines\r\n---\r\n\xef\xbb\xbf"
                              "c: 1\r\n");
  ASSERT_TRUE(read.has_value()) << read.error().context;
  ASSERT_EQ(read->size(), 2u);
  EXPECT_EQ(read->front().object.json(), Json::parse(R"({"a": "x", "b": "two\nlines\n"})"));
  EXPECT_EQ(read->back().lines.at("/c"), 6);
}

TEST(Yaml, text_stays_the_text_that_it_is_whatever_it_looks_like) {
  const char* const texts[] = {
      "",          "yes",    "0123",   "1e3",       "0x1F",     "null",       "~",       "# no comment",
      "a # b",     "a: b",   "- a",    "-",         "[a]",      "{a}",        "*a",      "&a",
      "!a",        "%a",     "@a",     "`a`",       "'a'",      "\"a\"",      "a\\n",    " a ",
      "a\nb",      "a\nb\n", "a\n\n",  "\n",        "\na",      "  a\nb\n",   "a \n b",  "a\n\n  b\n",
      "tab\there", "\ttab",  "a\r\nb", "\x01",      "\x7f",     "w\u00f6rld", "\u2028",  "\u00a0",
      "---",       "--- a",  "...",    "a\n---\nb", "a\n...\n", "<<",         "=",       "2026-12-24",
      "12:30",     "1_000",  "+1",     ".5",        ".inf",     ".nan",       "?",       "? a",
      "|",         ">",      "a:",     ":a",        "a,b",      "\U0001f600", "\ufeffa", "a\u0085b",
  };
  for (const std::string text : texts) {
    const Json value{{"list", Json::array({text})}, {"map", {{"key", text}}}, {"names", {{text, 1}}}};
    const auto back = read_yaml("x", to_yaml(value));
    ASSERT_TRUE(back.has_value()) << text << ": " << back.error().context << "\n" << to_yaml(value);
    EXPECT_EQ(back->front().object.json(), value) << to_yaml(value);
  }
  EXPECT_EQ(to_yaml({{"yes", 1}}), "\"yes\": 1\n") << "kubectl takes a plain yes for true, in keys too";
}

TEST(Yaml, what_is_written_reads_back_the_same) {
  const Json value = Json::parse(R"({"a":[1,2.5,true,null,"true","7","x: y"],"b":{"c":"","d":"two\nlines\n"}})");
  const auto back = read_yaml("x", to_yaml(value));
  ASSERT_TRUE(back.has_value()) << back.error().context;
  EXPECT_EQ(back->front().object.json(), value) << to_yaml(value);
}

TEST(Manifests, refusals_name_what_people_overlook) {
  const auto says = [](const std::string& text, const char* words) {
    return refusal(text).find(words) != std::string::npos;
  };
  EXPECT_TRUE(says("apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: a}\n", "millrace convert"));
  EXPECT_TRUE(says("```yaml\n" + kTopic + "```\n", "Markdown"));
  EXPECT_TRUE(says(kTopic + "\tconfig: {}\n", "tab"));
  EXPECT_TRUE(says(kTopic + "\u00a0\u00a0config: {}\n", "non-breaking"));
}

TEST(Manifests, what_kubectl_prints_applies_to_another_cluster) {
  std::string printed = kTopic + "status: {topicId: a}\n";
  printed.insert(printed.find("name: invoices"), "uid: u, resourceVersion: '7', finalizers: [a.b/c], ");
  const kube::Object read = read_manifests("m.yaml", printed).value().at(0).object;
  EXPECT_EQ(read.json(), read_manifests("m.yaml", kTopic).value().at(0).object.json());
}

}  // namespace
}  // namespace millrace::api
