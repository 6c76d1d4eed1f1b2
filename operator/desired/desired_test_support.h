#pragma once

#include <string>

#include <gtest/gtest.h>

#include "operator/api/kafka_cluster.h"
#include "operator/api/manifest.h"
#include "operator/api/yaml_json.h"

namespace millrace::desired {

// KafkaCluster shop/orders.
inline api::KafkaCluster cluster(const std::string& spec, const std::string& annotations = "{}") {
  const auto read = api::read_yaml("c.yaml",
                                   "apiVersion: millrace.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {name: "
                                   "orders, namespace: shop, uid: u1, annotations: " +
                                       annotations + "}\nspec: " + spec + "\n");
  EXPECT_TRUE(read.has_value()) << read.error().context;
  return *api::KafkaCluster::from(read->front().object);
}

}  // namespace millrace::desired
