#pragma once

// Opens librdkafka clients for the load programs. Every error ends the program.

#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include <librdkafka/rdkafka.h>

[[noreturn]] inline void fail(const std::string& why) {
  std::fprintf(stderr, "load: %s\n", why.c_str());
  std::exit(1);
}

using Properties = std::vector<std::pair<const char*, std::string>>;
using Delivered = void (*)(rd_kafka_t*, const rd_kafka_message_t*, void*);

inline void fail_unless_delivered(rd_kafka_t*, const rd_kafka_message_t* message, void*) {
  if (message->err) fail(rd_kafka_err2str(message->err));
}

inline rd_kafka_t* open_client(rd_kafka_type_t type, const Properties& properties, void* opaque = nullptr,
                               Delivered delivered = fail_unless_delivered) {
  char error[512];
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  for (const auto& [name, value] : properties) {
    if (rd_kafka_conf_set(conf, name, value.c_str(), error, sizeof error) != RD_KAFKA_CONF_OK) fail(error);
  }
  if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_dr_msg_cb(conf, delivered);
  rd_kafka_conf_set_opaque(conf, opaque);
  rd_kafka_t* client = rd_kafka_new(type, conf, error, sizeof error);
  if (!client) fail(error);
  return client;
}

// Asks for the leaders at once. If librdkafka connects before it knows the topic, it asks only a second later.
inline rd_kafka_topic_t* open_topic(rd_kafka_t* client, const char* name) {
  constexpr int kMetadataMsMax = 60'000;
  rd_kafka_topic_t* topic = rd_kafka_topic_new(client, name, nullptr);
  const rd_kafka_metadata_t* metadata = nullptr;
  if (!topic || rd_kafka_metadata(client, 0, topic, &metadata, kMetadataMsMax)) fail("the topic has no metadata");
  rd_kafka_metadata_destroy(metadata);
  return topic;
}
